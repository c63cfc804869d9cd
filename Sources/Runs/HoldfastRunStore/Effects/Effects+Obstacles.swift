/// Asks the account whether a run may be resumed, forked, deleted or undone by an operator.
extension Effects {
    /// A run whose undo may still need the record of another one, or its own.
    package struct Keeper: Sendable {
        package let run: String
        /// Whether that run lists an undo as unfinished work. Otherwise it may yet be refused or cancelled.
        package let owesUndo: Bool

        /// Says why a record stays, and how to let it go.
        package var reason: String {
            owesUndo
                ? "the run \(run) has an unfinished undo that needs it: finish that, or dismiss it"
                : "the run \(run) may yet undo its effects: let that run complete, cancel it, or delete it first"
        }
    }

    /// - Throws: `wrongState` if the run would go on from an effect that is undone.
    package func checkResumption(of run: String) async throws(RunError) {
        let store = try await runs.store.holding(run)
        guard case .created(let request)? = try await store.entries(of: run, after: 0, limit: 1).first?.event else {
            return
        }
        if let call = request.startedIn?.key, let (starter, place) = AgentRuns.parts(call),
            let mark = try await runs.store.holding(starter).record(of: starter)?.undos[place.description],
            mark != .failed
        {
            let undoer = mark == .byRun || mark == .byParent ? "its workflow" : "an operator"
            throw .wrongState(
                "the run \(run) is a part of the effect \(call), which \(undoer) has undone: start a new run")
        }
        let newest = try await runs.latest(of: run)
        guard let status = try await store.record(of: newest)?.status, status.isOver, status != .completed,
            let effect = try await wholeAccount(ofChild: newest).retracted
        else { return }
        throw .wrongState(
            "the run \(run) cannot go on, because its effect \(effect.id) (\(effect.tool)) is undone: start a new run")
    }

    /// - Throws: `wrongState` if a copy of the first steps of a run would rely on an effect that is undone, or would
    ///   repeat one that still waits for its undo.
    func checkFork(of run: String, at step: Int) async throws(RunError) {
        guard let account = try await account(of: run) else { return }
        var undone = try await completed(account.effects).filter { $0.state == .undone || $0.isUndoneByPlan }
            .map { (step: $0.place.step, effect: $0) }
        for child in account.children where child.step <= step && !child.isLeftOver {
            if let effect = try await wholeAccount(ofChild: child.id).retracted { undone.append((child.step, effect)) }
        }
        if let first = undone.min(by: { $0.step < $1.step }), first.step <= step {
            let undoer = first.effect.undoMark == nil ? "another run" : "an operator"
            throw .wrongState(
                "the run \(run) cannot be forked after step \(step), because \(undoer) has undone its call "
                    + "\(first.effect.tool): fork it before step \(first.step), or start a new run")
        }
        guard account.undoProgress == .unfinished else { return }
        let owesUndo = try await owesUndo(run)
        guard account.end == nil || owesUndo else { return }
        throw .wrongState(
            "the run \(run) has not finished its undos, so a fork would repeat effects that stay: let it finish them, "
                + "or dismiss them")
    }

    /// Nil if no undo needs the record of this ended run.
    package func keeper(of run: String) async throws(RunError) -> Keeper? {
        if try await owesUndo(run) { return Keeper(run: run, owesUndo: true) }
        let record = try await runs.store.holding(run).record(of: run)
        var above = record?.parent
        guard above ?? record?.fork != nil, try await wholeAccount(ofChild: run).effects.contains(where: \.mayNeedUndo)
        else {
            return nil
        }
        while let id = above {
            if try await owesUndo(id) { return Keeper(run: id, owesUndo: true) }
            above = try await runs.store.holding(id).record(of: id)?.parent
        }
        // A fork reaches the children that it has kept through its original.
        if record?.fork != nil, let fork = try await account(of: newestFork(of: run)), fork.mayTakeBackChildren {
            return Keeper(run: fork.run, owesUndo: false)
        }
        var known: [String: RunAccount] = [:]
        return try await workflow(above: run, &known).map { Keeper(run: $0.run, owesUndo: false) }
    }

    /// Tells each effect of the workflow that would undo it, and that must not go on without it.
    func withWorkflowsAbove(_ effects: [RecordedEffect]) async throws(RunError) -> [RecordedEffect] {
        var effects = effects
        var known: [String: RunAccount] = [:]
        for (index, effect) in effects.enumerated()
        where effect.hasUndo && effect.undoer == nil && !effect.isLeftOver && effect.request.parent != nil {
            effects[index].undoer = try await workflow(above: effect.run, &known)
        }
        return effects
    }

    /// The nearest workflow that would take this run back if it were refused or cancelled.
    /// - Parameter known: Keeps the accounts, because many children have one parent.
    private func workflow(
        above run: String, _ known: inout [String: RunAccount]
    ) async throws(RunError) -> RecordedEffect.Undoer? {
        func read(_ id: String) async throws(RunError) -> RunAccount? {
            if known[id] == nil { known[id] = try await account(of: id) }
            return known[id]
        }
        var below = try await read(run)
        // Nobody takes back a run that has continued as a new one, or has made its undos.
        while let child = below, child.end?.successor == nil, child.undoProgress != .finished,
            let first = child.request.parent
        {
            let id = try await newestFork(of: first)
            guard let parent = try await read(id), parent.hasStep(for: child) else { return nil }
            if parent.mayTakeBackChildren { return RecordedEffect.Undoer(id, isOver: parent.end != nil) }
            below = parent
        }
        return nil
    }

    /// The run itself, unless a fork has replaced it.
    private func newestFork(of run: String) async throws(RunError) -> String {
        var id = run
        while let fork = try await runs.store.holding(id).record(of: id)?.fork { id = fork }
        return id
    }

    private func owesUndo(_ run: String) async throws(RunError) -> Bool {
        try await notes(of: [run])[run]?.work.contains { $0.kind == .undo } == true
    }

    private func wholeAccount(ofChild run: String) async throws(RunError) -> TreeAccount {
        var tree = Tree(child: run)
        tree.mostRuns = .max
        return try await account(of: tree)
    }
}
