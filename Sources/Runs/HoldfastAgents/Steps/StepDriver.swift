package import HoldfastRuntime
import HoldfastValues

/// Owns one execution of a workflow: it passes the steps that the code asks for to the executor, and ends the run.
///
/// Only one task has the driver, so it needs no lock. That task enters at ``drive``, and lends the driver to the
/// ``RunProgram``, which calls ``advance()`` and ``wait(for:)`` in turn. The code itself talks to a ``StepChannel``.
package struct StepDriver {
    /// Why the code of the workflow must return.
    package enum Halt: Error, Sendable {
        /// The run waits without a worker.
        case waits
        /// The worker stops, or has lost the run.
        case interrupted
        case cancelled(String)
        /// The run has begun to undo its steps.
        case undoing
        /// The code asks for other steps than those that the run has recorded.
        case changed(RunError)
        /// The run has reached a limit.
        case stopped(String)
        case failed(RunError)
    }

    /// The result of a step is written alone if the next step does not take it along within this time.
    private static let writeDelay = Duration.milliseconds(20)

    /// Code that has asked for a new step has so long to ask for the next recorded one too, in another branch.
    private static let stallLimit: Duration = .seconds(10)
    private static let stallLimitOfCheck: Duration = .seconds(2)

    /// Whether the code is only compared with the journal. Then nothing is executed or written.
    let isCheck: Bool
    let runs: AgentRuns
    var executor: CallExecutor<StepState>
    var source = StepSource()
    var cleanup = Cleanup()
    /// In words: the steps that the code would have made after its cancellation, and could not.
    var leftOut: [String] = []
    /// Set if this is why the code does not fit.
    var promptChange: PromptChange?
    /// Passes events on to the next run of the thread.
    var forward: @Sendable ([Mailbox.Event]) async throws(RunError) -> Void = { _ in }
    /// Once this is set, no step is made but those that clean up.
    private(set) var halt: Halt?

    init(_ executor: CallExecutor<StepState>, runs: AgentRuns, kept: KeptExecution? = nil, isCheck: Bool = false) {
        self.executor = executor
        self.runs = runs
        self.isCheck = isCheck
        source.kept = kept
    }

    package var run: String { executor.run }
    package var runtime: any Runtime { executor.runtime }

    /// See ``RunJournal/token``.
    package var token: Int64 { executor.journal.token ?? 0 }

    /// See ``CallbackAnswers``. Nil if the run has no step yet.
    package var answers: [String: JSONValue]? {
        executor.state.calls.steps.isEmpty ? nil : executor.state.history.answers.values
    }

    /// The workflow's steps by their positions, without those that clean up or undo.
    package var positions: ArraySlice<[CallTable.Call]> { executor.state.forward }

    /// Whether the code has given a step an undo.

    /// Executes the code of the workflow until the run is over or waits.
    /// - Parameter mayRefuse: Whether code that does not fit leaves the run open. Otherwise the run fails.
    mutating func drive(
        _ program: RunProgram, as kind: RunKind, mistake: String?, mayRefuse: Bool, trace: TraceCarrier?
    ) async throws(RunError) -> RunExit {
        defer { program.left() }
        guard var request = executor.state.request else { return .interrupted }
        request.kind = kind
        request.context = executor.host.context
        request.trace = trace
        try await executor.begin(mayJoinNextWrite: kind.form == .replayed)
        if let mistake { return try await finish(RunEnd(changed: mistake), of: program, mayRefuse: false) }
        var end = await program.body(&self, request)
        end.next?.kind = program.kind
        return try await finish(judged(end), of: program, mayRefuse: mayRefuse)
    }

    /// Executes the code against the journal alone.
    /// - Returns: how the run would end; nil if it would go on.
    mutating func check(_ program: RunProgram, _ request: RunRequest) async -> RunEnd? {
        defer { program.left() }
        let end = await program.body(&self, request)
        switch halt {
        case .changed, nil: return judged(end)
        default: return nil
        }
    }

    /// Opens the way by which the code asks for its steps.
    /// - Parameters:
    ///   - isIndependent: Whether the code takes each result by itself, in the order of the replies.
    ///   - isInspected: Whether the client answers ``CodeReply/stalled(inquiry:for:)``.
    package mutating func openChannel(
        isIndependent: Bool, keepsCheckpoints: Bool, isInspected: Bool = false,
        send: @escaping @Sendable (CodeReply) -> Void
    ) -> StepChannel {
        let sequencer = StepSequencer(
            executor.state, of: executor.run, isIndependent: isIndependent, keepsCheckpoints: keepsCheckpoints,
            stallLimit: isCheck ? Self.stallLimitOfCheck : Self.stallLimit, isInspected: isInspected,
            now: executor.runtime.wallTime)
        let channel = StepChannel(
            sequencer, WorkflowEnvironment(executor, runs: runs, kept: source.kept, isCheck: isCheck),
            keepsCheckpoints: keepsCheckpoints, news: executor.news, send: send)
        source.channel = channel
        return channel
    }

    /// Executes the steps that the code has asked for through its channel, until none is open.
    package mutating func advance() async throws(Halt) {
        if let halt { throw halt }
        guard let channel = source.channel else { preconditionFailure("the code has opened its channel") }
        do { while try await executeNextSteps(of: channel) {} } catch {
            stop(for: error)
            throw error
        }
    }

    /// Waits for the code, and does what cannot wait for its next step. It may return early.
    /// - Parameter signal: Ends the wait, in place of the channel's news and deadline.
    package mutating func wait(for signal: WakeUp? = nil) async {
        if source.channel?.hasBudgetChecks == true, !checkBudget() { return }
        let isWriting = executor.journal.hasPending && halt == nil && !isCheck
        let writeTime = isWriting ? executor.writeTime.advanced(by: Self.writeDelay) : nil
        if let writeTime, writeTime <= executor.runtime.now {
            do { try await executor.commit() } catch { stop(for: .failed(error)) }
            return
        }
        let end = [writeTime, signal == nil ? source.channel?.deadline : nil].compactMap(\.self).min()
        await executor.timer.wait(for: signal ?? executor.news, until: end)
    }

    /// Gives the code of a cancelled run the results of the steps that have ended, as a later execution would get them.
    /// - Returns: the requests of the steps that have begun or asked, and have not ended.
    package func unwind() -> Set<Int64> {
        guard let channel = source.channel else { return [] }
        if case .cancelled = halt, !channel.keepsCheckpoints { _ = channel.deliver(executor.state) }
        let step = positions.count
        let begun = (positions.last ?? []).enumerated().compactMap { index, call in
            call.stage == .ready && call.attempts.count == 0 ? nil : CallPlace(step: step, index: index)
        }
        return Set(begun.compactMap(channel.request))
    }

    /// Code that handles a halt takes a path that the next execution does not replay, so its output is dropped.
    mutating func stop(for halt: Halt) {
        self.halt = halt
        executor.codeOutput.close()
    }

    /// The first recorded step that the workflow has not asked for.
    var unreached: (number: Int, names: String)? {
        if let channel = source.channel { return channel.unreached }
        return positions.first.map { (1, $0.map(\.wanted.tool).joined(separator: ", ")) }
    }

    /// - Returns: whether there may be more to do at once.
    private mutating func executeNextSteps(of channel: StepChannel) async throws(Halt) -> Bool {
        let phase = channel.phase(at: executor.runtime.wallTime)
        // This comes second, because the code runs on another thread, and may have asked for a step only just now.
        source.takeRequests(&executor, mayAsk: false)
        switch phase {
        case .replaying, .stopped: return false
        case .stalled(let step, let recorded, let length):
            try await reportStall(before: "its recorded step \(step) (\(recorded))", length)
            return false
        case .changed(let step, let recorded, let wanted):
            if isEnding, !isCheck, !knowsUndos, channel.abandonOrder(after: phase) { return true }
            throw .changed(.changed(run: executor.run, step: step, recorded: recorded, wanted: wanted))
        case .reworded(let change):
            if isEnding, !isCheck, !knowsUndos, channel.abandonOrder(after: phase) { return true }
            promptChange = change
            throw .changed(.wrongState(change.reason))
        case .live(let hasNewSteps, let isWaiting):
            if isCheck || executor.state.undoing != nil {
                if isWaiting, let refusal { throw refusal }
                return false
            }
            if hasNewSteps, channel.isIndependent || executor.state.calls.open == 0 {
                if let refusal { throw refusal }
                source.takeRequests(&executor, mayAsk: true)
            }
            if executor.state.calls.open > 0 { try await executeOpenSteps() }
            let status: CodeStatus
            do { status = try await source.exchange(with: &executor) } catch { throw .failed(error) }
            if let reason = executor.state.calls.cancellation, isWaiting { throw .cancelled(reason) }
            return !status.isStopped && (executor.state.calls.open > 0 || channel.hasNewSteps)
        }
    }

    /// Why no new position may begin.
    private var refusal: Halt? {
        if isCheck { return .waits }
        if executor.state.undoing != nil { return .undoing }
        if let reason = executor.state.calls.cancellation { return .cancelled(reason) }
        if executor.journal.isFull { return .stopped(RunJournal.fullReason) }
        return exhaustion.map(Halt.stopped)
    }

    /// The limit that forbids another step. Code that asks no model uses nothing of the budgets above it.
    private var exhaustion: String? {
        let above = executor.state.turns.isEmpty ? nil : executor.journal.leftAbove
        return executor.state.account.exhaustion(below: executor.journal.below, above: above)
    }

    /// Answers ``StepChannel/checkBudget()``.
    /// - Returns: whether the code may go on.
    private mutating func checkBudget() -> Bool {
        guard halt == nil, let channel = source.channel else { return true }
        let checks = channel.takeBudgetChecks()
        source.takeTurns(&executor)
        if let reason = exhaustion, !channel.hasOpenSteps { stop(for: .stopped(reason)) }
        for check in checks { check.resolve(halt == nil) }
        return halt == nil
    }

    private mutating func executeOpenSteps() async throws(Halt) {
        defer { executor.journal.keeper = nil }
        var outcome: ExecutorStateMachine.Outcome
        do throws(RunError) {
            repeat {
                outcome = try await executor.execute(&source)
                if outcome != .left(.waiting) { break }
            } while try await awaitResumption()
        } catch { throw .failed(error) }
        switch outcome {
        case .ended: break
        case .cancelled(let reason): throw .cancelled(reason)
        case .timeUp: throw .stopped(executor.timeLimitReason)
        case .left(let exit): throw exit == .waiting ? .waits : .interrupted
        }
    }
}
