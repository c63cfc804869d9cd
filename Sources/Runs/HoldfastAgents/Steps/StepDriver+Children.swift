import HoldfastRuntime
import HoldfastValues

/// Takes back the child of a step that has no undo of its own. A workflow undoes its steps itself, as if it had been
/// cancelled. The calls of an agent are undone as an operator would undo them.
extension StepDriver {
    private enum Progress: Equatable {
        case awaiting(run: String)
        case failed(String)
        case done
    }

    /// The steps that may have such a child, the last one first.
    var stepsWithChildren: [CallPlace] {
        let state = executor.state
        guard state.summary.framework == nil else { return [] }
        return state.account(isOver: true).reversed().map(\.place).filter { place in
            place.step <= state.forward.count && state.calls[place].setAside == nil && child(at: place) != nil
        }
    }

    /// Whether the child of a step has something to undo, or may yet get something before the earlier undos.
    func mustTakeBack(childAt place: CallPlace) async throws(RunError) -> Bool {
        guard let child = child(at: place), let account = try await runs.effects.account(of: runs.latest(of: child)),
            account.undoProgress != .finished, account.isOfAgent || account.request.parent != nil
        else { return false }
        let tree = try await runs.effects.account(of: Effects.Tree(child: child))
        return hasUndos(tree) || !tree.live.isEmpty && executor.state.undoable.contains { $0.place < place }
    }

    /// Call this while the step that takes the child back is the run's open call.
    /// - Returns: the order for that step, which fails if an undo in the child has failed. Nil if the run now waits.
    mutating func takeBack(childAt place: CallPlace) async throws(RunError) -> StepOrder? {
        guard let child = child(at: place) else { throw .damaged("the step \(place) has no child") }
        // From this write on the run never goes forward again.
        try await executor.commit()
        while true {
            let wakes = executor.journal.wakes
            let progress = try await takeBack(child)
            guard case .awaiting(let awaited) = progress else {
                let name: String = executor.state.calls[0].wanted.tool
                return StepOrder(
                    AnyTool(name: name, description: name, effect: .pure) { _, _ in
                        if case .failed(let reason) = progress { throw ToolError.refused(reason) }
                        return .null
                    })
            }
            if try await execute(awaited, ifChildAt: place) { continue }
            let reason = "the run \(awaited) must end before the earlier steps are undone"
            if try await wait(forEndOf: awaited, because: reason, after: wakes) { return nil }
        }
    }

    /// An agent with a conversation is no child, but has a run whose id the step has drawn.
    private func child(at place: CallPlace) -> String? {
        executor.state.child(at: place, of: run) ?? executor.state.calls[place].namedRun
    }

    /// Stands for the open call until somebody resumes the run, so that each undo gets one try.
    private var round: String {
        "\(run):\(executor.state.calls.place(0)) \(executor.state.calls[0].attempts.generation)"
    }

    /// A child that its caller executes may have no worker.
    /// - Returns: whether the run is such a child, and has ended now.
    private func execute(_ awaited: String, ifChildAt place: CallPlace) async throws(RunError) -> Bool {
        guard let host = source.childHosts[place], let key = executor.state.keyOfChild(at: place, of: run),
            let (caller, own) = AgentRuns.parts(key),
            try await runs.latest(of: ToolContext.childID(ofCall: key)) == awaited
        else { return false }
        var context = ToolContext(runID: caller, step: own.step, index: own.index)
        context.values = executor.host.context
        await host(context)
        return try await runs.info(awaited)?.status.isOver == true
    }

    /// Only workers have the runs that undo the calls of agents. Without them, these calls are listed.
    private var hasWorkers: Bool { executor.host.hasBacklog != nil }

    private func hasUndos(_ tree: TreeAccount) -> Bool { tree.hasOpenUndos || hasWorkers && tree.hasUndosOfTools }

    private func hasFailedUndo(_ ended: RunAccount) -> Bool { ended.undoProgress == .unfinished }

    /// Starts whatever comes next in taking a run back.
    private func takeBack(_ first: String) async throws(RunError) -> Progress {
        let child: String = try await runs.latest(of: first)
        guard let account = try await runs.effects.account(of: child),
            account.undoProgress != .finished || account.end == nil
        else { return .done }
        if account.end == nil {
            _ = try await runs.store.holding(child).cancel(
                child, reason: "the run \(run) undoes its steps", by: "the run \(run)")
            return .awaiting(run: child)
        }
        let tree = try await runs.effects.account(of: Effects.Tree(child: child))
        if account.isOfAgent { return try await takeBack(tree.partsOfAgent) }
        guard hasUndos(tree) else { return .done }
        // An undo that has failed is tried again only when somebody resumes this run.
        if account.undoProgress == .notBegun || executor.state.calls[0].attempts.generation > 0,
            try await runs.store.holding(child).takeBack(child, for: run, round: round)
        {
            return .awaiting(run: child)
        }
        return hasFailedUndo(account) ? .failed("the child \(child) has not undone its steps") : .done
    }

    /// The effects between two workflows share a plan, which knows that they may have written the same names.
    private func takeBack(_ parts: [TreeAccount.Part]) async throws(RunError) -> Progress {
        var effects: [String] = []
        scan: for part in parts {
            switch part {
            case .effect(let id): if hasWorkers { effects.append(id) }
            case .workflow where !effects.isEmpty: break scan
            case .workflow(let id): if case let progress = try await takeBack(id), progress != .done { return progress }
            }
        }
        guard let oldest = effects.last else { return .done }
        let plan: String = UndoOrder.idPrefix + RunNames.digest("\(round) \(oldest)").prefix(24)
        guard let status = try await runs.info(plan)?.status else {
            try await runs.effects.undo(effects, as: plan, for: run)
            return .awaiting(run: plan)
        }
        guard status.isOver else { return .awaiting(run: plan) }
        guard let report = UndoReport(try await runs.end(of: plan)) else {
            return .failed("the run \(plan) has not completed")
        }
        // Without an omission, the plan has ended since the parts were read.
        return report.omitted.first.map { .failed("\($0.tool) of \($0.id): \($0.reason)") } ?? .awaiting(run: plan)
    }
}
