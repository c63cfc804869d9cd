import HoldfastRuntime

/// A call that an agent or a workflow wants to be made, with the rules for it.
struct CallOrder: Sendable {
    var tool: AnyTool
    /// The arguments with their defaults, unless a person gives others.
    var arguments: JSONValue
    /// How often an attempt with an unknown outcome is repeated, if the effect allows that.
    var retry: RetryPolicy
    /// Why the call cannot be made: its tool does not exist, or its arguments are wrong.
    var mistake: String?
    /// Whether the order is a question to a person. Then its tool is not called.
    var isQuestion: Bool = false
    /// Set if the order is a pause. Then its tool is not called, and its ``CallSource`` ends it.
    var pauseEnd: WallTime?
    /// Tells the model's answer that asked for the call, if its calls may have different positions.
    var answer: String?
    /// The tools with `reads` of the model that asks for the call, by their names. Nil if code asks for it.
    var readers: [String: AnyTool]?
    /// The step that the call undoes.
    var undoneStep: CallPlace?
    /// Makes the outcome that is recorded.
    var conclude: @Sendable (CallReport) -> CallOutcome
}

/// The result of a call that has ended, before its outcome is recorded.
package enum CallReport: Sendable {
    /// The tool returned this, or the job or run that the call waited for.
    case returned(JSONValue)
    case failed(String)
    /// A person answered a question or denied the call. Nil if the question expired.
    case decided(RunDecision?)
}
