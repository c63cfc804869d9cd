import HoldfastRuntime

/// Executes the run of an agent in a worker until the run is over or waits: it asks the model, and has the calls of
/// each answer made.
struct RunDriver: Sendable {
    let agent: Agent
    /// How long the run waits, in total, for a model that does not answer.
    let outage: Duration
    var executor: CallExecutor<RunState>
    /// The attachments that this worker has looked for. Nil stands for one that is gone.
    var attachments: [String: ModelAttachment?] = [:]
    /// Those of the conversation's earlier runs.
    var echoes: TextEchoes = TextEchoes()
    /// The number of messages in the request, if the run ends because the provider has refused them.
    var refusedCount: Int?

    var state: RunState {
        _read { yield executor.state }
        _modify { yield &executor.state }
    }

    var store: RunStore { executor.store }
    var runtime: any Runtime { agent.runtime }

    mutating func drive() async throws(RunError) -> RunExit {
        let opening = try await opening()
        try await executor.begin(opening: opening)
        while true {
            // A worker that stops still records an end.
            if Task.isCancelled || executor.isLeaving && !state.phase.isEnding {
                try await executor.commit()
                if state.calls.cancellation == nil { return .interrupted }
            }
            if state.calls.cancellation != nil, !state.phase.isEnding { state.end(.cancelled, "") }
            switch state.phase {
            case .new: preconditionFailure("a run that has begun has its first messages")
            case .asking: if try await ask() { return .waiting }
            case .calling:
                var calls: FixedCalls<RunState> = FixedCalls(orders: orders, width: agent.limits.parallelCalls)
                switch try await executor.execute(&calls) {
                case .ended: if let reason = state.fatalDoubt { state.end(.failed, "\(reason)") }
                case .cancelled: break
                case .timeUp: state.end(.stopped, executor.timeLimitReason)
                case .left(let exit): return exit
                }
            case .ending(let end): if let status = try await finish(end) { return .over(status) }
            case .over(let end): return .over(end.status)
            }
        }
    }

    /// The messages before the first answer. Nil if the run has begun before.
    private mutating func opening() async throws(RunError) -> [Message]? {
        guard state.phase == .new, let request = state.request else {
            // The journal has the messages, so the run can go on without the memory.
            if state.loop.messages.prefix(state.older).contains(where: \.isAssistant) {
                echoes = (try? await RunMemory.recall(state.request?.thread, store))?.echoes ?? echoes
            }
            return nil
        }
        if let earlier = request.opening { return earlier + (request.input.isEmpty ? [] : [.user(request.input)]) }
        let instructions = agent.instructions.map { [Message.system($0)] } ?? []
        let earlier = try await RunMemory.recall(request.thread, store)
        echoes = earlier.echoes
        return instructions + earlier.messages + [.user(request.input)]
    }

    /// The calls of the last answer, with their tools.
    private var orders: [CallOrder] {
        let retry: CallRetry = agent.limits.retry
        let tools: ToolSet = state.loop.offered(agent.tools)
        let reading: [AnyTool] = agent.tools.tools.filter(\.rules.isRead)
        let readers: [String: AnyTool] = Dictionary(reading.map { ($0.name, $0) }) { $1 }
        return state.calls.current.map { call in
            do throws(ToolError) {
                let (tool, arguments) = try tools.resolve(call.wanted)
                return CallOrder(
                    tool: tool.notingResultSource(), arguments: arguments, retry: retry, readers: readers,
                    conclude: Self.conclude)
            } catch {
                // A call whose tool is gone may have begun, and nothing is known of its effect.
                let tool: AnyTool =
                    tools[call.wanted.tool]
                    ?? AnyTool(name: call.wanted.tool, description: "", effect: .unprotected(onUnknown: .askHuman)) {
                        _, _ in throw error
                    }
                let given: JSONValue = (try? JSONValue(text: call.wanted.givenArguments)) ?? .null
                return CallOrder(
                    tool: tool, arguments: given, retry: retry, mistake: error.description, conclude: Self.conclude)
            }
        }
    }

    @Sendable private static func conclude(_ report: CallReport) -> CallOutcome {
        switch report {
        case .failed(let message): return .failed(message)
        // The table ends a call that a person has denied.
        case .decided: return .failed("Nobody allowed the call in time.")
        case .returned(let value):
            let text = value.string ?? value.text
            guard text.utf8.count > RunJournal.largestResult else { return .succeeded(value) }
            let kept = String(decoding: text.utf8.prefix(RunJournal.largestResult), as: UTF8.self)
            return .succeeded(.string(kept + "\n[cut: \(text.utf8.count) bytes in all]"))
        }
    }

    /// - Returns: nil if the end was not written, because a message or a cancellation has arrived.
    private mutating func finish(_ end: RunEnd) async throws(RunError) -> RunStatus? {
        if end.status == .completed, !state.inbox.isEmpty, state.calls.cancellation == nil {
            state.goOn()
            return nil
        }
        if state.calls.cancellation != nil, let rate = agent.modelRate {
            try await store.leaveLine(ofRate: rate.name, state.runID)
        }
        let (agent, orders, store): (Agent, [CallOrder], RunStore) = (agent, orders, store)
        let tools: ToolSet = state.loop.offered(agent.tools)
        let memory = RunMemory(agent: agent, echoes: echoes.adding(state.loop.steps), refusedCount: refusedCount)
        return try await executor.finish(end, orders, isPure: { tools[$0]?.effect == .pure }) {
            state throws(RunError) in try await memory.remember(state, store)
        }
    }
}

extension RunState.Phase {
    /// Whether the run has ended or is about to.
    fileprivate var isEnding: Bool {
        switch self {
        case .ending, .over: true
        case .new, .asking, .calling: false
        }
    }
}
