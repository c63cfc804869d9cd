/// Finds the runs that an erasure must neither cancel nor delete without being forced to.
extension AgentRuns {
    /// - Parameter runs: An owner's runs.
    /// - Returns: for each of those runs, what it owes in words.
    func debts(of runs: [RunInfo]) async throws(RunError) -> [String: [String]] {
        var debts: [String: [String]] = [:]
        let notes = try await effects.notes(of: runs.filter(\.status.isOver).map(\.id))
        let active = Dictionary(runs.filter { !$0.status.isOver }.map { ($0.id, $0) }) { $1 }
        for run in runs {
            guard run.status.isOver else {
                let own = try await owed(byActive: run.id, beside: Set(active.keys))
                if !own.isEmpty { debts[run.id, default: []] += own }
                continue
            }
            for work in try await owed(byEnded: run, hasNote: notes[run.id] != nil) {
                debts[run.id, default: []].append(work.summary)
                // An operator needs the child's journal to undo its effect.
                guard let child = work.effect.flatMap(Self.run(ofCall:)), child != run.id else { continue }
                debts[child, default: []].append("the run \(run.id) has not undone its call \(work.tool)")
            }
        }
        // A cancellation goes down from a parent to its children, and a parent needs their results.
        func line(_ id: String) -> [String] {
            Array(sequence(first: id) { active[$0]?.parent }.prefix(active.count + 1))
        }
        let owing = active.keys.filter { debts[$0] != nil }.sorted()
        for id in owing {
            for above in line(id) where active[above] != nil && debts[above] == nil {
                debts[above] = ["it waits for the run \(id)"]
            }
        }
        for run in runs where debts[run.id] == nil {
            guard let above = run.parent.flatMap({ line($0).first { active[$0] != nil && debts[$0] != nil } }) else {
                continue
            }
            debts[run.id] = ["it is a part of the run \(above)"]
        }
        // The other runs of the owner are cancelled, and make their undos, before any record is deleted.
        let parents = Dictionary(runs.map { ($0.id, $0.parent) }) { $1 }
        func goes(_ id: String) -> Bool { parents[id] != nil && debts[id] == nil }
        for run in runs where run.status.isOver && debts[run.id] == nil {
            guard !sequence(first: run.id, next: { parents[$0] ?? nil }).prefix(runs.count + 1).allSatisfy(goes),
                let keeper = try await effects.keeper(of: run.id), !goes(keeper.run)
            else { continue }
            debts[run.id] = [keeper.reason]
        }
        return debts
    }

    private func owed(byEnded run: RunInfo, hasNote: Bool) async throws(RunError) -> [UnfinishedWork] {
        if hasNote { return try await effects.unfinished(of: run.id)?.work ?? [] }
        guard run.status != .completed else { return [] }
        // Releases before 0.7.0 have left no note.
        let end: RunEnd?
        do { end = try await self.end(of: run.id) } catch {
            guard case .notFound = error else { throw error }
            return []
        }
        guard let end, end.unfinished.isEmpty else { return [] }
        return end.notUndone.map { UnfinishedWork(.undo, tool: $0) }
    }

    /// - Parameter others: The owner's active runs, which undo their steps when they are cancelled.
    private func owed(byActive run: String, beside others: Set<String>) async throws(RunError) -> [String] {
        guard let account = try await effects.account(of: run), !account.isCancelled else { return [] }
        let request = account.request
        let approved = account.pendingApprovedTools.map { "it has yet to make the approved call \($0)" }
        guard request.parent == nil, let key = request.startedIn?.key, let starter = Self.run(ofCall: key) else {
            return approved
        }
        let effect = try await effects.effects(of: starter).first { $0.key == key }
        if let effect, effect.state == .undone || effect.onlyStarts { return approved }
        if let undoer = effect?.undoer, others.contains(undoer.run) { return approved }
        return approved + ["it carries out \(effect?.tool ?? "a call") of the run \(starter)"]
    }
}
