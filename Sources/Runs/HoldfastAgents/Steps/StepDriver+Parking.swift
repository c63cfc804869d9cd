import HoldfastRuntime

/// Leaves a run whose code has failed or does not fit, together with its ways out.
extension StepDriver {
    /// Whether the run will undo its steps, whatever its code does.
    var isEnding: Bool { executor.state.undoing != nil || executor.state.calls.cancellation != nil }

    var knowsUndos: Bool { executor.state.undoable.allSatisfy { source.undos[$0.place] != nil } }

    /// Looks the undos up that the code has not named in this execution.
    mutating func findUndos(with find: RunProgram.UndoFinder) async {
        for step in executor.state.undoable where source.undos[step.place] == nil && step.call.undoReference != nil {
            let context = ToolContext(runID: executor.run, step: step.place.step, index: step.place.index)
            source.undos[step.place] = await find(step.call, context)
        }
    }

    /// Prepares the next execution of code that has failed or does not fit, and adds the ways out to its end.
    /// - Parameter staysOpen: Whether the run is parked. Otherwise it fails, and resuming it repeats its last failures.
    /// - Returns: whether the run goes on at once.
    mutating func prepareRecovery(after end: inout RunEnd, staysOpen: Bool) -> Bool {
        guard !isEnding else { return false }
        if let promptChange {
            end.recovery = RunRecovery(after: promptChange, canCancel: staysOpen)
            return false
        }
        guard end.mustPark else {
            guard source.channel?.canRewind == true, let consumed = source.channel?.consumed,
                var recovery = executor.state.recovery(ofCodeThatFits: consumed, isPure: isPure)
            else { return false }
            recovery.canCancel = staysOpen
            end.recovery = recovery
            end.reason += ". If it was repaired: \(recovery.advice(for: executor.run.shellWord))"
            return false
        }
        var plan = parkingPlan(after: end)
        plan.recovery.canCancel = staysOpen
        end.recovery = plan.recovery
        end.reason += ". \(plan.recovery.advice(for: executor.run.shellWord))"
        if staysOpen {
            var entry = JournalEvent(.parked(reason: end.reason, repeating: plan.repeating))
            entry.recovery = plan.recovery
            executor.record(entry)
        }
        guard let rewind = plan.rewind else { return false }
        // This execution has only learnt that the child which it was to resume had been undone. A new one replaces it.
        let replacesChild = rewind.steps.map { executor.state.calls[$0] }.contains {
            $0.details.childUndo == .whole && $0.attempts.generation > 0 && !$0.isWithdrawn
        }
        record(rewind)
        return replacesChild
    }

    /// Lets a parent know whether it can resume an agent that has failed with nothing to undo.
    mutating func prepareResumptionByParent(after end: inout RunEnd) {
        guard end.status == .failed, !end.isDecided, !isEnding, executor.state.request?.inherited != nil,
            source.channel?.canRewind == true, executor.state.undoable.isEmpty
        else { return }
        let plan = parkingPlan(after: end)
        if let rewind = plan.rewind { record(rewind) }
        guard !plan.recovery.canResume else { return }
        end.recovery = plan.recovery
        end.undoExtent = .partial
    }

    private func isPure(_ step: String) -> Bool { source.purity[step] == true }

    private func parkingPlan(after end: RunEnd) -> ParkingPlan {
        executor.state.parkingPlan(after: end.origin, canRewind: source.channel?.canRewind == true, isPure: isPure)
    }

    private mutating func record(_ rewind: RunRewind) {
        let questions = executor.state.calls.openQuestions.filter(rewind.steps.contains)
        executor.record(.rewound(rewind, by: nil), marks: questions.map(EntryMark.closesQuestion))
    }

    /// A graph keeps what it has read in its state, so it would fail for the same stale read at each later message.
    /// - Returns: whether the run is executed again, to ask an operator about the conflict that it has not caught.
    mutating func escalateConflict(after end: RunEnd) async throws(RunError) -> Bool {
        guard mayEscalate(end), case let steps = executor.state.stepsStoppedByEarlierRuns, !steps.isEmpty else {
            return false
        }
        var entry = JournalEvent(.parked(reason: end.reason, repeating: steps))
        entry.recovery = RunRecovery()
        executor.record(entry)
        try await executor.commit()
        return true
    }

    private func mayEscalate(_ end: RunEnd) -> Bool {
        end.status == .failed && !end.isDecided && !isEnding && source.channel?.keepsCheckpoints == true
    }

    /// Leaves the run to other code.
    /// - Returns: nil if the run is ending anyway, and this code knows all that it must undo.
    mutating func refuse(after end: RunEnd) async throws(RunError) -> RunExit? {
        if isEnding, knowsUndos { return nil }
        await executor.flushOutput()
        var entry = JournalEvent(RunEvent(misfit: end.reason))
        entry.recovery = end.recovery
        executor.record(entry)
        try await executor.commit()
        // Nothing would wake the run again for a cancellation that has just come.
        return isEnding && knowsUndos ? nil : .unfit(end.reason)
    }
}
