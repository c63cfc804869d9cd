import HoldfastRedis

/// What one node answered in a round, or why it did not.
enum NodeReply: Sendable {
    /// The two integers that a lock script returns. A single integer is the value, with the code `done`.
    case answer(code: LockReply, value: Int64)
    /// The node may not vote, or its record has not been checked on this connection.
    case notVoting
    case error(RedisError)

    /// The outcome to report for a reply that is not a success.
    var refusal: NodeOutcome {
        switch self {
        case .answer(.refused, let left): .held(remaining: Self.span(left))
        case .answer(.heldByReaders, let left): .heldByReaders(remaining: Self.span(left))
        case .answer(.notItsTurn, let left): .writerWaits(remaining: Self.span(left))
        case .answer(.mayNotVote, _), .answer(.superseded, _), .notVoting: .notAdmitted
        case .answer(.ttlTooLong, let maximum):
            .failed(RedisError(.server, .answered, "the cluster's maximum TTL is \(maximum) ms"))
        case .answer(let code, _): .failed(RedisError(.unexpectedReply, .answered, "unknown answer \(code.rawValue)"))
        case .error(let error):
            switch error.code {
            case .server, .unexpectedReply: .failed(error)
            case .timedOut,
                .disconnected where error.outcome == .outcomeUnknown:
                .noAnswer
            default: .unreachable(error)
            }
        }
    }

    /// Reads a lock script's answer: an integer, a pair of integers, or an error.
    /// - Parameter server: Named in errors.
    init(_ cursor: ReplyCursor, server: @autoclosure () -> String) {
        switch cursor.kind {
        case .integer: self = .answer(code: .done, value: cursor.value)
        case .error: self = .error(RedisError(.server, .answered, cursor.text, server: server()))
        default:
            if let first = cursor.scalar(at: 0), let value = cursor.scalar(at: 1), first.kind == .integer,
                let code = LockReply(rawValue: first.value)
            {
                self = .answer(code: code, value: value.value)
            } else {
                let text = "not the script's reply: \(cursor.materialized())"
                self = .error(RedisError(.unexpectedReply, .answered, text, server: server()))
            }
        }
    }

    /// Whether it came from the node itself.
    var isFromNode: Bool {
        switch self {
        case .answer: true
        case .notVoting: false
        case .error(let error): error.outcome == .answered
        }
    }

    private static func span(_ milliseconds: Int64) -> Duration? {
        milliseconds >= 0 ? .milliseconds(milliseconds) : nil
    }
}
