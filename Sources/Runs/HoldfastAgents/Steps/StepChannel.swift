package import HoldfastRuntime
import Synchronization

/// Connects code that asks for steps from several tasks with the ``StepDriver`` of its run. Any thread may use it.
///
/// Recorded steps get their replies at once, and the others from the driver. The channel never reaches the journal.
package final class StepChannel: Sendable {
    package let environment: WorkflowEnvironment
    /// Wakes the driver.
    package let news: WakeUp
    let isIndependent: Bool
    /// Code with checkpoints does not ask for a step again, so the store must have each result before the code.
    let keepsCheckpoints: Bool
    private let send: @Sendable (CodeReply) -> Void
    private let sequencer: Mutex<StepSequencer>
    /// The models' turns and the callbacks' answers that the driver has not taken yet.
    private let turns: Mutex<[ReportedTurn]> = Mutex([])
    private let answers = Mutex<[CallbackAnswer]>([])
    /// The callers of ``checkBudget()`` that wait for the driver. Nil once the channel is closed.
    private let budgetChecks = Mutex<[OneShot<Bool>]?>([])

    /// - Parameter send: Is called under a lock, which keeps the replies in order. It must not block.
    init(
        _ sequencer: StepSequencer, _ environment: WorkflowEnvironment, keepsCheckpoints: Bool, news: WakeUp,
        send: @escaping @Sendable (CodeReply) -> Void
    ) {
        self.environment = environment
        self.keepsCheckpoints = keepsCheckpoints
        self.news = news
        self.send = send
        isIndependent = sequencer.isIndependent
        self.sequencer = Mutex(sequencer)
    }

    private var runtime: any Runtime { environment.runtime }

    package var end: RunEnd? { sequencer.withLock { $0.end } }

    package var hasEnded: Bool { sequencer.withLock { $0.hasEnded } }

    var deadline: Instant? {
        sequencer.withLock { $0.deadline }.map { runtime.now.advanced(by: $0.duration(since: runtime.wallTime)) }
    }

    package func post(_ message: CodeMessage) {
        change { $0.receive(message, now: runtime.wallTime) }
        passBudgetChecks()
        news.signal()
    }

    package func post(_ turn: ReportedTurn) {
        turns.withLock { $0.append(turn) }
        news.signal()
    }

    /// The answer is written together with the next step.
    package func post(_ answer: CallbackAnswer) { answers.withLock { $0.append(answer) } }

    /// See ``StepSequencer/isIdle``.
    package var isIdle: Bool { sequencer.withLock { $0.isIdle } }

    package func skip(positions: Int) { change { $0.skip(positions: positions) } }

    package func noteStuck(inquiry: Int) {
        change { $0.noteStuck(inquiry: inquiry) }
        news.signal()
    }

    package func finish(_ end: RunEnd) {
        change { $0.finish(end) }
        news.signal()
    }

    package func isPatched(_ name: String) -> Bool { change { $0.isPatched(name) } }

    /// The request of the step at this place, while that step is open.
    package func request(at place: CallPlace) -> Int64? { sequencer.withLock { $0.request(at: place) } }

    /// - Returns: the requests that will get no reply from here.
    package func close() -> [Int64] {
        for check in budgetChecks.withLock({ $0.take() }) ?? [] { check.resolve(true) }
        return change { $0.close() }
    }

    /// The requests of the open steps that the journal has.
    package var placedRequests: Set<Int64> { sequencer.withLock { $0.placedRequests } }

    /// Stops the run if the turns that the code has reported have used its budget. Code with checkpoints may ask its
    /// model again and again without a step.
    /// - Returns: whether the code may go on.
    package func checkBudget() async -> Bool {
        let check = OneShot<Bool>()
        guard budgetChecks.withLock({ $0?.append(check) }) != nil else { return true }
        passBudgetChecks()
        news.signal()
        return await check.value { check.resolve(true) }
    }

    /// Waits for something outside of the run, such as a lock or another run, unless the run is cancelled first.
    /// A replay must get to the end of the journal to learn the undos, so its waits go on.
    /// - Parameter isWaiting: False once `wait` has got what it has waited for, and only holds that.
    /// - Returns: nil if the cancellation has ended the wait.
    package func unlessCancelled<Value: Sendable>(
        isWaiting: @Sendable () -> Bool = { true },
        _ wait: @escaping @Sendable () async throws -> Value
    ) async throws -> Value? {
        let ended = WakeUp()
        let result = Mutex<Result<Value, any Error>?>(nil)
        let task = runtime.own {
            let outcome: Result<Value, any Error>
            do { outcome = .success(try await wait()) } catch { outcome = .failure(error) }
            result.withLock { $0 = outcome }
            ended.signal()
        }
        var isCancelled = false
        while result.withLock({ $0 == nil }), !isCancelled, !Task.isCancelled {
            await ended.wait(until: runtime.now.advanced(by: .milliseconds(100)), runtime)
            isCancelled = environment.stop.isRequested && isWaiting() && unreached == nil
        }
        await task.end()
        guard let outcome = result.withLock({ $0 }) else { preconditionFailure("the wait has ended") }
        if isCancelled, case .failure = outcome { return nil }
        return try outcome.get()
    }

    var hasBudgetChecks: Bool { budgetChecks.withLock { $0?.isEmpty == false } }

    func takeBudgetChecks() -> [OneShot<Bool>] {
        budgetChecks.withLock { checks in checks == nil ? [] : exchange(&checks, with: []) ?? [] }
    }

    /// The driver is busy while steps are open, and its check before the next step covers the turns too.
    private func passBudgetChecks() {
        if hasBudgetChecks, hasOpenSteps { for check in takeBudgetChecks() { check.resolve(true) } }
    }

    var timers: [String: WallTime] { sequencer.withLock { $0.timers } }
    var hasOpenSteps: Bool { sequencer.withLock { $0.hasOpenSteps } }
    var hasNewSteps: Bool { sequencer.withLock { $0.hasNewSteps } }
    var unreached: (number: Int, names: String)? { sequencer.withLock { $0.unreached } }

    var consumed: Int? { sequencer.withLock { $0.consumed } }
    var canRewind: Bool { sequencer.withLock { $0.canRewind } }

    func abandonOrder(after misfit: StepSequencer.Phase) -> Bool { change { $0.abandonOrder(after: misfit) } }

    func phase(at now: WallTime) -> StepSequencer.Phase { change { $0.phase(at: now) } }

    func take(_ state: StepState, mayAsk: Bool) -> StepSequencer.Requests {
        change { $0.take(state.calls, mayAsk: mayAsk) }
    }

    func hasWithdrawal(at place: CallPlace) -> Bool { sequencer.withLock { $0.hasWithdrawal(at: place) } }

    func unwind(from place: CallPlace) { change { $0.unwind(from: place) } }

    func unwindFromHeldStep() -> Bool { change { $0.unwindFromHeldStep() } }

    func takeTurns() -> [ReportedTurn] { turns.withLock { exchange(&$0, with: []) } }

    func takeAnswers() -> [CallbackAnswer] { answers.withLock { exchange(&$0, with: []) } }

    func lacksResults(of state: StepState) -> Bool { sequencer.withLock { $0.known } < state.history.entries.count }

    func deliver(_ state: StepState) -> CodeStatus {
        change { sequencer in
            sequencer.add(state)
            // Requests that have come since the last ones were taken must not be left behind.
            var status = CodeStatus()
            status.isIdle = sequencer.isIdle && !(isIndependent && sequencer.hasNews)
            status.isStopped = sequencer.hasMisfit
            status.due = sequencer.timers.values.min()
            return status
        }
    }

    private func change<Value>(_ body: (inout StepSequencer) -> Value) -> Value {
        sequencer.withLock { sequencer in
            let value: Value = body(&sequencer)
            for reply in exchange(&sequencer.replies, with: []) { send(reply) }
            return value
        }
    }
}
