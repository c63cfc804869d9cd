import HoldfastRuntime

/// Has the steps executed that a workflow's sequencer hands over, and ends the run.
struct StepRunner: Sendable {
    var executor: CallExecutor<StepState>
    let runs: AgentRuns
    var source: StepSource = StepSource()
    /// Whether the code is only compared with the journal. Then nothing is executed or written.
    let isCheck: Bool
    var cleanup: Cleanup = Cleanup()
    /// In words: the steps that the code would have made after its cancellation, and could not.
    var leftOut: [String] = []
    /// Passes events on to the next run of the thread.
    var forward: @Sendable ([Mailbox.Event]) async throws(RunError) -> Void = { _ in }

    init(_ executor: CallExecutor<StepState>, runs: AgentRuns, isCheck: Bool = false) {
        self.executor = executor
        self.runs = runs
        self.isCheck = isCheck
    }

    /// Executes the steps that the code has asked for, until none is open.
    mutating func advance(_ channel: StepChannel) async throws(StepDriver.Halt) {
        source.channel = channel
        while true {
            source.takeRequests(&executor, mayAsk: false)
            let phase = channel.phase(at: executor.runtime.wallTime)
            switch phase {
            case .replaying, .stopped: return
            case .stalled(let step, let recorded, let length):
                return try await reportStall(before: "its recorded step \(step) (\(recorded))", length)
            case .changed(let step, let recorded, let wanted):
                source.takeRequests(&executor, mayAsk: false)
                if isEnding, !isCheck, !knowsUndos, channel.abandonOrder(after: phase) { continue }
                throw .changed(.changed(run: executor.run, step: step, recorded: recorded, wanted: wanted))
            case .live(let hasNewSteps, let isWaiting):
                // The code runs on another thread, and may have asked for its last recorded step only just now.
                source.takeRequests(&executor, mayAsk: false)
                if executor.state.undoing != nil || isCheck {
                    if isWaiting { throw isCheck ? .waits : .undoing }
                    return
                }
                if hasNewSteps, channel.isIndependent || executor.state.calls.open == 0 {
                    source.takeTurns(&executor)
                    try checkThatStepsMayBegin()
                    source.takeRequests(&executor, mayAsk: true)
                }
                if executor.state.calls.open > 0 { try await executeOpenSteps() }
                let status: CodeStatus
                do { status = try await source.exchange(with: &executor) } catch { throw .failed(error) }
                if let reason = executor.state.calls.cancellation, isWaiting { throw .cancelled(reason) }
                if status.isStopped || executor.state.calls.open == 0 && !channel.hasNewSteps { return }
            }
        }
    }

    /// The first recorded step that the workflow has not asked for.
    var unreached: (number: Int, names: String)? {
        if let channel = source.channel { return channel.unreached }
        return executor.state.forward.first.map { (1, $0.map(\.wanted.tool).joined(separator: ", ")) }
    }

    /// Undoes the run's steps if its end calls for that, and ends it.
    mutating func finish(_ wanted: RunEnd) async throws(RunError) -> RunExit {
        let purity: [String: Bool] = source.purity
        if wanted.status == .completed, let taken = wanted.receptions { executor.state.returnEvents(unusedBy: taken) }
        // Orders are complete only if the code has reached the end of the journal.
        if unreached != nil { source.orders = [] }
        // A cancellation may arrive until the end is written.
        while true {
            var end: RunEnd = wanted
            if let cause = causeOfUndo(wanted) {
                end = cause
                if let exit = try await undo(&end) { return exit }
            }
            try await addDebtsOfChildren(to: &end)
            end.undoExtent = executor.state.undoExtent { purity[$0] == true } ?? end.undoExtent
            if causeOfUndo(wanted)?.status == .cancelled { end.unused = leftOut }
            end.unused += exchange(&end.unread, with: [])
            if end.status == .completed, end.next == nil { try await forwardLateEvents() }
            let marks = end.next == nil ? [] : executor.state.publications.marksOfOpenRequests
            if let status = try await executor.finish(end, source.orders, isPure: { purity[$0] == true }, marks: marks)
            {
                return .over(status)
            }
        }
    }

    /// An event that comes between the code's last timeout and the run's end belongs to the next run.
    private mutating func forwardLateEvents() async throws(RunError) {
        guard executor.state.request?.forwardsEvents == true else { return }
        let events: [Mailbox.Event] = executor.state.takeAwaitedEvents()
        if !events.isEmpty { try await forward(events) }
    }

    /// The limit that forbids another step. Code that asks no model uses nothing of the budgets above it.
    var exhaustion: String? {
        let above: RunBudget? = executor.state.turns.isEmpty ? nil : executor.journal.leftAbove
        return executor.state.account.exhaustion(below: executor.journal.below, above: above)
    }

    private func checkThatStepsMayBegin() throws(StepDriver.Halt) {
        if isCheck { throw .waits }
        if executor.state.undoing != nil { throw .undoing }
        if let reason = executor.state.calls.cancellation { throw .cancelled(reason) }
        if executor.journal.isFull { throw .stopped(RunJournal.fullReason) }
        if let exhaustion { throw .stopped(exhaustion) }
    }

    private mutating func executeOpenSteps() async throws(StepDriver.Halt) {
        if isCheck { throw .waits }
        defer { executor.journal.keeper = nil }
        var progress: CallExecutor<StepState>.Progress
        do throws(RunError) {
            progress = try await executor.execute(&source)
            while progress == .left(.waiting), try await awaitResumption() {
                progress = try await executor.execute(&source)
            }
        } catch { throw .failed(error) }
        switch progress {
        case .ended: break
        case .cancelled(let reason): throw .cancelled(reason)
        case .timeUp: throw .stopped(executor.timeLimitReason)
        case .left(let exit): throw exit == .waiting ? .waits : .interrupted
        }
    }
}
