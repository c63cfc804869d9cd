/// A request to a model that failed and is sent again.
public struct ModelRetry: Sendable, Hashable, CustomStringConvertible {
    /// Why the last try failed.
    public let error: ModelError
    /// The number of the next try.
    public let attempt: Int
    /// How many tries there are in all.
    public let attempts: Int
    /// The time until the next try.
    public let wait: Duration

    public init(error: ModelError, attempt: Int, attempts: Int, wait: Duration) {
        self.error = error
        self.attempt = attempt
        self.attempts = attempts
        self.wait = wait
    }

    public var description: String {
        let seconds = max(1, wait.components.seconds + (wait.components.attoseconds > 0 ? 1 : 0))
        return "\(error); next try in \(seconds) s (\(attempt) of \(attempts))"
    }
}
