import HoldfastRuntime

/// The first part of a pass: it advances the calls that are not running, and chooses those that the ``CallSchedule``
/// lets begin.
extension ExecutorStateMachine {
    /// Says what needs a look although no attempt can begin. Looking at all calls after each result would make a wide
    /// position cost the square of its size.
    struct Agenda: Sendable {
        /// All calls from this index on, so that a person gets all questions at once.
        var first = 0
        /// The next time at which a question expires or a wait ends.
        var alarm: WallTime?
        /// When the store is next asked for news.
        var poll: Instant?
        /// Whether the store has been asked for the cancellation that it has announced.
        var hasReadCancellation = false
    }

    struct Choice: Sendable {
        /// The open calls that the pass has not reached.
        var remaining: ArraySlice<Int> = []
        var candidates: [Candidate] = []
        var lookUps: [Int] = []
        /// The next time at which a call or a look-up is repeated.
        private(set) var retry: Instant?

        mutating func retry(at time: Instant?) { if let time { retry = min(retry ?? time, time) } }
    }

    mutating func beginPass(_ calls: CallTable, _ facts: Facts) -> Action {
        if !calls.voidReservations.isEmpty { return enter(.restarting, .returnReservations) }
        // After a wake, all calls are polled again, unless the store knows which children have ended.
        if polled.wakes < facts.wakes, polled.count > 1, calls.open > 1, !mustStop(calls, facts) {
            return enter(.readingWakeCauses, .readWakeCauses((polled.wakes + 1)...facts.wakes))
        }
        return beginChoice(calls, facts)
    }

    mutating func pollOnly(_ children: Set<String>, upTo wakes: Int, _ calls: CallTable) {
        let due = calls.openIndexes.filter { index in
            if case .deferred(.run(let child)) = calls[index].stage { children.contains(child) } else { false }
        }
        polled.advance(to: wakes, resetting: due.map(calls.place))
        agenda.first = 0
    }

    mutating func beginChoice(_ calls: CallTable, _ facts: Facts) -> Action {
        if mustStop(calls, facts) { return release(besides: Choice(), calls, facts) }
        if polled.wakes != facts.wakes { agenda.first = 0 }
        if let alarm = agenda.alarm, alarm <= facts.wallTime {
            agenda.first = 0
            agenda.alarm = nil
        }
        polled.begin(wakes: facts.wakes)
        return askPermissions(facts.hasAnswers ? calls.openIndexes[...] : [], calls, facts)
    }

    /// The questions about the calls of a model's answer come first, because its other calls depend on them.
    mutating func askPermissions(_ indexes: ArraySlice<Int>, _ calls: CallTable, _ facts: Facts) -> Action {
        var remaining = indexes
        while let index = remaining.popFirst() {
            if isRunning(index) { continue }
            switch calls[index].stage {
            case .ready where facts.orders[index].tool.approval.isNeeded(for: facts.orders[index].arguments), .decided:
                return enter(.asking(remaining: remaining), .advance(index))
            default: break
            }
        }
        schedule.beginPass(calls, facts.orders, free: max(1, facts.width) - runningCount, hasAnswers: facts.hasAnswers)
        return continueChoice(Choice(remaining: calls.openIndexes[...]), calls, facts)
    }

    mutating func continueChoice(_ choice: consuming Choice, _ calls: CallTable, _ facts: Facts) -> Action {
        while !schedule.isFull || agenda.first != .max, let index = choice.remaining.popFirst() {
            if schedule.isFull, index < agenda.first {
                // The new calls are at the end, behind thousands that only wait for room.
                let new = choice.remaining.reversed().prefix { [first = agenda.first] in $0 >= first }
                choice.remaining = choice.remaining.suffix(new.count)
                continue
            }
            if calls[index].outcome != nil { continue }
            guard let call = active[index], call.isRunning else {
                return enter(.advancing(index, choice), .advance(index))
            }
            _ = stage(of: index, .notReady, names: call.names, calls, facts)
        }
        agenda.first = .max
        choice.retry(at: schedule.nextPass(calls, now: facts.now))
        return release(besides: mustStop(calls, facts) ? Choice() : choice, calls, facts)
    }

    mutating func choose(
        _ index: Int, after action: CallTable.Action, names: CallNames?, _ choice: consuming Choice, _ calls: CallTable,
        _ facts: Facts
    ) -> Action {
        let locks: (any CallLocking)? = if case .prepared(let held) = active[index]?.activity { held } else { nil }
        switch (stage(of: index, readiness(of: index, for: action, calls, facts), names: names, calls, facts), action) {
        case (.begins, .begin(let arguments)):
            active[index] = ActiveCall(activity: .prepared(locks), names: names)
            choice.candidates.append(Candidate(index: index, arguments: arguments, locks: locks))
        case (.leftOut(let reason), _):
            return enter(.leavingOut(choice), .record(calls.end(index, facts.orders[index], .failed(reason)), index))
        case (_, .lookUp) where locks != nil:
            // The look-up may need the locks itself.
            active[index] = nil
            return enter(.restarting, .release([index]))
        case (_, .lookUp):
            active[index] = ActiveCall(activity: .prepared(nil), names: names)
            choice.lookUps.append(index)
        case (_, .wait): choice.retry(at: endOfShortPause(of: index, calls, facts))
        default: break
        }
        return continueChoice(choice, calls, facts)
    }

    private mutating func stage(
        of index: Int, _ readiness: CallSchedule.Readiness, names: CallNames?, _ calls: CallTable, _ facts: Facts
    ) -> CallSchedule.Stage {
        if let due = calls[index].due, due > facts.wallTime { agenda.alarm = min(agenda.alarm ?? due, due) }
        return schedule.stage(of: index, facts.orders[index], readiness, names: names, in: calls, now: facts.now)
    }

    private func readiness(
        of index: Int, for action: CallTable.Action, _ calls: CallTable, _ facts: Facts
    ) -> CallSchedule.Readiness {
        guard case .begin = action else { return .notReady }
        // A call that was blocked is checked again only after its run has been woken, or after its pause.
        let isBlocked = calls[index].blockage.map { $0.until > facts.wallTime } == true
        return isBlocked && polled.wasPolled(calls.place(index)) ? .blockedByOtherRun : .ready
    }

    /// When a call or its look-up is repeated, if the run stays on its worker until then.
    private func endOfShortPause(of index: Int, _ calls: CallTable, _ facts: Facts) -> Instant? {
        let end: Instant
        switch calls[index].stage {
        case .retrying(let time): end = facts.instant(of: time)
        case .lookingUp(let plan): end = facts.instant(of: plan.due ?? facts.wallTime)
        default: return nil
        }
        let longest = facts.orders[index].blocksCode ? Self.longestPauseOfCode : Self.longestPauseOfCall
        return facts.now.duration(to: end) <= (facts.skipsTime ? .zero : longest) ? end : nil
    }

    /// Frees the locks of the calls that an earlier pass has prepared, and that cannot begin after all.
    private mutating func release(besides choice: Choice, _ calls: CallTable, _ facts: Facts) -> Action {
        guard active.count - runningCount > choice.candidates.count + choice.lookUps.count else {
            return prepare(choice, calls, facts)
        }
        let chosen = Set(choice.candidates.map(\.index) + choice.lookUps)
        let others = active.keys.filter { !isRunning($0) && !chosen.contains($0) }.sorted()
        for index in others { active[index] = nil }
        return enter(.releasing(choice), .release(others))
    }
}
