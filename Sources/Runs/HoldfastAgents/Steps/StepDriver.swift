package import HoldfastRuntime
import HoldfastValues
import Synchronization

/// Passes the steps that a workflow's code asks for to the run's journal and to their tools.
package actor StepDriver {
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

    package nonisolated let run: String
    package nonisolated let runs: AgentRuns
    package nonisolated let runtime: any Runtime
    package nonisolated let mask: SecretMask
    package nonisolated let stream: StreamWriter
    package nonisolated let stop: RunStop
    /// See ``RunRequest/due``.
    package nonisolated let due: WallTime?
    /// See ``StepState/unfitRequests``.
    package nonisolated let unfitRequests: Set<String>
    /// See ``StepRunner/isCheck``.
    package nonisolated let isCheck: Bool
    private nonisolated let codeOutput: StreamPart
    private nonisolated let leaseEnd: @Sendable () -> Instant
    /// Set if workers have died while they executed the run.
    private nonisolated let suspect: (job: String, worker: String, store: RunStore)?
    /// Nil while steps are executed, or results written.
    private var runner: StepRunner?
    /// Code that handles a halt takes a path that the next execution does not replay, so its output is dropped.
    private var halt: Halt? { didSet { codeOutput.close() } }
    /// Counts the positions that have ended.
    private var ended = 0
    private var isPerforming = false
    private var isWriting = false
    private var afterWriting: CheckedContinuation<Void, Never>?
    private let results = AsyncStream.makeStream(of: Int.self, bufferingPolicy: .bufferingNewest(1))

    init(_ runner: StepRunner) {
        self.runner = runner
        runs = runner.runs
        run = runner.executor.run
        isCheck = runner.isCheck
        unfitRequests = runner.executor.state.unfitRequests
        (runtime, due) = (runner.executor.runtime, runner.executor.state.request?.due)
        (mask, stop) = (runner.executor.mask, runner.executor.host.stop)
        (stream, codeOutput) = (runner.executor.stream, runner.executor.codeOutput)
        let (kept, first): (KeptExecution?, RunJournal.Activation) = (
            runner.source.kept, runner.executor.journal.activation
        )
        leaseEnd = { kept?.leaseEnd ?? first.leaseEnd() }
        suspect = first.hasCrashed ? (first.job, runner.executor.host.name, runner.executor.store) : nil
    }

    /// Call this when the code waits for another run or a job. That one may need the worker's only place for a suspect.
    package nonisolated func vacateSuspectPlace() async {
        if let suspect { await suspect.store.vacateSuspectPlace(of: suspect.job, at: suspect.worker) }
    }

    /// Waits for something outside of the run, such as a lock or another run, unless the run is cancelled first.
    /// A replay must get to the end of the journal to learn the undos, so its waits go on.
    /// - Parameter isWaiting: False once `wait` has got what it has waited for, and only holds that.
    /// - Returns: nil if the cancellation has ended the wait.
    package nonisolated func unlessCancelled<Value: Sendable>(
        _ channel: StepChannel, isWaiting: @Sendable () -> Bool = { true },
        _ wait: @escaping @Sendable () async throws -> Value
    ) async throws -> Value? {
        let news = WakeUp()
        let result = Mutex<Result<Value, any Error>?>(nil)
        let task = runtime.own {
            let outcome: Result<Value, any Error>
            do { outcome = .success(try await wait()) } catch { outcome = .failure(error) }
            result.withLock { $0 = outcome }
            news.signal()
        }
        var isCancelled = false
        while result.withLock({ $0 == nil }), !isCancelled, !Task.isCancelled {
            await news.wait(until: runtime.now.advanced(by: .milliseconds(100)), runtime)
            isCancelled = stop.isRequested && isWaiting() && channel.unreached == nil
        }
        await task.end()
        guard let outcome = result.withLock({ $0 }) else { preconditionFailure("the wait has ended") }
        if isCancelled, case .failure = outcome { return nil }
        return try outcome.get()
    }

    /// The output of the step that the caller runs in, or else that of the code.
    package nonisolated var output: StreamPart {
        if let step = StreamPart.ofStep, step.writer === stream { step } else { codeOutput }
    }

    /// Whether the caller runs in a step of this run.
    package nonisolated var isInStep: Bool { StreamPart.ofStep?.writer === stream }

    /// Whether this worker still has the lease of the run.
    package nonisolated var hasLease: Bool { runtime.now < leaseEnd() }

    /// See ``RunJournal/token``. The code must read it before its first step.
    package var token: Int64 { runner?.executor.journal.token ?? 0 }

    /// See ``CallbackAnswers``. Nil if the run has no step yet. The code must read this before its first step.
    package var answers: [String: JSONValue]? {
        runner.flatMap { $0.executor.state.calls.steps.isEmpty ? nil : $0.executor.state.history.answers.values }
    }

    /// Whether the code has given a step an undo. Read it after the code has ended.
    package var hasUndos: Bool { runner?.source.undos.isEmpty == false }

    /// Opens the way by which the code asks for its steps.
    /// - Parameters:
    ///   - isIndependent: Whether the code takes each result by itself, in the order of the replies.
    ///   - isInspected: Whether the client answers ``CodeReply/stalled(inquiry:for:)``.
    package func channel(
        isIndependent: Bool, keepsCheckpoints: Bool, isInspected: Bool = false,
        send: @escaping @Sendable (CodeReply) -> Void
    ) -> StepChannel {
        guard let runner else { preconditionFailure("the code has not asked for a step yet") }
        let channel = StepChannel(
            runner.executor.state, of: run, isIndependent: isIndependent, keepsCheckpoints: keepsCheckpoints,
            stallLimit: runner.isCheck ? Self.stallLimitOfCheck : Self.stallLimit, isInspected: isInspected,
            runtime: runtime, send: send)
        stop.notify(channel.news)
        return channel
    }

    /// Executes the steps that the code has asked for through its channel, until none is open.
    package func advance(_ channel: StepChannel) async throws(Halt) {
        _ = try await withRunner { runner throws(Halt) in try await runner.advance(channel) }
    }

    /// Stops the run if the turns that the code has reported have used its budget. Code with checkpoints may ask its
    /// model again and again without a step.
    /// - Returns: whether the code may go on.
    package func checkBudget(_ channel: StepChannel) async throws -> Bool {
        while runner == nil {
            // The check before the next step covers this turn too.
            if channel.hasOpenSteps { return true }
            try await runtime.sleep(for: .milliseconds(1))
        }
        guard halt == nil, var runner = self.runner.take() else { return true }
        defer { self.runner = runner }
        runner.source.channel = channel
        runner.source.takeTurns(&runner.executor)
        guard let reason = runner.exhaustion, !channel.hasOpenSteps else { return true }
        halt = .stopped(reason)
        channel.news.signal()
        return false
    }

    /// Gives the code of a cancelled run the results of the steps that have ended, as a later execution would get them.
    /// - Returns: the requests of the steps that have begun or asked, and have not ended.
    package func unwind(_ channel: StepChannel) -> Set<Int64> {
        guard let state = runner?.executor.state else { return [] }
        if case .cancelled = halt, !channel.keepsCheckpoints { _ = channel.deliver(state) }
        let begun: [CallPlace] = (state.forward.last ?? []).enumerated().compactMap { index, call in
            call.stage == .ready && call.attempt == 0 ? nil : CallPlace(step: state.forward.count, index: index)
        }
        return Set(begun.compactMap(channel.request))
    }

    /// See ``StepRunner/cleanUp(_:)``.
    package func cleanUp(_ order: StepOrder) async -> StepResult? {
        switch halt {
        case .cancelled, .undoing, nil: break
        default: return nil
        }
        let earlier: Halt? = halt.take()
        let result: StepResult?? = try? await withRunner { runner throws(Halt) in try await runner.cleanUp(order) }
        halt = halt ?? earlier ?? (runner?.executor.state.undoing == nil ? nil : .undoing)
        return result ?? nil
    }

    /// - Returns: nil while another caller has the runner.
    private func withRunner<Value>(
        _ body: (inout StepRunner) async throws(Halt) -> Value
    ) async throws(Halt) -> Value? {
        if let halt { throw halt }
        if isPerforming { return nil }
        isPerforming = true
        defer { isPerforming = false }
        if isWriting { await withCheckedContinuation { afterWriting = $0 } }
        guard var runner = self.runner.take() else {
            preconditionFailure("only performing and writing take the runner")
        }
        defer { self.runner = runner }
        do throws(Halt) {
            let value: Value = try await body(&runner)
            ended += 1
            if runner.executor.journal.hasPending, !runner.isCheck { results.continuation.yield(ended) }
            return value
        } catch {
            halt = error
            throw error
        }
    }

    /// Skips the positions that other executions have completed. The code must not have asked for a step yet.
    /// - Returns: their steps, and the names of the steps at the next position if they have begun.
    package func skipEnded(in channel: StepChannel) -> (ended: [[CallTable.Call]], begun: [String]) {
        guard let steps = runner?.executor.state.forward else { preconditionFailure("no step has been asked for") }
        let ended: ArraySlice<[CallTable.Call]> = steps.prefix { $0.allSatisfy { $0.outcome != nil } }
        channel.skip(positions: ended.count)
        return (Array(ended), steps.dropFirst(ended.count).first?.map(\.wanted.tool) ?? [])
    }

    /// Executes the code of the workflow until the run is over or waits.
    /// - Parameter mayRefuse: Whether code that does not fit leaves the run open. Otherwise the run fails.
    func drive(
        _ program: RunProgram, as kind: RunKind, mistake: String?, mayRefuse: Bool, trace: TraceCarrier?
    ) async throws(RunError) -> RunExit {
        defer { program.left() }
        guard var runner, var request = runner.executor.state.request else { return .interrupted }
        self.runner = nil
        request.kind = kind
        (request.context, request.trace) = (runner.executor.host.context, trace)
        try await runner.executor.begin()
        self.runner = runner
        var end: RunEnd = if let mistake { RunEnd(changed: mistake) } else { await execute(program, request) }
        end.next?.kind = program.kind
        guard let runner = self.runner else { preconditionFailure("the code has ended, and with it all steps") }
        if mistake != nil { return try await finish(runner, end, of: program, mayRefuse: false) }
        return try await finish(runner, judged(end, runner), of: program, mayRefuse: mayRefuse)
    }

    /// Executes the code against the journal alone.
    /// - Returns: how the run would end; nil if it would go on.
    func check(_ program: RunProgram, _ request: RunRequest) async -> RunEnd? {
        defer { program.left() }
        let end: RunEnd = await execute(program, request)
        guard let runner else { preconditionFailure("the code has ended, and with it all steps") }
        switch halt {
        case .changed, nil: return judged(end, runner)
        default: return nil
        }
    }

    /// An end before the last recorded step is the fault of new code, and must undo nothing.
    private func judged(_ end: RunEnd, _ runner: StepRunner) -> RunEnd {
        if case .changed(let error) = halt { return RunEnd(changed: "\(error)") }
        guard halt == nil, !end.isChanged, let step = runner.unreached else { return end }
        if end.status == .completed {
            return RunEnd(
                changed: "\(RunError.changed(run: run, step: step.number, recorded: step.names, wanted: nil))")
        }
        return RunEnd(
            changed:
                "\(end.reason)\nThe code failed before its recorded step \(step.number) (\(step.names)), so nothing "
                + "was undone. Repair the code, then resume the run with 'holdfast agent resume --detach "
                + "\(run.shellWord)'")
    }

    /// Lets an interrupted run wait until somebody resumes it.
    func pause() async throws(RunError) -> Bool {
        guard var runner else { return false }
        return try await runner.executor.pause()
    }

    private func execute(_ program: RunProgram, _ request: RunRequest) async -> RunEnd {
        await withTaskGroup(of: RunEnd?.self) { group in
            group.addTask { await program.body(self, request) }
            group.addTask {
                await self.writeResults()
                return nil
            }
            var end: RunEnd?
            while let next = await group.next() {
                end = next ?? end
                results.continuation.finish()
                group.cancelAll()
            }
            guard let end else { preconditionFailure("the code of a workflow always ends") }
            return end
        }
    }

    private func finish(
        _ runner: StepRunner, _ end: RunEnd, of program: RunProgram, mayRefuse: Bool
    ) async throws(RunError) -> RunExit {
        var runner = runner
        var end = end
        defer { self.runner = runner }
        runner.leftOut += exchange(&end.unused, with: []).map { mask.masked($0) }
        switch halt {
        case .waits: return .waiting
        case .interrupted where runner.executor.isLeaving: return .interrupted
        case .interrupted:
            // The worker goes on: the code itself has cancelled the step.
            if end.status == .completed { end = RunEnd(.failed, reason: "the code of the workflow cancelled a step") }
        case .failed(let error): throw error
        case .cancelled(let reason): end = RunEnd(cancelledBecause: reason)
        case .stopped(let reason): end = RunEnd(.stopped, reason: reason)
        case .undoing, .changed: break
        case nil:
            // A worker that stops cancels the code, which may then fail for this reason alone.
            if Task.isCancelled, end.status != .completed {
                try await runner.executor.commit()
                return .interrupted
            }
        }
        // The cancellation may have ended a wait of the code outside of a step.
        if halt == nil, stop.isRequested { runner.executor.apply(try await runner.executor.journal.poll()) }
        end = end.masked(by: mask)
        if try await runner.escalateConflict(after: end) { return .interrupted }
        if end.isDecided, !runner.isEnding, runner.executor.state.wasParkedByEarlierRelease(for: end.origin) {
            end.park(because: "An earlier release has parked the run for that")
        }
        if runner.causeOfUndo(end) != nil { await runner.findUndos(with: program.findUndo) }
        if !end.isChanged {
            runner.prepareResumptionByParent(after: &end)
        } else if runner.prepareRecovery(after: &end, staysOpen: mayRefuse) {
            try await runner.executor.commit()
            return .interrupted
        }
        if mayRefuse, end.isChanged, let exit = try await runner.refuse(after: end) { return exit }
        return try await runner.finish(end)
    }

    /// Writes results that no other write takes along.
    private func writeResults() async {
        for await number in results.stream {
            do { try await runtime.sleep(for: Self.writeDelay) } catch { return }
            guard number == ended, !isPerforming, halt == nil, var runner else { continue }
            isWriting = true
            self.runner = nil
            do throws(RunError) { try await runner.executor.commit() } catch { halt = .failed(error) }
            self.runner = runner
            isWriting = false
            afterWriting?.resume()
            afterWriting = nil
        }
    }
}

extension RunEnd {
    /// The code's result or exception may repeat a secret that it has got outside of a step.
    fileprivate func masked(by mask: SecretMask) -> RunEnd {
        var end: RunEnd = self
        (end.reason, end.text) = (mask.masked(reason), text.map { mask.masked($0) })
        if let next { end.next?.input = mask.masked(next.input) }
        return end
    }
}
