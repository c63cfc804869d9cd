/// Reads the account of a run and of a tree of runs. Lists, undos, unfinished work and erasures all filter it.
extension Effects {
    /// The runs with which a tree begins, and how far it reaches.
    package struct Tree {
        package var roots: [String] = []
        /// The runs that a call says it has started. Only those count that a call with one of `keys` has started.
        package var reported: [String] = []
        package var keys: Set<String> = []
        /// Whether the tree has started runs and forks. Without them, no index and no archive is asked.
        package var hasStartedRuns = true
        package var mostRuns = TreeAccount.most
        /// Leaves a run out, with all that it has led to.
        package var excludes: @Sendable (RunRequest) -> Bool = { _ in false }

        package init(roots: [String]) { self.roots = roots }

        /// A child and its children.
        package init(child: String) {
            roots = [child]
            hasStartedRuns = false
        }

        /// All that a step has led to.
        package init(_ starts: StepStarts) {
            roots = [starts.child].compactMap(\.self)
            reported = starts.runs
            keys = starts.keys
        }
    }

    /// The account of one run, with what forks, operators and the runs above have undone.
    /// - Parameter isWhole: Whether to read all of very large results.
    package func account(of run: String, isWhole: Bool = false) async throws(RunError) -> RunAccount? {
        let store = try await runs.store.holding(run)
        var entries = try await store.entries(of: run)
        if isWhole { entries = try await store.completed(entries, of: run) }
        guard var account = RunAccount(entries, of: run) else { return nil }
        guard !account.effects.isEmpty, let record = try await store.record(of: run) else { return account }
        var last = account
        while let fork = try await fork(of: last, last.run == run ? record : nil, in: store) {
            account.follow(fork)
            last = fork
        }
        let above = last.end?.status == .completed ? try await undoer(above: account.request) : nil
        for index in account.effects.indices {
            switch record.undos[account.effects[index].place.description] {
            case .byParent?: account.effects[index].state = .undone
            case .byRun?, nil: break
            case let mark?:
                account.effects[index].undoMark = mark
                if mark == .done { account.effects[index].state = .undone }
            }
            if account.effects[index].undoer == nil, !account.effects[index].isLeftOver {
                account.effects[index].undoer = above
            }
        }
        return account
    }

    package func account(of tree: Tree) async throws(RunError) -> TreeAccount {
        var found = TreeAccount()
        let starters = Set(tree.keys.compactMap(AgentRuns.run(ofCall:)))
        var seen = starters
        var open = try await confirmed(tree.reported, by: tree.keys, &found).map { (id: $0, isLeftOver: false) }
        open += tree.roots.reversed().map { ($0, false) }
        while let (id, isLeftOver) = open.popLast(), !found.isIncomplete {
            // A run whose journal has an end has no further effects.
            guard seen.insert(id).inserted, let account = try await account(of: id), !tree.excludes(account.request)
            else { continue }
            found.add(account, isLeftOver: isLeftOver)
            found.isIncomplete = found.runs.count > tree.mostRuns
            var next = account.children.map { ($0.id, $0.isLeftOver) }
            if let successor = account.end?.successor {
                next += [successor, try await runs.latest(of: id)].map { ($0, false) }
            }
            if tree.hasStartedRuns {
                let effects = try await completed(account.effects)
                found.effects.replaceSubrange((found.effects.count - effects.count)..., with: effects)
                for effect in effects {
                    let reported = effect.reportedRuns.filter { !effect.startedRuns.contains($0) }
                    next += try await (effect.startedRuns + confirmed(reported, by: [effect.key], &found)).map {
                        ($0, false)
                    }
                }
                if account.end?.status != .completed, let fork = try await runs.store.holding(id).record(of: id)?.fork {
                    next.append((fork, false))
                }
                var children = RunFilter()
                children.parent = id
                next = try await allRuns(matching: children).map { ($0.info.id, false) } + next
            }
            open += next.map { ($0, $1 || isLeftOver) }
        }
        found.toCancel.sort()
        return found
    }

    /// - Parameter effect: It must be ``completed(_:)``.
    package func account(startedBy effect: RecordedEffect) async throws(RunError) -> TreeAccount {
        var tree = Tree(roots: effect.startedRuns)
        tree.reported = effect.reportedRuns.filter { !effect.startedRuns.contains($0) }
        tree.keys = [effect.key]
        return try await account(of: tree)
    }

    /// Adds the effects with an undo that stay in the children of a run whose own steps should not remain.
    package func addDebts(ofChildrenOf run: String, _ state: StepState, to end: inout RunEnd) async throws(RunError) {
        for entry in state.account(isOver: true) {
            let step = state.calls[entry.place]
            guard end.owesUndo(of: step, at: entry.place),
                let child = state.child(at: entry.place, of: run) ?? step.namedRun,
                // The run's own account has a step whose undo stands for the whole child.
                !step.wanted.isUndoable || step.state(isOver: true) != .done
            else { continue }
            let debts = try await account(of: Tree(child: child)).debts(of: step)
            end.unfinished += debts
            end.notUndone.insert(contentsOf: debts.map(\.tool), at: 0)
        }
    }

    /// Those of the runs that a call with one of these keys has started. A run that existed before is no part of it.
    private func confirmed(
        _ reported: [String], by keys: Set<String>, _ found: inout TreeAccount
    ) async throws(RunError) -> [String] {
        var started: [String] = []
        for id in reported {
            let first = try await runs.store.holding(id).entries(of: id, after: 0, limit: 1).first
            if first == nil { found.missing.append(id) }
            guard case .created(let request)? = first?.event, let key = request.startedIn?.key else { continue }
            if keys.contains(key) { started.append(id) }
        }
        return started
    }

    /// The fork that owns the undos of a run's first steps. Up to 0.7.0, only the end of the original has its id.
    private func fork(
        of account: RunAccount, _ known: RunRecord?, in store: RunStore
    ) async throws(RunError) -> RunAccount? {
        guard let end = account.end else { return nil }
        var record = known
        if record == nil { record = try await store.record(of: account.run) }
        guard let id = record?.fork ?? end.successor,
            case .created(let request)? = try await store.entries(of: id, limit: 1).first?.event,
            request.originals.last == account.run, request.steps != nil
        else { return nil }
        return RunAccount(try await store.entries(of: id), of: id)
    }

    /// The nearest run above that may yet undo the step to which a completed child belongs.
    private func undoer(above request: RunRequest) async throws(RunError) -> RecordedEffect.Undoer? {
        for first in (request.inherited?.undoers ?? []).reversed() {
            let store = try await runs.store.holding(first)
            var record = try await store.record(of: first)
            while let fork = record?.fork { record = try await store.record(of: fork) }
            guard let record, record.status != .completed else { continue }
            // A run that has made all its undos has listed what it has left.
            if record.status.isOver, try await store.entries(of: record.run).undoProgress == .finished { continue }
            return RecordedEffect.Undoer(record.run, isOver: record.status.isOver)
        }
        return nil
    }
}
