/// A program that asks for steps, instead of a model that asks for calls.
package struct RunProgram: Sendable {
    /// Returns the ``StepOrder/undo`` of a recorded step, or nil if this process lacks its function.
    package typealias UndoFinder = @Sendable (ToolCall, ToolContext) async -> (@Sendable (JSONValue) -> StepOrder)?

    /// Returns how the run ends. The end is ignored if the run waits, or another worker continues it.
    package var body: @Sendable (inout StepDriver, RunRequest) async -> RunEnd
    /// Called when the worker leaves the run, after the steps that undo others.
    package var left: @Sendable () -> Void = {}
    /// Called after the code has ended; see ``StepOrder/undoReference``.
    package var findUndo: UndoFinder = { _, _ in nil }
    package var kind: RunKind = RunKind(.replayed)
    /// The modules that had the code before ``RunKind/module``.
    package var formerModules: [String] = []
    /// A caller that continues its own run may bring another budget than the run began with.
    package var budget: RunBudget = RunBudget()
    package var limits: RunLimits
    /// Where the task of a ``KeptExecution`` runs. Nil is the global pool.
    package var executor: (any TaskExecutor)?

    package init(
        limits: RunLimits = RunLimits(), body: @escaping @Sendable (inout StepDriver, RunRequest) async -> RunEnd
    ) {
        (self.limits, self.body) = (limits, body)
    }
}

/// Executes a run: an agent, or the code of a workflow.
package enum RunPerformer: Sendable {
    case agent(Agent)
    case program(RunProgram)

    var kind: RunKind {
        switch self {
        case .agent: RunKind(.agent)
        case .program(let program): program.kind
        }
    }

    var limits: RunLimits {
        switch self {
        case .agent(let agent): RunLimits(concurrency: agent.concurrency)
        case .program(let program): program.limits
        }
    }

    /// Why this must not execute a run of that kind; nil if it may.
    func mismatch(with run: RunKind) -> String? {
        guard case .program(let program) = self else { return run.mismatch(with: kind, formerModules: []) }
        return run.mismatch(with: kind, formerModules: program.formerModules)
    }

    /// Stands in for an agent or a workflow that this worker cannot make. It can only end the run.
    static func placeholder(for entries: [RunEntry]) -> RunPerformer {
        if entries.runKind?.isCode == true {
            var program: RunProgram = RunProgram { _, _ in RunEnd(.failed, reason: "") }
            // Only the store knows whether it has checkpoints.
            program.kind = RunKind(.checkpointed, framework: entries.runKind?.framework)
            return .program(program)
        }
        var agent = Agent(model: ScriptedModel(turns: []), tools: .empty)
        // The thread keeps all of the conversation but the instructions.
        (agent.memory.tokens, agent.limits.turns, agent.limits.toolCalls, agent.limits.corrections) = (
            .max, .max, .max, .max
        )
        for case .begun(_, let opening?) in entries.lazy.map(\.event) {
            guard case .system(let text)? = opening.first, !text.hasPrefix(RunMemory.summaryPrefix) else { break }
            agent.instructions = text
        }
        return .agent(agent)
    }
}
