import HoldfastRuntime
import HoldfastValues

/// Takes back the child of a step that has no undo of its own. A workflow undoes its steps itself, as if it had been
/// cancelled. The calls of an agent are undone as an operator would undo them.
extension StepDriver {
    /// The steps that may have such a child, the last one first.
    var stepsWithChildren: [CallPlace] {
        let state = executor.state
        guard state.summary.framework == nil else { return [] }
        return state.account(isOver: true).reversed().map(\.place).filter { place in
            place.step <= state.forward.count && state.calls[place].setAside == nil
                && state.child(at: place, of: run) != nil
        }
    }

    /// Whether the child of a step has something to undo, or may yet get something before the earlier undos.
    func mustTakeBack(childAt place: CallPlace) async throws(RunError) -> Bool {
        guard let child = executor.state.child(at: place, of: run),
            try await runs.effects.account(of: runs.latest(of: child))?.undoProgress != .finished
        else { return false }
        let tree = try await runs.effects.account(of: Effects.Tree(child: child))
        return hasUndos(tree) || !tree.live.isEmpty && executor.state.undoable.contains { $0.place < place }
    }

    /// Call this while the step that takes the child back is the run's open call.
    /// - Returns: the order for that step, which fails if an undo in the child has failed. Nil if the run now waits.
    mutating func takeBack(childAt place: CallPlace) async throws(RunError) -> StepOrder? {
        let state = executor.state
        guard let key = state.keyOfChild(at: place, of: run) else { throw .damaged("the step \(place) has no child") }
        let child: String = ToolContext.childID(ofCall: key)
        let round: String = "\(run):\(state.calls.place(0)) \(state.calls[0].attempts.generation)"
        let plan: String = UndoOrder.idPrefix + RunNames.digest(round).prefix(24)
        // From this write on the run never goes forward again.
        try await executor.commit()
        while true {
            let wakes = executor.journal.wakes
            guard let awaited = try await undoer(of: child, round: round, plan: plan) else { break }
            // A child that its caller executes may have no worker.
            if awaited != plan, let host = source.childHosts[place], let (caller, own) = AgentRuns.parts(key) {
                var context = ToolContext(runID: caller, step: own.step, index: own.index)
                context.values = executor.host.context
                await host(context)
                if try await runs.info(awaited)?.status.isOver == true { continue }
            }
            let reason = "the run \(awaited) must end before the earlier steps are undone"
            if try await wait(forEndOf: awaited, because: reason, after: wakes) { return nil }
        }
        let failure: String? = try await failure(of: child, plan: plan)
        let name: String = state.calls[0].wanted.tool
        return StepOrder(
            AnyTool(name: name, description: name, effect: .pure) { _, _ in
                if let failure { throw ToolError.refused(failure) }
                return .null
            })
    }

    /// Only workers have the runs that undo the calls of agents. Without them, these calls are listed.
    private func hasUndos(_ tree: TreeAccount) -> Bool {
        tree.hasOpenUndos || executor.host.hasBacklog != nil && !tree.undoableByTools.isEmpty
    }

    /// Starts what takes a child back, once in each round.
    /// - Returns: the run whose end must be awaited; nil if all has ended.
    private func undoer(of first: String, round: String, plan: String) async throws(RunError) -> String? {
        let child: String = try await runs.latest(of: first)
        guard let account = try await runs.effects.account(of: child) else { return nil }
        if account.end == nil {
            _ = try await executor.store.cancel(child, reason: "the run \(run) undoes its steps", by: "the run \(run)")
            return child
        }
        if let started = try await runs.info(plan) { return started.status.isOver ? nil : plan }
        let tree = try await runs.effects.account(of: Effects.Tree(child: child))
        guard account.undoProgress != .finished, hasUndos(tree) else { return nil }
        // An undo that has failed is tried again only when somebody resumes this run.
        if account.undoProgress == .unfinished, executor.state.calls[0].attempts.generation == 0 { return nil }
        guard account.isOfAgent else {
            return try await runs.store.holding(child).takeBack(child, for: run, round: round) ? child : nil
        }
        guard !tree.undoableByTools.isEmpty else { return nil }
        try await runs.effects.start(
            try await runs.effects.planUndo(of: tree.undoableByTools), id: plan, by: "the run \(run)")
        return plan
    }

    private func failure(of first: String, plan: String) async throws(RunError) -> String? {
        if try await runs.info(plan) != nil {
            guard let report = UndoReport(try await runs.end(of: plan)) else {
                return "the run \(plan) has not completed"
            }
            return report.omitted.first(where: \.isFailure).map { "\($0.tool) in the child \(first): \($0.reason)" }
        }
        guard let child = try await runs.effects.account(of: runs.latest(of: first)), child.undoProgress == .unfinished
        else { return nil }
        return "the child \(child.run) has not undone its steps"
    }
}
