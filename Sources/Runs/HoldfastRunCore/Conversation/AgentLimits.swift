/// The limits of a run.
public struct AgentLimits: Sendable, Hashable {
    /// How many answers the model may give.
    public var turns = 20
    /// How many tool calls the model may ask for. Refused calls count.
    public var toolCalls = 100
    /// How many turns in a row may consist of failed calls only. One more such turn ends the run.
    public var corrections = 3
    /// How many tool calls may run at the same time.
    public var parallelCalls = 8
    /// How a call with an unknown outcome is repeated, if its effect allows that and its tool has no policy.
    public var retry: CallRetry = .steps
    /// The attempts of ``retry``. If you set them, no call is tried more often.
    public var attempts: Int {
        get { retry.attempts }
        set { retry.attempts = newValue }
    }
    /// How many bytes of one tool result the model gets at once. It can read the rest with the tool `read_result`.
    public var resultBytes = 64 << 10
    /// How long the whole run may take. The time that a durable run waits does not count.
    public var time: Duration = .seconds(600)
    /// How many tokens a durable run and the runs that it starts may use in all, input and output. Nil sets no limit.
    public var tokens: Int?
    /// How much a durable run and the runs that it starts may cost, in the currency of ``Agent/price``. Nil sets no
    /// limit.
    public var cost: Double?
    /// How many tool calls a durable run and all runs below it may ask for together.
    public var totalToolCalls: Int = 100_000
    /// How many runs a durable run and all runs below it may start together.
    public var children: Int = 1000
    /// How many levels of runs may stand below a durable run.
    public var depth: Int = 16

    public init() {}
}
