import HoldfastRuntime

/// What becomes of a run whose code has raised an error that must not undo.
package struct ParkingPlan: Sendable {
    /// The steps of the last position that are made again.
    package let repeating: [CallPlace]
    /// Set if the run goes back to its failure without an operator, because nothing with an effect has happened since.
    package var rewind: RunRewind?
    package var recovery = RunRecovery()
}

/// Finds the ways out of a parked run. It has no effects.
extension StepState {
    /// - Parameters:
    ///   - canRewind: False for code that skips recorded steps.
    ///   - isPure: Whether the steps of this name are known to have no effect.
    package func parkingPlan(after origin: FailureOrigin, canRewind: Bool, isPure: (String) -> Bool) -> ParkingPlan {
        var plan = ParkingPlan(repeating: repeatable)
        var parked = self
        parked.apply(.parked(reason: "", repeating: plan.repeating), at: WallTime(microseconds: 0))
        let causes = causes(of: origin)
        let isFinal = origin.isFinal || causes.contains { calls[$0].details.childUndo == .partial }
        guard !isFinal, let reads = staleReads(behind: causes) else {
            plan.recovery.canResume = false
            return plan
        }
        // A request has only one reply.
        let handlers = places(of: origin.handlers).joined().filter { calls[$0].wanted.repliedRequest == nil }
        let discarded = Set(causes + handlers + undoneChildren + reads).filter { parked.calls[$0].outcome != nil }
        guard !discarded.isEmpty else {
            // The code may have kept only the message of a failure.
            if canRewind, causes.isEmpty, let failure = parked.lastFailure {
                plan.recovery.rewind = parked.rewind(discarding: [failure], isPure: isPure)
            }
            return plan
        }
        plan.recovery.canResume = false
        guard canRewind else { return plan }
        let rewind = parked.rewind(discarding: discarded, isPure: isPure)
        // An effect that has rested on the old result would be made again with other arguments.
        if !reads.isEmpty, rewind.steps.contains(where: { !discarded.contains($0) && parked.hasEffect($0, isPure) }) {
            return plan
        }
        // A person may have approved what the stale read has shown, and a received event is used up.
        let needsOperator =
            !rewind.effects.isEmpty || !reads.isEmpty || wasParkedByEarlierRelease(for: origin)
            || discarded.contains { calls[$0].details.hasReceived }
        guard needsOperator else { return ParkingPlan(repeating: plan.repeating, rewind: rewind) }
        plan.recovery.rewind = rewind
        plan.recovery.forkPosition = parked.forkPosition(for: rewind, isPure)
        return plan
    }

    /// The way out of a parked run whose repaired code no longer asks for the steps that have handled its failure.
    /// - Parameter consumed: The number of the history's entries that the code has fitted.
    /// - Returns: nil if the run has made a step since it was parked, so that the code has changed in another way.
    package func recovery(ofCodeThatFits consumed: Int, isPure: (String) -> Bool) -> RunRecovery? {
        guard let last = parkings.last, last.place == calls.lastPlace else { return nil }
        let rewind = last.rewind ?? rewind(discarding: [], before: consumed, isPure: isPure)
        // The error has made a task group cancel its other steps, and the repaired code awaits them.
        let awaitsCancelledStep = history.entries.dropFirst(consumed).first.map(isCancellation) == true
        // Other code might make such a step again with other arguments, and nothing would undo the first one.
        let isRisky = !awaitsCancelledStep && rewind.steps.contains { calls[$0].wanted.isUndoable }
        if rewind.steps.isEmpty || last.rewind == nil && isRisky { return nil }
        var recovery = RunRecovery()
        recovery.canResume = false
        recovery.rewind = rewind
        return recovery
    }

    /// Whether the run is a child that has failed for a conflict before any effect. Its parent can read again.
    package func passesConflictOn(from origin: FailureOrigin, isPure: (String) -> Bool) -> Bool {
        request?.inherited != nil && causes(of: origin).contains { calls[$0].refusal != nil }
            && !activeSteps.contains { hasEffect($0, isPure) }
    }

    /// Whether release 0.6.0 has parked the run for this error. An upgrade alone must not undo such a run.
    package func wasParkedByEarlierRelease(for origin: FailureOrigin) -> Bool {
        guard let place = parkings.ofEarlierRelease else { return false }
        let causes = causes(of: origin)
        return causes.isEmpty ? origin.isTimeout && place == calls.lastPlace : causes.allSatisfy { $0 <= place }
    }

    /// The steps that have just failed for nothing but strict reads of earlier runs of the conversation. An operator is
    /// asked about such a step when it is made again.
    package var stepsStoppedByEarlierRuns: [CallPlace] {
        unsparedSteps.filter { place in
            guard !calls[place].isResumed, let conflict = calls[place].refusal, !conflict.changes.isEmpty else {
                return false
            }
            let reads = calls.reads.reads(
                of: ReadSet.tagKey, by: calls.author(of: place.index), before: calls.answer(of: place.index, nil))
            return Set(conflict.taggedSources).isSubset(of: reads.filter { $0.origin == .thread }.map(\.source))
        }
    }

    /// The steps that a parked run makes again in their places: those that were cancelled or have failed without a
    /// decision, unless a later step rests on that.
    private var repeatable: [CallPlace] {
        unsparedSteps.filter {
            (calls[$0].isWithdrawn || calls[$0].hasFailedUndecided) && calls[$0].details.childUndo != .whole
        }
    }

    /// The children that the error has cancelled, and that have undone their steps. Only a new child can replace one.
    private var undoneChildren: [CallPlace] {
        unsparedSteps.filter { calls[$0].isWithdrawn && calls[$0].details.childUndo == .whole }
    }

    private var unsparedSteps: [CallPlace] {
        let spared = history.spared
        return calls.current.indices.map(calls.place).filter { !spared.contains($0) && calls[$0].setAside == nil }
    }

    private var activeSteps: [CallPlace] { calls.places.filter { calls[$0].setAside == nil } }

    private var lastFailure: CallPlace? { activeSteps.last { calls[$0].hasFailedUndecided && !calls[$0].isWithdrawn } }

    private func places(of entries: Set<Int>) -> [[CallPlace]] {
        entries.sorted().filter { history.entries.indices.contains($0 - 1) }.map { history.entries[$0 - 1].places }
    }

    /// Steps that end together have one entry, and only those of them that have failed are causes.
    private func causes(of origin: FailureOrigin) -> [CallPlace] {
        places(of: origin.causes).flatMap { group in
            group.count == 1 ? group : group.filter { calls[$0].hasFailedUndecided }
        }
    }

    /// The reads that must be made anew before these steps can get past their conflicts. An operator is asked about a
    /// strict read instead.
    /// - Returns: nil if another run has made one of these reads.
    private func staleReads(behind causes: [CallPlace]) -> [CallPlace]? {
        let conflicts = causes.compactMap { calls[$0].refusal }.filter(\.changes.isEmpty)
        var found: [CallPlace] = []
        for source in Set(conflicts.flatMap { $0.sources.values.joined() }) {
            let read = activeSteps.last { place in
                let reads = calls[calls[place].reusedPlace ?? place].observation?.reads.values.joined()
                return reads?.contains { $0.source == source && $0.origin == .own } == true
            }
            guard let read else { return nil }
            found.append(read)
        }
        return found
    }

    private func rewind(discarding given: Set<CallPlace>, before limit: Int = .max, isPure: (String) -> Bool)
        -> RunRewind
    {
        let entries = history.entries
        var cut = min(limit, entries.firstIndex { $0.places.contains(where: given.contains) } ?? entries.count)
        // An error of the code cancels the other tasks of its group before a handler gets it.
        if cut == entries.count || !entries[cut].places.contains(where: { calls[$0].hasFailedUndecided }) {
            while cut > 0, isCancellation(entries[cut - 1]) { cut -= 1 }
        }
        let kept = Set(entries[..<cut].flatMap(\.places))
        let steps = activeSteps.filter { !kept.contains($0) }
        let effects = steps.filter { hasEffect($0, isPure) && !(given.contains($0) && calls[$0].hasFailedUndecided) }
        return RunRewind(
            steps: steps, discarded: steps.filter(given.contains), effects: effects.map { calls[$0].wanted.tool })
    }

    private func isCancellation(_ entry: StepHistory.Entry) -> Bool {
        !entry.places.isEmpty && entry.places.allSatisfy { calls[$0].isWithdrawn }
    }

    private func hasEffect(_ place: CallPlace, _ isPure: (String) -> Bool) -> Bool {
        let call = calls[place]
        return call.mayHaveTakenEffect && call.details.childUndo != .whole && !isPure(call.wanted.tool)
    }

    /// A fork makes all later steps anew under new idempotency keys, so it is offered only if those are handlers.
    private func forkPosition(for rewind: RunRewind, _ isPure: (String) -> Bool) -> Int? {
        guard let first = rewind.steps.first, first.step > 1 else { return nil }
        let isSafe = calls.places.filter { $0.step >= first.step && hasEffect($0, isPure) }.allSatisfy { place in
            rewind.discarded.contains(place) && !calls[place].hasFailedUndecided && !calls[place].wanted.isUndoable
        }
        return isSafe ? first.step - 1 : nil
    }
}
