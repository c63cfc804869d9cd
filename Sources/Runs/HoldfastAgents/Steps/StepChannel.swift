package import HoldfastRuntime
import Synchronization

/// Connects code that asks for steps from several tasks with the driver of its run. Any thread may use it.
///
/// Recorded steps get their replies at once. For the others, somebody must call ``StepDriver/advance(_:)`` after each
/// signal of ``news``, and at the ``deadline``.
package final class StepChannel: Sendable {
    package let news: WakeUp = WakeUp()
    let isIndependent: Bool
    /// Code with checkpoints does not ask for a step again, so the store must have each result before the code.
    let keepsCheckpoints: Bool
    private let runtime: any Runtime
    private let send: @Sendable (CodeReply) -> Void
    private let sequencer: Mutex<StepSequencer>
    private let turns: Mutex<[ReportedTurn]> = Mutex([])
    private let answers = Mutex<[CallbackAnswer]>([])

    /// - Parameter send: Is called under a lock, which keeps the replies in order. It must not block.
    init(
        _ state: StepState, of run: String, isIndependent: Bool, keepsCheckpoints: Bool, stallLimit: Duration,
        isInspected: Bool, runtime: any Runtime, send: @escaping @Sendable (CodeReply) -> Void
    ) {
        (self.isIndependent, self.keepsCheckpoints) = (isIndependent, keepsCheckpoints)
        (self.runtime, self.send) = (runtime, send)
        sequencer = Mutex(
            StepSequencer(
                state, of: run, isIndependent: isIndependent, keepsCheckpoints: keepsCheckpoints,
                stallLimit: stallLimit, isInspected: isInspected, now: runtime.wallTime))
    }

    package var end: RunEnd? { sequencer.withLock { $0.end } }

    package var deadline: Instant? { sequencer.withLock { $0.deadline }.map(runtime.instant) }

    package func post(_ message: CodeMessage) {
        change { $0.receive(message, now: runtime.wallTime) }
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

    func skip(positions: Int) { change { $0.skip(positions: positions) } }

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
    package func close() -> [Int64] { change { $0.removeAll() } }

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
            let isIdle: Bool = sequencer.isIdle && !(isIndependent && sequencer.hasNews)
            return CodeStatus(
                isIdle: isIdle, isStopped: sequencer.end?.isChanged == true, due: sequencer.timers.values.min())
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
