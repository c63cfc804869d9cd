/// A scenario is not valid, or a run could not be carried out. The description is one sentence.
package struct ChaosError: Error, Sendable, Hashable, CustomStringConvertible {
    /// Whether the request was wrong, as opposed to a failure during the run.
    package var isUsage: Bool
    package var description: String

    package init(_ description: String, isUsage: Bool = false) {
        self.description = description
        self.isUsage = isUsage
    }
}
