import HoldfastJobs
import HoldfastRuntime

extension CallExecutor {
    /// Why ``execute(_:width:)`` has returned.
    enum Progress: Sendable, Hashable {
        /// All calls have ended, or one has an unknown outcome that ends the run.
        case ended
        case cancelled(String)
        case timeUp
        case left(RunExit)
    }

    private enum Signal: Sendable {
        case ended(Int, ToolOutcome)
        case timer
    }

    /// A longer pause between two attempts does not occupy a worker.
    private static var longestPause: Duration { .seconds(5) }

    /// Makes the calls of the table's last position, until they have ended or the run cannot go on here.
    /// - Parameter width: How many calls may run at the same time.
    mutating func execute(_ orders: [CallOrder], width: Int) async throws(RunError) -> Progress {
        while true {
            if state.calls.open == 0 { return .ended }
            if let reason = state.calls.cancellation { return .cancelled(reason) }
            if state.calls.fatal != nil { return .ended }
            if runtime.now >= deadline { return .timeUp }
            if isLeaving {
                try await commit()
                if state.calls.cancellation == nil { return .left(.interrupted) }
                continue
            }
            try await makeCalls(orders, width: max(1, width))
            if state.calls.open == 0 || mustStop { continue }
            try await commit()
            if state.calls.open == 0 || mustStop { continue }
            let waits: OpenWaits = state.calls.waits
            if try await suspend(.waiting(waits.reason, isOutage: false), until: waits.due, after: polled.wakes) {
                return .left(.waiting)
            }
        }
    }

    /// Whether no attempt may begin.
    private var mustStop: Bool {
        state.calls.cancellation != nil || state.calls.fatal != nil || isLeaving || runtime.now >= deadline
    }

    /// Makes all attempts that can begin, and returns when they have ended.
    private mutating func makeCalls(_ orders: [CallOrder], width: Int) async throws(RunError) {
        let failure: RunError? = await withTaskGroup(of: Signal.self) { group in
            defer { group.cancelAll() }
            var running: Set<Int> = []
            var timer: Instant?
            var isFirstPass: Bool = true
            do throws(RunError) {
                while true {
                    let (attempts, retry) = try await choose(orders, running, width: width, looksAtAll: isFirstPass)
                    isFirstPass = false
                    // The last outcome is written together with the next event, which saves a round trip.
                    if attempts.isEmpty, running.isEmpty, retry == nil { return nil }
                    guard try await announce(attempts, orders) else { continue }
                    let runner: ToolRunner = ToolRunner(
                        runtime: runtime, timeLimit: timeLimit, deadline: deadline, observe: host.observe)
                    for attempt in attempts {
                        running.insert(attempt.context.index)
                        group.addTask { .ended(attempt.context.index, await runner.attempt(attempt)) }
                    }
                    let next: Instant? = [retry, journal.hasPending ? writeTime : nil].compactMap(\.self).min()
                    if let next, timer.map({ next < $0 }) ?? true {
                        timer = next
                        group.addTask { [runtime] in
                            try? await runtime.sleep(until: next)
                            return .timer
                        }
                    }
                    switch await group.next() {
                    case .ended(let index, let outcome)?:
                        running.remove(index)
                        try await ended(index, orders[index], outcome)
                    case .timer?, nil:
                        timer = nil
                        if Task.isCancelled { try await commit() }
                    }
                }
            } catch {
                return error
            }
        }
        if let failure { throw failure }
    }

    /// Writes the attempts, and all that happened before, before any of them can take effect. The pure steps of a
    /// workflow need not wait for that.
    /// - Returns: false if the attempts must not begin, because the store had news that may forbid them.
    private mutating func announce(_ attempts: [AgentLoop.PlannedCall], _ orders: [CallOrder]) async throws(RunError)
        -> Bool
    {
        let events: [RunEvent] = attempts.map {
            .called(state.calls.place($0.context.index), attempt: $0.context.attempt)
        }
        let mustWait: Bool = attempts.contains { state.calls.caller == .model || $0.tool.effect != .pure }
        guard mustWait || journal.hasPending && writeTime <= runtime.now else {
            for event in events { record(event) }
            return true
        }
        if events.isEmpty {
            let wakes: Int = journal.wakes
            try await commit()
            return wakes == journal.wakes
        }
        guard case .written = try await journal.commit(unlessWoken: events, summary: state.summary) else {
            apply(try await journal.news())
            return false
        }
        for event in events { state.apply(event, at: runtime.wallTime) }
        // A write that was repeated after a lost reply may have been overtaken by a cancellation.
        apply(try await journal.news())
        guard Task.isCancelled || state.calls.cancellation != nil else {
            return try await passWitness(attempts, orders)
        }
        for context in attempts.map(\.context) {
            record(.deferred(state.calls.place(context.index), .until(runtime.wallTime), attempt: context.attempt))
        }
        return false
    }

    /// Advances the calls that are not running. Calls that must not run side by side keep their order.
    /// - Parameter looksAtAll: Whether to go on when no more attempts can begin, so that a person gets all questions
    ///   at once.
    /// - Returns: the attempts that may begin now, and the next time at which a call is repeated.
    private mutating func choose(
        _ orders: [CallOrder], _ running: Set<Int>, width: Int, looksAtAll: Bool
    ) async throws(RunError) -> (attempts: [AgentLoop.PlannedCall], retry: Instant?) {
        if mustStop { return ([], nil) }
        polled.begin(wakes: journal.wakes)
        var attempts: [AgentLoop.PlannedCall] = []
        var pause: Duration?
        var (isAnyOpen, isBarred): (Bool, Bool) = (false, false)
        for index in orders.indices where state.calls[index].outcome == nil {
            let isFull: Bool = running.count + attempts.count >= width
            if isFull, !looksAtAll { break }
            let order: CallOrder = orders[index]
            let isConcurrent: Bool = state.calls.caller == .program || order.tool.isConcurrent
            if !running.contains(index), let arguments = try await advance(index, order), !isFull, !isBarred,
                isConcurrent || !isAnyOpen
            {
                attempts.append(attempt(index, order, arguments))
            }
            switch state.calls[index].stage {
            case .ended: continue
            case .retrying(let time) where attempts.last?.context.index != index:
                let left: Duration = .microseconds(time.microseconds - runtime.wallTime.microseconds)
                // A retry that is due but barred waits for the call before it.
                if left <= Self.longestPause, left > .zero || !isBarred && !isFull && (isConcurrent || !isAnyOpen) {
                    pause = min(pause ?? left, left)
                }
            default: break
            }
            (isAnyOpen, isBarred) = (true, isBarred || !isConcurrent)
        }
        return mustStop ? ([], nil) : (attempts, pause.map { runtime.now.advanced(by: $0) })
    }

    /// Does what the table says, until the call waits or could begin an attempt.
    /// - Returns: the arguments of that attempt.
    private mutating func advance(_ index: Int, _ order: CallOrder) async throws(RunError) -> JSONValue? {
        while true {
            let twin: RepeatGuard.Twin? = repeats.twin(of: index, order, in: state.calls)
            switch state.calls.action(for: index, order, twin: twin, now: runtime.wallTime) {
            case .wait: return nil
            case .begin(let arguments): return arguments
            case .record(let event):
                try await note(event, index)
                if case .ended(_, .failed(let message), _) = event, order.mistake != nil {
                    let context: ToolContext = ToolContext(runID: run, step: state.calls.steps.count, index: index)
                    host.observe(.toolFailed(state.calls[index].wanted, context, message: message))
                }
            case .poll(let wait):
                guard polled.isDue(state.calls.place(index)), let result = try await result(of: wait, index, order.tool)
                else { return nil }
                try await settle(index, order, result.outcome, spent: result.spent)
            }
        }
    }

    /// The result of the job or run that a call waits for. Nil if there is none yet.
    func result(
        of wait: ToolWait, _ index: Int, _ tool: AnyTool
    ) async throws(RunError) -> (outcome: ToolOutcome, spent: TokenUsage)? {
        try await store.take(
            wait, for: run, at: state.calls.place(index), effect: tool.effect,
            mayHaveActed: state.calls.mayHaveActed(index, tool))
    }

    private func attempt(_ index: Int, _ order: CallOrder, _ arguments: JSONValue) -> AgentLoop.PlannedCall {
        let call: CallTable.Call = state.calls[index]
        var context: ToolContext = ToolContext(
            runID: run, step: state.calls.steps.count, index: index, attempt: call.attempt + 1)
        (context.values, context.thread) = (host.context, state.request?.thread)
        context.inheritedThread = state.request?.inherited?.thread
        context.generation = call.generation
        context.mayHaveActed = state.calls.mayHaveActed(index, order.tool)
        if order.tool.isDelegating { context.parent = state.request.map { RunParent($0, state.summary) } }
        return AgentLoop.PlannedCall(
            call: call.wanted, tool: mask.protect(order.tool), arguments: arguments, context: context)
    }

    private mutating func ended(_ index: Int, _ order: CallOrder, _ outcome: ToolOutcome) async throws(RunError) {
        // An attempt that the worker has cut off stays recorded as begun. The next worker decides by its effect.
        if case .unknown = outcome, Task.isCancelled { return }
        try await settle(index, order, outcome, spent: TokenUsage())
        // Without its outcome, an unprotected call would need a person, or happen again.
        if case .unprotected = order.tool.effect { writeTime = runtime.now }
        if state.calls.caller == .model { writeTime = runtime.now }
    }

    private mutating func settle(
        _ index: Int, _ order: CallOrder, _ outcome: ToolOutcome, spent: TokenUsage
    ) async throws(RunError) {
        var outcome: ToolOutcome = outcome
        if state.calls.caller == .model, case .succeeded(let result) = outcome {
            outcome = .succeeded(await store.keepAttachments(in: result, of: run))
        }
        let event: RunEvent = state.calls.event(after: outcome, spent: spent, index, order) {
            runtime.wallTime.advanced(by: order.retry.pause(after: state.calls[index].failures + 1, runtime: runtime))
        }
        try await note(event, index)
    }

    /// Records an event about a call, with the mark that ``RunScripts/append`` needs for it.
    private mutating func note(_ event: RunEvent, _ index: Int) async throws(RunError) {
        let place: CallPlace = state.calls.place(index)
        var mark: String = ""
        switch (event, state.calls[index].stage) {
        case (.asked, _), (.ended, .asking): mark = "\(place)"
        case (.deferred(_, let wait, _), _):
            mark = try await store.follow(wait, for: run, at: place)
            polled.reset(place)
        default: break
        }
        record(event, mark: mark)
    }
}
