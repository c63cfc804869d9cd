/// The recorded steps of workflows.
extension AgentRuns {
    package func steps(of run: String) async throws(RunError) -> (request: RunRequest, steps: [[CallTable.Call]]) {
        let (request, state): (RunRequest, StepState) = try Self.state(of: try await wholeEntries(of: run))
        return (request, Array(state.forward))
    }

    private static func state(of entries: [RunEntry]) throws(RunError) -> (RunRequest, StepState) {
        var state = StepState()
        for entry in entries { state.apply(entry) }
        guard let request = state.request else { throw .damaged("the journal does not begin with a request") }
        return (request, state)
    }

    /// Creates a request from the first steps of a workflow's run.
    /// - Parameter changes: Elements to add to the result of the last of these steps.
    package func fork(_ run: String, at step: Int, adding changes: [JSONValue]) async throws(RunError) -> Fork {
        let fork: Fork = try await copy(run, at: step, adding: changes)
        Audit.record(.fork, run: run, ["step": "\(step)"])
        return fork
    }

    func copy(_ run: String, at step: Int, adding changes: [JSONValue]) async throws(RunError) -> Fork {
        let entries: [RunEntry] = try await wholeEntries(of: run)
        let (original, state): (RunRequest, StepState) = try Self.state(of: entries)
        let ended = state.forward.prefix { $0.allSatisfy { $0.outcome != nil } }
        guard (0...ended.count).contains(step) else {
            throw .invalid("the run \(run) has \(ended.count) ended steps: it cannot be forked after step \(step)")
        }
        if let reason = entries.runKind?.obstacleToFork(at: step, of: original) {
            throw .invalid("the run \(run) cannot be forked: \(reason)")
        }
        if state.takesBack(positions: step) {
            throw .wrongState(
                "the run \(run) cannot be forked after step \(step), because the copy would rely on steps that are "
                    + "undone or cleaned up: fork it before those steps, or start a new run")
        }
        try await effects.checkFork(of: run, at: step)
        var copied = ended.prefix(step).map { $0.map(\.copy) }
        if !changes.isEmpty {
            guard let last = copied.last?.last, case .succeeded(.array(let own))? = last.outcome else {
                throw .invalid("there is no state after step \(step) of the run \(run) that could be changed")
            }
            copied[step - 1][copied[step - 1].count - 1].stage = .ended(.succeeded(.array(own + changes)))
        }
        var request = original
        request.context.secrets = try await secrets(of: run)
        (request.steps, request.history) = (copied, state.history.prefix(positions: step))
        let table: CallTable = CallTable(entries, positions: step)
        request.reads = try await store.holding(run).reads(ofCopy: table, in: request.thread)
        let ownSteps = ended.prefix(step).dropFirst(original.steps?.count ?? 0)
        request.eventKeys = try await store.holding(run).eventKeys(
            of: run, after: original.link?.first, except: entries.events(unreceivedBy: Array(ownSteps.joined())))
        request.originals.append(run)
        (request.originalThread, request.kind) = (request.thread ?? request.originalThread, JournalKind(entries).stated)
        request.detach()
        return Fork(request: request, calls: copied.flatMap { $0.map(\.wanted) })
    }
}

extension RunKind {
    fileprivate func obstacleToFork(at step: Int, of request: RunRequest) -> String? {
        let readsThread: Bool = framework != nil && (request.thread != nil || request.originalThread != nil)
        if form == .checkpointed, step > 0 || readsThread {
            return "a copy would lack its checkpoints, and so make the kept calls again. Start a new run, or go on "
                + "from an earlier checkpoint of its thread"
        }
        guard readsThread, step == 0 else { return nil }
        return "a copy without steps would read its thread as it is now. Keep at least one step"
    }
}
