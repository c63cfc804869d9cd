/// The reason why a step inside `withLock` was refused: the run has waited there, and so has given the lock up. Get it
/// from ``StepFailure/error(as:)``, and repeat the whole block.
public struct LockGap: Error, Codable, Sendable, Hashable, CustomStringConvertible {
    public let lock: String

    public var description: String {
        "the lock \(lock) was free while the run waited, and somebody else may have had it since: wait outside of "
            + "withLock, or declare the name in the reads and writes of the steps"
    }
}
