/// The result of a run.
public struct AgentResult: Sendable, Hashable {
    public var runID: String
    public var stopReason: StopReason
    /// The model's last text.
    public var text: String?
    /// The whole conversation, with the instructions and earlier messages.
    public var messages: [Message]
    public var steps: [AgentStep]
    public var usage: TokenUsage

    package init(
        runID: String, stopReason: StopReason, text: String? = nil, messages: [Message], steps: [AgentStep],
        usage: TokenUsage
    ) {
        self.runID = runID
        self.stopReason = stopReason
        self.text = text
        self.messages = messages
        self.steps = steps
        self.usage = usage
    }

    public var isComplete: Bool { stopReason == .completed }

    /// The calls that may or may not have taken effect.
    public var unsettledCalls: [AgentStep.Call] {
        steps.flatMap(\.calls).filter { if case .unknown = $0.outcome { true } else { false } }
    }
}

/// One turn of a run: the model's answer, and the outcomes of the calls that it asked for.
public struct AgentStep: Sendable, Hashable {
    public enum Outcome: Sendable, Hashable {
        case succeeded(JSONValue)
        /// The call failed, and the model got this message.
        case failed(String)
        /// The call may or may not have taken effect.
        case unknown(String)
        /// The run ended before the call was made.
        case notCalled
    }

    public struct Call: Sendable, Hashable {
        public var call: ToolCall
        public var idempotencyKey: String
        public var outcome: Outcome
    }

    /// The number of the turn, from 1.
    public var number: Int
    public var response: ModelResponse
    public var calls: [Call]
}

/// Why a run ended.
public enum StopReason: Sendable, Hashable {
    /// The model answered without asking for a tool.
    case completed
    /// The model's answer was cut at the token limit, or withheld by a content filter.
    case answerIncomplete(ModelResponse.FinishReason)
    case turnLimit(Int)
    case toolCallLimit(Int)
    case timeLimit(Duration)
    /// All calls of the model failed in too many turns in a row.
    case correctionLimit(Int)
    /// A call may or may not have taken effect. A run that is executed again under the same id repeats the call with
    /// the same idempotency key, which is safe for tools that honour the key.
    case outcomeUnknown(ToolCall, String)
    /// A call of an unprotected tool may or may not have taken effect, and the tool wants a person to check.
    case needsHuman(ToolCall, String)
}

extension StopReason: CustomStringConvertible {
    public var description: String {
        switch self {
        case .completed: "completed"
        case .answerIncomplete(.length): "the model's answer is incomplete: it reached its length limit"
        case .answerIncomplete(.contentFilter): "the model refused to answer, or a filter withheld the answer"
        case .answerIncomplete(let reason): "the model's answer is incomplete (\(reason))"
        case .turnLimit(let limit): "the limit of \(limit) turns is reached"
        case .toolCallLimit(let limit): "the limit of \(limit) tool calls is reached"
        case .timeLimit(let limit): "the time limit of \(limit) is reached"
        case .correctionLimit(let limit):
            "nothing succeeded in more than \(limit) turns in a row: every tool call failed, or the answer did not fit"
        case .outcomeUnknown(let call, let reason): "it is unknown whether \(call.tool) took effect: \(reason)"
        case .needsHuman(let call, let reason):
            "a person must check whether \(call.tool) took effect: \(reason)"
        }
    }
}
