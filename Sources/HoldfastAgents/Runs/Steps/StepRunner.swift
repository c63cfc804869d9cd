import HoldfastRedis
import HoldfastRuntime

/// Executes the steps of a workflow's run in a worker, and writes what happens to the run's journal.
///
/// The beginning of a step is written before the step can take effect, together with all that happened before. A pure
/// step has no effect, so it need not wait for that.
struct StepRunner: Sendable {
    /// What becomes of the steps that the workflow asked for.
    enum Reply: Sendable {
        case ended([CallOutcome])
        /// The run waits without a worker.
        case waiting
        /// The worker stops, or has lost the run.
        case interrupted
        case cancelled(String)
        /// The journal has other steps at this position.
        case changed(step: Int, recorded: [ToolCall])
        case full
    }

    /// How many steps run at the same time.
    static let mostAtOnce = 8

    let run: String
    let store: RunStore
    let worker: String
    let observe: @Sendable (AgentEvent) -> Void
    var state: StepState
    var journal: RunJournal
    /// The number of the steps that the workflow has asked for, recorded ones included.
    private var position = 0
    var looks: ResultLooks = ResultLooks()
    /// When the pending events are written at the latest while steps are executed.
    private var due = Instant(nanoseconds: .max)

    private enum Part: Sendable {
        case ended(Int, ToolOutcome)
        case due
    }

    init(
        run: String, store: RunStore, worker: String, observe: @escaping @Sendable (AgentEvent) -> Void,
        state: StepState, journal: RunJournal
    ) {
        self.run = run
        self.store = store
        self.worker = worker
        self.observe = observe
        self.state = state
        self.journal = journal
    }

    var runtime: any Runtime { store.client.runtime }

    mutating func begin() async throws(RunError) {
        record(.begun(worker: worker, opening: nil))
        hear(try await journal.commit(.init(status: .running), summary: summary))
    }

    /// Returns the recorded outcomes of these steps, or executes them.
    mutating func perform(_ orders: [StepOrder]) async throws(RunError) -> Reply {
        if position < state.steps.count {
            let recorded = state.steps[position].map(\.wanted)
            guard recorded.count == orders.count, zip(orders, recorded).allSatisfy({ $0.matches($1) }) else {
                return .changed(step: position + 1, recorded: recorded)
            }
            position += 1
        } else {
            if let reason = state.cancellation { return .cancelled(reason) }
            if journal.seen >= RunJournal.longest { return .full }
            record(.planned(orders.map(\.call)))
            position = state.steps.count
        }
        while true {
            let outcomes = state.steps[position - 1].compactMap(\.outcome)
            if outcomes.count == orders.count { return .ended(outcomes) }
            if let reason = state.cancellation { return .cancelled(reason) }
            if Task.isCancelled {
                try await commit()
                return .interrupted
            }
            try await execute(orders)
            guard openSteps, state.cancellation == nil, !Task.isCancelled else { continue }
            try await commit()
            guard openSteps, state.cancellation == nil else { continue }
            let wait = state.wait
            switch try await journal.suspend(
                .waiting(wait.reason, isOutage: false), until: wait.due, after: looks.wakes, summary: summary)
            {
            case .written: return .waiting
            case .news: hear(try await journal.news())
            }
        }
    }

    /// Skips the steps that another execution has completed, and returns them.
    mutating func skipEnded() -> [[StepState.Call]] {
        let ended = state.steps[position...].prefix { $0.allSatisfy { $0.outcome != nil } }
        position += ended.count
        return Array(ended)
    }

    /// The recorded steps at the current position, which have not all ended.
    var unfinished: [StepState.Call] { state.steps.indices.contains(position) ? state.steps[position] : [] }

    /// The first recorded step that the workflow has not asked for.
    var unreached: (number: Int, names: String)? {
        guard position < state.steps.count else { return nil }
        return (position + 1, state.steps[position].map(\.wanted.tool).joined(separator: ", "))
    }

    mutating func finish(_ end: RunEnd) async throws(RunError) {
        if let reason = state.cancellation {
            for case .deferred(.run(let child), _) in (state.steps.last ?? []).map(\.stage) {
                _ = try await store.cancel(child, reason: reason, by: "the run \(run)")
            }
        }
        let open = state.openQuestions.map(\.description).joined(separator: " ")
        _ = try await journal.finish(.finished(end), closing: open, .init(status: end.status), summary: summary)
    }

    mutating func pause() async throws(RunError) -> Bool {
        try await commit()
        let event = RunEvent.waiting(RunDriver.pauseReason, isOutage: false)
        if case .written = try await journal.suspend(event, until: nil, summary: summary) { return true }
        return false
    }

    mutating func commit() async throws(RunError) {
        guard journal.hasPending || Task.isCancelled else { return }
        hear(try await journal.commit(summary: summary))
    }

    /// Applies an event, and writes it with the next commit.
    mutating func record(_ event: RunEvent, mark: String = "") {
        if !journal.hasPending { due = runtime.now.advanced(by: RunDriver.writeDelay) }
        state.apply(event)
        journal.add(event, mark: mark)
    }

    private mutating func hear(_ entries: [RunEntry]) {
        for entry in entries { state.apply(entry.event) }
    }

    private var openSteps: Bool { state.steps[position - 1].contains { $0.outcome == nil } }

    private var summary: JSONValue {
        [
            "turns": .integer(Int64(state.steps.count)), "input": .integer(Int64(state.usage.input)),
            "output": .integer(Int64(state.usage.output)),
        ]
    }

    /// Executes the steps that can begin, and returns when they have ended.
    private mutating func execute(_ orders: [StepOrder]) async throws(RunError) {
        let failure: RunError? = await withTaskGroup(of: Part.self) { group in
            defer { group.cancelAll() }
            // The indexes of the running steps.
            var flying: Set<Int> = []
            var isTimed = false
            do throws(RunError) {
                while true {
                    let beginning = try await choose(orders, flying)
                    // The last result is written with the beginning of the next step, which saves a round trip.
                    if beginning.isEmpty, flying.isEmpty { return nil }
                    // Write every attempt before the step can take effect.
                    let hasEffect = beginning.contains { orders[$0.context.index].tool.effect != .pure }
                    if hasEffect || due <= runtime.now {
                        try await commit()
                    } else if journal.hasPending, !isTimed {
                        isTimed = true
                        let (due, runtime) = (due, runtime)
                        group.addTask {
                            try? await runtime.sleep(until: due)
                            return .due
                        }
                    }
                    if state.cancellation == nil, !Task.isCancelled {
                        for call in beginning {
                            let index = call.context.index
                            flying.insert(index)
                            let runner = runner(for: orders[index])
                            group.addTask { .ended(index, await runner.run(call)) }
                        }
                    }
                    guard !flying.isEmpty, let part = await group.next() else { return nil }
                    switch part {
                    case .due:
                        isTimed = false
                        try await commit()
                    case .ended(let index, let outcome):
                        let place = CallPlace(step: position, index: index)
                        flying.remove(index)
                        try await ended(place, orders[index], outcome)
                        // Without its result, an unprotected step would need a person, or happen again.
                        if case .unprotected = orders[index].tool.effect { due = runtime.now }
                    }
                }
            } catch {
                return error
            }
        }
        if let failure { throw failure }
    }

    private func runner(for order: StepOrder) -> ToolRunner {
        var limits = AgentLimits()
        limits.attempts = order.retry.attempts
        // A step has a time limit of its own, and a run has none.
        let end = Instant(nanoseconds: .max)
        var runner = ToolRunner(runtime: runtime, limits: limits, deadline: end, observe: observe)
        runner.backoff = order.retry
        return runner
    }

    private mutating func choose(
        _ orders: [StepOrder], _ flying: Set<Int>
    ) async throws(RunError) -> [AgentLoop.PlannedCall] {
        looks.begin(wakes: journal.wakes)
        var chosen: [AgentLoop.PlannedCall] = []
        for (index, order) in orders.enumerated() where !flying.contains(index) {
            if flying.count + chosen.count >= Self.mostAtOnce || state.cancellation != nil || Task.isCancelled { break }
            let place = CallPlace(step: position, index: index)
            guard let attempt = try await attempt(place, order), let call = state[place] else { continue }
            let arguments: JSONValue
            do {
                arguments =
                    try call.edited.map { try order.tool.parameters.checked($0) }
                    ?? JSONValue(text: call.wanted.arguments)
            } catch {
                let message = "the arguments that a person gave are wrong: \(error)"
                // An earlier attempt may have taken effect.
                record(.ended(place, attempt > 1 ? .unknown(message) : .failed(message), spent: TokenUsage()))
                continue
            }
            var context = ToolContext(runID: run, step: position, index: index, attempt: attempt)
            context.mayHaveActed = state.doubts.contains(place) && order.tool.effect.isRepeatable
            record(.called(place, attempt: attempt))
            chosen.append(
                AgentLoop.PlannedCall(
                    call: call.wanted, tool: order.runnable, arguments: arguments, context: context))
        }
        return chosen
    }
}
