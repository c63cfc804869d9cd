import HoldfastRedis

/// Why a task could not be sent, or its result not be read. No message contains a password.
public enum CeleryError: Error, Sendable, Hashable, CustomStringConvertible {
    /// A URL cannot be used.
    case invalid(String)
    /// A server does not answer. A repeated call finds out whether the task was sent.
    case unavailable(String)
    /// The broker refuses the login or the message. This call has sent nothing.
    case refused(String)
    /// RabbitMQ has no such queue, because no worker has ever listened on it. Nothing was sent.
    case noQueue(String)
    /// The task's id belongs to a task with other arguments.
    case reused(id: String)
    /// The task was sent, but the result backend refuses to answer.
    case noResults(String)

    public var description: String {
        switch self {
        case .invalid(let reason), .unavailable(let reason): reason
        case .refused(let reason): "the broker refuses the task: \(reason)"
        case .noQueue(let queue): "the broker has no queue '\(queue)', since no Celery worker has listened on it yet"
        case .reused(let id): "the task \(id) was sent earlier with other arguments"
        case .noResults(let reason): "the task was sent, but its result cannot be read: \(reason)"
        }
    }

    /// - Parameter isSent: Whether the task was sent before this error.
    init(_ error: RedisError, isSent: Bool) {
        switch error.code {
        case _ where error.isPassing: self = .unavailable(error.description)
        case .server, .handshakeRefused, .invalidConfiguration:
            self = isSent ? .noResults(error.description) : .refused(error.description)
        default: self = .unavailable(error.description)
        }
    }
}
