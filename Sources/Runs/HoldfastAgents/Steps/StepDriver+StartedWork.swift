import HoldfastRuntime

/// The runs and jobs that a step has started are a part of its effect, as they are in an operator's undo. So they are
/// stopped before the step is undone, and those that have acted are listed.
extension StepDriver {
    /// The end of a started run wakes this one. It looks again after this time in any case.
    private static let longestWait = Duration.seconds(60)

    /// Call this while the step's undo is the run's open call.
    /// - Returns: whether the run now waits for the end of a cancelled run.
    mutating func stopWork(startedAt place: CallPlace) async throws(RunError) -> Bool {
        let starts = starts(at: place)
        guard !starts.isEmpty, executor.state.calls[0].attempts.count == 0 else { return false }
        // From this write on the run never goes forward again, so it cannot miss what it stops.
        try await executor.commit()
        try await runs.effects.mark(starts.keyPlace, of: executor.run, as: .byRun)
        for job in starts.jobs { try await executor.store.cancel(job: job) }
        while true {
            let wakes = executor.journal.wakes
            let started = try await runs.effects.account(of: Effects.Tree(starts))
            for run in started.toCancel {
                try await runs.cancel(
                    run, reason: "the step that has started it is undone", by: executor.run, isDeliberate: false)
            }
            guard let awaited = started.toCancel.first else { return false }
            let reason = "the run \(awaited), which the step has started, must end before the undo"
            if try await wait(forEndOf: awaited, because: reason, after: wakes) { return true }
        }
    }

    /// Lets the run wait before its open undo.
    /// - Returns: false if the run was woken meanwhile, and goes on.
    mutating func wait(forEndOf awaited: String, because reason: String, after wakes: Int) async throws(RunError)
        -> Bool
    {
        let marks = try await executor.store.follow(run: awaited, for: executor.run)
        let now = executor.runtime.wallTime
        let blockage = Blockage(reason: reason, run: nil, until: now)
        executor.record(.blocked(executor.state.calls.place(0), blockage), marks: marks)
        try await executor.commit()
        let event = RunEvent.waiting("the run \(awaited)", isOutage: false)
        return try await executor.suspend(event, until: now.advanced(by: Self.longestWait), after: wakes)
    }

    /// The remaining work of a step that has been undone. The effects of its child count as undone from now on.
    func remainingWork(startedAt place: CallPlace) async throws(RunError) -> [UnfinishedWork] {
        let starts = starts(at: place)
        guard !starts.isEmpty else { return [] }
        let step = executor.state.calls[place]
        if let child = starts.child {
            for effect in try await runs.effects.account(of: Effects.Tree(child: child)).effectsOfStep {
                try await runs.effects.mark(effect.place, of: effect.run, as: .byParent)
            }
        }
        var started = try await runs.effects.account(of: Effects.Tree(starts))
        var work = exchange(&started.missing, with: []).map { run in
            var work = UnfinishedWork(.startedWork, step, reason: "its run \(run) is in an outbox, or is deleted")
            work.key = UnfinishedWork.key(ofStarted: run)
            return work
        }
        // A run that has only just left the outbox stops itself before its first step.
        started.live = []
        if let remainder = started.remainder { work.append(UnfinishedWork(.startedWork, step, reason: remainder)) }
        for job in starts.jobs where try await !executor.store.isCancelled(job: job) {
            work.append(UnfinishedWork(.startedWork, step, reason: "its job \(job) had begun"))
        }
        return work
    }

    /// Lists what stays in the children of steps that should not remain. The agent of a framework takes nothing back.
    func addDebtsOfChildren(to end: inout RunEnd) async throws(RunError) {
        let state = executor.state
        guard state.summary.framework == nil, end.hasUndone || state.wasRewound else { return }
        for entry in state.account(isOver: true) {
            guard end.owesUndo(of: state.calls[entry.place], at: entry.place),
                let child = state.child(at: entry.place, of: executor.run)
            else { continue }
            // A run that went on would have effects that no list has. An operator may have resumed one far below.
            for live in try await runs.effects.account(of: Effects.Tree(child: child)).toCancel {
                _ = try await executor.store.cancel(live, reason: end.reason, by: "the run \(executor.run)")
            }
        }
        let known = end.unfinished.count
        try await runs.effects.addDebts(ofChildrenOf: executor.run, state, to: &end)
        let names = Set(end.unfinished[known...].map(\.tool)).sorted().joined(separator: ", ")
        if !names.isEmpty, end.status != .completed { end.reason += "\nNot undone in its children: \(names)." }
    }

    private func starts(at place: CallPlace) -> StepStarts { StepStarts(at: place, of: executor.run, executor.state) }
}

extension CallExecutor {
    /// Cancels a run that leaves an outbox after the step that has started it was undone. The undo sets its mark before
    /// it looks for the run, so one of the two sees the other.
    func stopIfStartIsUndone() async throws(RunError) {
        guard journal.position == 0, let request = state.request, request.parent == nil, request.link == nil,
            let call = request.startedIn?.key, try await store.installation.isUndoneByRun(call)
        else { return }
        _ = try await store.cancel(run, reason: "the step that has started it is undone", by: call)
        try await store.installation.settle(UnfinishedWork.key(ofStarted: run))
    }
}
