/// The facts about a failed request to a model, and the rule that says what follows from them.
package struct ProviderFailure: Sendable {
    package enum Verdict: String, Sendable, CaseIterable {
        /// The same request may succeed later. This holds for all that is not known to be final.
        case outage
        /// The provider refuses something in the request, and would refuse it in each later one.
        case refusedInput = "refused_input"
        /// Somebody must change the key, the settings or the code.
        case final

        init(status: Int) {
            switch status {
            // Moderation and firewalls answer 403.
            case 400, 403, 413, 415, 422, 451: self = .refusedInput
            // Somebody can fill an empty account while the run waits.
            case 402: self = .outage
            case ..<408, 410...418, 426, 428, 431: self = .final
            default: self = .outage
            }
        }
    }

    package var status: Int?
    /// The provider's error, or the body or the event that contains it.
    package var body: JSONValue?
    /// The classes of a client's exception and of its causes, each followed by its base classes.
    package var classes: [String] = []
    /// Whether a socket has failed.
    package var isDisconnected: Bool = false
    /// Whether a part of the answer had arrived.
    package var hasBegun: Bool = false
    /// Whether the application's own code has raised the exception, as a callback may.
    package var isOwn: Bool = false

    package init() {}

    private static let lostConnections: Set<String> = [
        "NetworkError", "RemoteProtocolError", "TimeoutException", "APIConnectionError",
    ]
    private static let refusals: Set<String> = [
        "ContentFilterError", "ContentFilterFinishReasonError", "ContextOverflowError", "ModelInvalidRequestError",
        "ModelRefusalError", "OpenAIRefusalError",
    ]
    /// The frameworks and the providers' packages raise these for wrong settings, limits and unusable answers.
    private static let finalClasses: Set<String> = [
        "UserError", "UsageLimitExceeded", "ValidationError", "OutputParserException", "LengthFinishReasonError",
        "ModelAuthenticationError", "ModelPermissionDeniedError", "ModelNotFoundError", "NoCredentialsError",
        "DefaultCredentialsError", "ParamValidationError", "UnsupportedProtocol", "InvalidURL", "LocalProtocolError",
        "PydanticUserError", "PydanticSerializationError", "ImportError", "NotImplementedError", "FileNotFoundError",
        "UnicodeEncodeError", "Warning",
    ]
    /// Before an answer, these mean a request that could not be written. Their subclasses may mean anything.
    private static let mistakes: Set<String> = [
        "TypeError", "ValueError", "KeyError", "IndexError", "AttributeError", "AssertionError", "RuntimeError",
        "OpenAIError",
    ]

    private var refusal: ModelError? {
        let root = body?[0] ?? body
        let error = ReportedError(root?["error"]) ?? ReportedError(root)
        let status = status.flatMap { $0 >= 300 ? $0 : nil } ?? error?.status
        return status.map { .refused(status: $0, message: error?.message ?? "", attempts: 1) }
    }

    /// See ``ModelError/showsOutageAsProbe``.
    package var showsOutageAsProbe: Bool { refusal?.showsOutageAsProbe ?? (verdict == .outage) }

    package var verdict: Verdict {
        if let refusal { return refusal.verdict }
        if isDisconnected || classes.contains(where: Self.lostConnections.contains) { return .outage }
        if classes.contains(where: Self.refusals.contains) { return .refusedInput }
        if isOwn || classes.contains(where: Self.finalClasses.contains) { return .final }
        return !hasBegun && Self.mistakes.contains(classes.first ?? "") ? .final : .outage
    }

    /// Counts the request in this process' metrics.
    package func count() {
        ModelMeters.count(status != nil || body != nil ? .refused : verdict == .outage ? .unreachable : .unusable)
    }

    /// The verdict on the failures of a model and of its fallbacks. One that may come back is worth the wait.
    package static func verdict(on failures: [ProviderFailure]) -> Verdict {
        Verdict.allCases.first(where: failures.map(\.verdict).contains) ?? .final
    }
}

extension ModelError {
    package var verdict: ProviderFailure.Verdict {
        switch self {
        case .transport, .endedEarly, .emptyAnswer: return .outage
        case .malformedAnswer, .script, .cancelled, .refused(_, _, attempts: 0): return .final
        case .refused(let status, _, _):
            if isOutOfCredit { return .outage }
            return isTooLong ? .refusedInput : ProviderFailure.Verdict(status: status)
        }
    }

    /// Whether the account has no credit, or has used its quota for this minute. Some providers say both alike.
    var isOutOfCredit: Bool {
        guard case .refused(let status, let message, _) = self else { return false }
        return status == 402 || ReportedError.hasAccountCode(message)
    }

    /// Whether the same request may succeed later.
    package var isPassing: Bool { verdict == .outage }

    /// Whether the run should wait, if this is the answer to a refused request without its newest input. The cause is
    /// then the account or a setting, which somebody can repair meanwhile. No wait shortens a conversation.
    package var showsOutageAsProbe: Bool { verdict != .final && !isTooLong }

    /// Whether the model cannot read so long a conversation.
    package var isTooLong: Bool {
        if case .refused(_, let message, _) = self { TokenLimit.isReached(message) } else { false }
    }
}
