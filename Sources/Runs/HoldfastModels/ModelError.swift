public import HoldfastHTTP

/// Why a model gave no answer.
public enum ModelError: Error, Sendable, Hashable {
    /// No answer arrived. `attempts` counts the tries.
    case transport(HTTPError, attempts: Int)
    /// The server answered with an error status. `attempts` counts the tries, and is 0 for a request that was too
    /// wrong to be sent.
    case refused(status: Int, message: String, attempts: Int)
    /// The answer does not follow the protocol, or the model stopped before its end.
    case malformedAnswer(String)
    /// The answer contains no choice.
    case emptyAnswer
    /// A streamed answer ended before it was complete.
    case endedEarly
    /// The file of a scripted model is wrong, or its script does not fit the conversation.
    case script(ScriptError)
    case cancelled
}

extension ModelError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .transport(let error, let attempts): "the model could not be reached (tries: \(attempts)): \(error)"
        case .refused(_, let message, attempts: 0): "the model was not asked: \(message)"
        case .refused(let status, let message, let attempts):
            "the model's server answered \(status) (tries: \(attempts)): \(message)"
        case .malformedAnswer(let reason): "the model's answer cannot be used: \(reason)"
        case .emptyAnswer: "the model's answer holds no choice"
        case .endedEarly: "the model's answer stopped before its end"
        case .script(let error): "\(error)"
        case .cancelled: "cancelled while the model was asked"
        }
    }
}
