/// The numbers that the store keeps beside a run's journal: for lists, and for the limits of the runs above and below.
package struct RunSummary: Sendable {
    var turns: Int = 0
    /// The tokens of the run itself.
    var own: TokenUsage = TokenUsage()
    /// The tokens of the runs that it has started, as far as they have ended.
    var delegated: TokenUsage = TokenUsage()
    var calls: Int = 0
    var price: ModelPrice?
    /// The cost of the run itself, if its models have prices of their own.
    var cost: Double?
    /// The run's limits, less what it has used itself.
    var left: RunBudget = RunBudget()
    /// How many levels of runs may stand below the run.
    var depth: Int = AgentLimits().depth
    /// See ``RunKind/framework``.
    package var framework: String?
    /// See ``EffectTerms``.
    package var effects: [String] = []

    /// Counts a request that is no turn of the run.
    package func adding(_ usage: TokenUsage) -> RunSummary {
        var sum = self
        sum.own += usage
        return sum
    }

    package var json: JSONValue {
        var usage: TokenUsage = own
        usage += delegated
        var members: [String: JSONValue] = [
            "turns": .integer(Int64(turns)), "input": .integer(Int64(usage.input)),
            "output": .integer(Int64(usage.output)),
        ]
        if delegated != TokenUsage() {
            members["delegated"] = [
                "input": .integer(Int64(delegated.input)), "output": .integer(Int64(delegated.output)),
            ]
        }
        members["framework"] = framework.map(JSONValue.string)
        if !effects.isEmpty { members["effects"] = .texts(effects) }
        // The summary is written with every step, and a workflow without a model has no more to say.
        if left == RunBudget(), own == TokenUsage() { return .object(members) }
        let used: RunBudget = RunBudget(
            tokens: Double(own.input) + Double(own.output), cost: cost ?? price?.cost(of: own), calls: Double(calls))
        (members["used"], members["left"]) = (used.json, left.json)
        return .object(members)
    }
}

/// The values that a run inherits from the run that starts it.
package struct RunInheritance: Sendable, Hashable {
    /// How many levels of runs may stand below the run.
    package var depth: Int
    /// The price of tokens, for an agent without one.
    var price: ModelPrice?
    package var timeLimit: Duration?
    /// The conversation of the run at the top. The run does not continue it, but is erased with it.
    package var thread: String?
    /// Whether the parent may have strict reads. Otherwise a call without names need not look at the parent's journal.
    package var hasStrictReads: Bool = false
    /// The runs above whose step for this run, or for a run between, has an undo.
    package var undoers: [String] = []
}

/// A run, as a tool needs it to start another one.
package struct RunParent: Sendable, Hashable {
    package let labels: [String: String]
    package let startedBy: String?
    package var bequest: RunInheritance

    package init(_ request: RunRequest, _ summary: RunSummary) {
        (labels, startedBy) = (request.labels, request.startedBy)
        bequest = RunInheritance(
            depth: min(summary.depth, request.inherited?.depth ?? .max) - 1,
            price: summary.price ?? request.inherited?.price, thread: request.thread ?? request.inherited?.thread,
            undoers: request.inherited?.undoers ?? [])
    }
}
