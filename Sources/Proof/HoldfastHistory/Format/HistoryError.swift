/// A history cannot be written, read or trusted. The description is one sentence.
package struct HistoryError: Error, Sendable, Hashable, CustomStringConvertible {
    package var description: String

    package init(_ description: String) { self.description = description }
}
