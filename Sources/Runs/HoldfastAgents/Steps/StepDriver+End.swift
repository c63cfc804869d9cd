import HoldfastRuntime
import HoldfastValues

/// Ends an execution whose code has returned.
extension StepDriver {
    /// An end before the last recorded step is the fault of new code, and must undo nothing.
    func judged(_ end: RunEnd) -> RunEnd {
        if case .changed(let error) = halt { return RunEnd(changed: "\(error)") }
        var end = end
        if end.mustPark, executor.state.passesConflictOn(from: end.origin, isPure: { source.purity[$0] == true }) {
            end.unpark()
        }
        guard halt == nil, !end.isChanged, let step = unreached else { return end }
        if end.status == .completed {
            return RunEnd(
                changed: "\(RunError.changed(run: executor.run, step: step.number, recorded: step.names, wanted: nil))")
        }
        return RunEnd(
            changed:
                "\(end.reason)\nThe code failed before its recorded step \(step.number) (\(step.names)), so nothing "
                + "was undone. Repair the code, then resume the run with 'holdfast agent resume --detach "
                + "\(executor.run.shellWord)'")
    }

    /// Lets the run wait, hands it on, parks it or ends it, after its code has returned.
    mutating func finish(_ end: RunEnd, of program: RunProgram, mayRefuse: Bool) async throws(RunError) -> RunExit {
        var end = end
        let mask = executor.mask
        leftOut += exchange(&end.unused, with: []).map { mask.masked($0) }
        switch halt {
        case .waits: return .waiting
        case .interrupted where executor.isLeaving: return .interrupted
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
                try await executor.commit()
                return .interrupted
            }
        }
        // The cancellation may have ended a wait of the code outside of a step.
        if halt == nil, executor.host.stop.isRequested { executor.apply(try await executor.journal.poll()) }
        end = end.masked(by: mask)
        if try await escalateConflict(after: end) { return .interrupted }
        if end.isDecided, !isEnding, executor.state.wasParkedByEarlierRelease(for: end.origin) {
            end.park(because: "An earlier release has parked the run for that")
        }
        if causeOfUndo(end) != nil { await findUndos(with: program.findUndo) }
        if !end.isChanged {
            prepareResumptionByParent(after: &end)
        } else if prepareRecovery(after: &end, staysOpen: mayRefuse) {
            try await executor.commit()
            return .interrupted
        }
        if mayRefuse, end.isChanged, let exit = try await refuse(after: end) { return exit }
        return try await undoAndEnd(end)
    }

    /// Undoes the run's steps if its end calls for that, and ends it.
    private mutating func undoAndEnd(_ wanted: RunEnd) async throws(RunError) -> RunExit {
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
