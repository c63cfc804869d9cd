/// A step of a run, reported as it happens. Parallel calls are reported in the order in which they end.
public enum AgentEvent: Sendable {
    case modelAsked(turn: Int, messages: Int)
    case modelAnswered(turn: Int, ModelResponse)
    case toolCalled(ToolCall, ToolContext)
    case toolSucceeded(ToolCall, ToolContext, JSONValue)
    /// The call failed, or was refused before it began. The model gets the message.
    case toolFailed(ToolCall, ToolContext, message: String)
    /// The call may or may not have taken effect. It is repeated with the same key, or the run ends.
    case toolOutcomeUnknown(ToolCall, ToolContext, message: String)
    case finished(AgentResult)
}
