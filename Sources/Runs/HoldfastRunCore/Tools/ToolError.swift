/// Tells why a call failed, and whether it took effect.
///
/// A tool can throw other errors, but they do not tell whether the call took effect. Then the outcome counts as
/// unknown, unless the tool is pure.
public struct ToolError: Error, Sendable, Hashable, CustomStringConvertible {
    public enum Outcome: Sendable, Hashable {
        /// The call had no effect. The model gets the message, and may try something else.
        case notApplied
        /// The call may have taken effect. The tool's ``ToolEffect`` decides what follows.
        case unknown
    }

    /// What the cause of an unknown outcome means for another attempt.
    package enum Cause: Sendable, Hashable {
        /// A service cannot be reached, and may come back.
        case outage
        /// Another attempt would end in the same way.
        case permanent
    }

    public var message: String
    /// The answer of a remote server, for the model.
    public var body: String?
    public var outcome: Outcome
    /// Whether a refusal also holds for the earlier attempts of the call.
    package var coversAllAttempts: Bool = false
    /// Whether the other side has refused the write as stale.
    package var isConflict: Bool = false
    /// For a conflict: the names whose tags are stale.
    package var staleNames: [String] = []
    /// For a conflict: whether nothing is known to be stale. The tool wants to be called again, once the run has its
    /// turn for ``staleNames``, or without those once the reads of its declared names have been repeated.
    package var asksAgain: Bool = false
    package var cause: Cause?
    /// Whether only Holdfast says that nothing happened, and the tool has not refused the call.
    package var isUndeclared: Bool = false
    /// Whether a mistake in the tool's code has rolled its transaction back.
    package var isDefect = false
    /// The name of the type of the error that this one stands for.
    package var thrownType: String?

    package var isRefusal: Bool { outcome == .notApplied && !isConflict && !isUndeclared }

    /// The qualified name. That of a private type has an address, which differs between processes and is left out.
    package static func name(of type: any Error.Type) -> String {
        String(reflecting: type).split(separator: ".").filter { !$0.hasPrefix("(") }.joined(separator: ".")
    }

    /// Holdfast could not make the call, which is no reason to undo others.
    package static func notMade(_ message: String) -> ToolError {
        var error = ToolError.refused(message)
        error.isUndeclared = true
        return error
    }

    /// Stands for an error after which a transaction was rolled back.
    package static func rolledBack(after cause: any Error) -> ToolError {
        var error = ToolError.refused("\(cause)")
        error.isUndeclared = (cause as? ToolError)?.isRefusal != true
        error.thrownType = name(of: type(of: cause))
        return error
    }

    public init(_ message: String, body: String? = nil, outcome: Outcome) {
        self.message = message
        self.body = body
        self.outcome = outcome
    }

    /// The call was refused and had no effect: wrong arguments, no such account, not enough money.
    ///
    /// This speaks of one attempt. If an earlier one may have taken effect, the outcome of the call stays unknown.
    public static func refused(_ message: String, body: String? = nil) -> ToolError {
        ToolError(message, body: body, outcome: .notApplied)
    }

    /// The call was refused, and no earlier attempt had an effect either: the other side has looked its key up.
    public static func neverApplied(_ message: String, body: String? = nil) -> ToolError {
        var error: ToolError = .refused(message, body: body)
        error.coversAllAttempts = true
        return error
    }

    /// The other side refused the call, because the data had changed since it was read. The caller gets a ``Conflict``.
    public static func conflict(_ message: String) -> ToolError {
        var error: ToolError = .refused(message)
        error.isConflict = true
        return error
    }

    /// The call had no effect, because these names no longer have the tags that their reads have reported. The caller
    /// gets a ``Conflict``, and the run its turn for these names. See ``SharedNames/usesTags``.
    public static func stale(_ names: [String]) -> ToolError {
        var error: ToolError = .conflict("the data has changed since it was read")
        error.staleNames = names
        return error
    }

    public static func outcomeUnknown(_ message: String, body: String? = nil) -> ToolError {
        ToolError(message, body: body, outcome: .unknown)
    }

    /// The call may have taken effect, and another attempt would not help. The ``CallRetry`` makes none.
    public static func permanent(_ message: String, body: String? = nil) -> ToolError {
        var error: ToolError = .outcomeUnknown(message, body: body)
        error.cause = .permanent
        return error
    }

    /// The call may have taken effect, and has failed because a service is away. With ``CallRetry/steps``, a pure
    /// step then waits for the service as an idempotent one does.
    public static func outage(_ message: String, body: String? = nil) -> ToolError {
        var error: ToolError = .outcomeUnknown(message, body: body)
        error.cause = .outage
        return error
    }

    public var description: String { body.map { "\(message): \($0)" } ?? message }
}

/// The outcome of an attempt, or of the job or run that it started.
package enum ToolOutcome: Sendable {
    case succeeded(JSONValue)
    /// There is proof that nothing happened.
    case failed(String)
    /// A run has failed after some of its calls took effect. The message names them.
    case partial(String)
    /// Nothing happened, because the other side found the write stale.
    case conflict(String)
    /// Everything else.
    case unknown(String)
    /// The outcome is unknown, and the tool has said whether another attempt can help.
    case diagnosed(String, ToolError.Cause)
    /// The result comes later. Only a durable run can wait for it.
    case later(ToolWait)
    /// The outcome is unknown, and the other side has asked for another attempt.
    case retry(RetryRequest)

    package var cause: ToolError.Cause? { if case .diagnosed(_, let cause) = self { cause } else { nil } }
}
