package import HoldfastRuntime

/// Decides what a worker does next for the calls of a position: events go in, and actions come out. It never waits,
/// sends, or reads a clock. `CallExecutor` performs one action at a time, and applies all news to the ``CallTable``.
///
/// The machine repeats a *pass*, until the position has ended or the run leaves the worker:
///
/// 1. It chooses the calls that may begin (`+Choosing`).
/// 2. It has them checked, recorded, marked and started (`+Starting`).
/// 3. It exchanges results and requests with the code, and waits for one thing to happen (`+Waiting`).
///
/// Each write throws if this worker has lost the run, and the machine then gets no further event. Since an effect
/// starts only after its own write, such a worker starts none, whatever its checks have found. The caller that began
/// the execution then frees all its locks.
package struct ExecutorStateMachine: Sendable {
    /// The action whose result comes next.
    enum State: Sendable {
        case idle
        /// Any action after which a new pass begins.
        case restarting
        case readingWakeCauses
        /// A call's question is asked before any call is chosen. The others are these.
        case asking(remaining: ArraySlice<Int>)
        case advancing(Int, Choice)
        case leavingOut(Choice)
        case releasing(Choice)
        // From here on, `retry` is the time at which the pass has found that a call must be looked at again.
        case preparing(lookUps: [Int], retry: Instant?)
        case controlling(retry: Instant?)
        case recording([AgentLoop.PlannedCall], retry: Instant?)
        case committing([AgentLoop.PlannedCall], retry: Instant?)
        case marking([AgentLoop.PlannedCall], retry: Instant?)
        case starting(retry: Instant?)
        /// `open` calls were open before the exchange.
        case exchanging(open: Int, retry: Instant?)
        case dropping(retry: Instant?)
        case unwinding(retry: Instant?)
        case waiting(until: Instant?, retry: Instant?)
        case settling(Int)
        case checkingBacklog
        case polling
        case endingTasks
        case preparingWait
        case suspending
        /// The last events are written, before another worker gets the run.
        case handingOver
    }

    /// Where an open call stands in this worker. A call that only waits has none.
    enum Activity: Sendable {
        /// It has been chosen, and holds these locks. It begins unless it needs a check first.
        case prepared((any CallLocking)?)
        case checking, attempting, lookingUp
    }

    struct ActiveCall: Sendable {
        var activity: Activity
        /// Later calls with one of these names wait for this one.
        let names: CallNames?

        var isRunning: Bool { if case .prepared = activity { false } else { true } }
    }

    /// Whether other processes can execute the run too. A caller's own run may have no other.
    let isOnWorker: Bool
    var state = State.idle
    var active: [Int: ActiveCall] = [:]
    var agenda = Agenda()
    /// As of the last exchange.
    var code = CodeStatus()
    /// Whether other runs were waiting for a worker while this one paused between attempts.
    var isSlotWanted = false
    /// Whether the code has unwound while attempts ran, so that only another execution can go on.
    package internal(set) var hasCodeLeft = false
    package var schedule: CallSchedule
    package var polled = PolledCalls()

    package init(_ calls: CallTable, isOnWorker: Bool, now: Instant) {
        self.isOnWorker = isOnWorker
        schedule = CallSchedule(calls, now: now)
    }

    package func isRunning(_ index: Int) -> Bool { active[index]?.isRunning == true }

    package mutating func receive(_ event: Event, _ calls: CallTable, _ facts: Facts) -> Action {
        let isDone = if case .done = event { true } else { false }
        switch (exchange(&state, with: .idle), event) {
        case (_, .began):
            active = [:]
            code = CodeStatus()
            isSlotWanted = false
            return review(calls, facts)
        case (.restarting, _): return beginPass(calls, facts)

        case (.readingWakeCauses, .foundEndedChildren(let children, let wakes)):
            pollOnly(children, upTo: wakes, calls)
            return beginChoice(calls, facts)
        case (.readingWakeCauses, .declined): return beginChoice(calls, facts)
        case (.asking(let remaining), .advanced): return askPermissions(remaining, calls, facts)
        case (.advancing(let index, let choice), .advanced(let action, let names)):
            return choose(index, after: action, names: names, choice, calls, facts)
        case (.leavingOut(let choice), .done): return continueChoice(choice, calls, facts)
        case (.releasing(let choice), .done): return prepare(choice, calls, facts)

        case (.preparing(let lookUps, let retry), .prepared(let attempts, let checking)):
            for index in lookUps { active[index]?.activity = .lookingUp }
            for index in checking { beginCheck(index, calls) }
            return control(attempts, retry: retry, calls, facts)
        case (.controlling(let retry), .permitted(let attempts)): return announce(attempts, retry: retry, calls, facts)
        case (.controlling, .held(let index)):
            // Its reads are checked again when it goes on.
            active[index] = nil
            return beginPass(calls, facts)
        case (.committing(let attempts, let retry), .done): return mark(attempts, retry: retry, calls, facts)
        case (.recording(let attempts, let retry), .done), (.marking(let attempts, let retry), .done):
            return start(attempts, retry: retry)
        case (.controlling, .declined), (.committing, .declined), (.marking, .declined): return beginPass(calls, facts)

        case (.starting(let retry), .done): return exchangeWithCode(retry: retry, calls)
        case (.exchanging(let open, let retry), .exchanged(let status)):
            code = status
            return react(hasChanged: status.firstChange != nil || calls.open != open, retry: retry, calls, facts)
        case (.dropping(let retry), .done): return unwindBlockedCode(retry: retry, calls, facts)
        case (.unwinding(let retry), .done), (.unwinding(let retry), .declined):
            hasCodeLeft = isDone
            return wait(retry: retry, calls, facts)
        case (.waiting, .taskEnded(let index, let isConclusive)):
            return settle(index, isConclusive: isConclusive, calls, facts)
        case (.waiting(let end, let retry), .done): return wake(from: end, retry: retry, calls, facts)
        case (.settling(let index), .passedCheck(let locks)):
            active[index]?.activity = .prepared(locks)
            return pollIfDue(calls, facts)
        case (.settling(let index), .done):
            active[index] = nil
            return pollIfDue(calls, facts)
        case (.checkingBacklog, .done), (.checkingBacklog, .declined):
            isSlotWanted = isDone
            return pollIfDue(calls, facts)
        case (.polling, .done), (.polling, .declined):
            if isDone { pollJobs(calls) }
            return beginPass(calls, facts)

        case (.endingTasks, .done):
            if calls.open == 0 || mustStop(calls, facts) { return review(calls, facts) }
            // A kept execution would return by its lane, ahead of the runs that wait.
            return enter(.preparingWait, .prepareWait(keepsExecution: !yieldsSlot(calls, facts)))
        case (.preparingWait, .done):
            if calls.open == 0 || mustStop(calls, facts) { return review(calls, facts) }
            let waits = calls.waits
            let due = [waits.due, code.due].compactMap(\.self).min()
            return enter(
                .suspending, .suspend(reason: waits.reason, until: due, wakes: polled.wakes, parking(calls, facts)))
        case (.suspending, .done): return .leave(.left(.waiting))
        case (.suspending, .declined): return review(calls, facts)
        case (.handingOver, .done):
            // The write may have brought a cancellation, and this worker can still end the run.
            return hasCodeLeft || calls.cancellation == nil ? .leave(.left(.interrupted)) : review(calls, facts)
        default: preconditionFailure("\(event) is no result of the last action")
        }
    }

    mutating func enter(_ next: State, _ action: Action) -> Action {
        state = next
        return action
    }

    var runningCount: Int { active.values.count(where: \.isRunning) }

    /// Whether no attempt may begin.
    func mustStop(_ calls: CallTable, _ facts: Facts) -> Bool {
        calls.cancellation != nil || calls.fatal != nil || code.isStopped || hasCodeLeft || facts.isStopping
            || facts.isCutOff || facts.now >= facts.deadline
    }

    /// Decides whether the run goes on here, while no task runs.
    private mutating func review(_ calls: CallTable, _ facts: Facts) -> Action {
        assert(active.isEmpty, "a call that is left holds no locks")
        if hasCodeLeft { return enter(.handingOver, .commit) }
        if calls.open == 0 { return .leave(.ended) }
        if let reason = calls.cancellation { return .leave(.cancelled(reason)) }
        if calls.fatal != nil || code.isStopped { return .leave(.ended) }
        if facts.now >= facts.deadline { return .leave(.timeUp) }
        if facts.isStopping || facts.isCutOff { return enter(.handingOver, .commit) }
        agenda = Agenda()
        return beginPass(calls, facts)
    }
}
