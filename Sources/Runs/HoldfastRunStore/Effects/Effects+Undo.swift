import Foundation
import HoldfastRuntime

extension Effects {
    /// The dry run of an undo of all effects that match. It changes nothing.
    /// - Throws: ``RunError``, also `invalid` for more than 2,000 effects.
    public func planUndo(of filter: EffectFilter) async throws(RunError) -> UndoPlan {
        var found: [String: RecordedEffect] = [:]
        var cursor: String?
        repeat {
            let page: EffectPage = try await list(filter, before: cursor, limit: 500)
            // An undo is an effect too, which would be in each later plan for the same customer or time.
            for effect in page.effects where effect.request.undoes == nil { found[effect.id] = effect }
            try Self.check(count: found.count)
            cursor = page.next
        } while cursor != nil
        return try await plan(withWorkflowsAbove(Array(found.values)))
    }

    /// The dry run of an undo of the effects with these ids.
    /// - Throws: ``RunError``
    public func planUndo(of ids: [String]) async throws(RunError) -> UndoPlan {
        try Self.check(count: ids.count)
        return try await plan(withWorkflowsAbove(find(ids)))
    }

    /// Starts the run that undoes each effect of a plan once, from the newest to the oldest. Switches and caps do not
    /// hold it. Its result is JSON with the ids of the `undone` effects, and the `skipped` ones with their reasons.
    /// Those of them whose undo went wrong have `failed`.
    ///
    /// - Returns: the id of that run, which is ``UndoPlan/id``. The same plan starts it only once.
    /// - Throws: ``RunError``
    @discardableResult
    public func undo(_ plan: UndoPlan, by: String = "") async throws(RunError) -> String {
        try await start(plan.orders, id: plan.id, by: by)
        return plan.id
    }

    /// Starts the run that undoes these effects for the workflow above them. It stops at the first one that stays.
    package func undo(_ ids: [String], as id: String, for workflow: String) async throws(RunError) {
        var orders = try await plan(find(ids)).orders
        for index in orders.indices { orders[index].stopsPlan = true }
        try await start(orders, id: id, by: "the run \(workflow)")
    }

    /// Those of these effects that an operator can undo now.
    func undoable(among ids: [String]) async throws(RunError) -> Set<String> {
        var found: [RecordedEffect] = []
        for (run, own) in Dictionary(grouping: ids, by: { AgentRuns.run(ofCall: $0) ?? "" }) {
            found += try await effects(of: run).filter { $0.hasUndo && own.contains($0.id) }
        }
        return Set(try await withWorkflowsAbove(found).filter { $0.reasonToSkip == nil }.map(\.id))
    }

    private func start(_ orders: [UndoOrder], id: String, by: String) async throws(RunError) {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        let input: Data
        do { input = try encoder.encode(orders) } catch { throw .invalid("\(error)") }
        var request = RunRequest(agent: UndoOrder.runName, input: String(decoding: input, as: UTF8.self))
        request.kind = RunKind(.replayed)
        request.isInternal = true
        if try await runs.start(request, id: id, by: by).isNew {
            Audit.record(.undo, run: id, by: by, ["effects": "\(orders.count)"])
        }
    }

    /// Starts an undo for somebody who has seen its dry run in an earlier request.
    /// - Parameter plan: Makes the plan again.
    /// - Throws: `wrongState` if that is another one now.
    package func undo(
        confirmed id: String, by: String, plan: () async throws -> UndoPlan
    ) async throws -> String {
        // Once the run has begun, the same selection gives another plan.
        if try await runs.currentInfo(id)?.agent == UndoOrder.runName { return id }
        let current: UndoPlan = try await plan()
        guard current.id == id else {
            throw RunError.wrongState("the effects are no longer those of the plan \(id.excerpt): make a new dry run")
        }
        return try await undo(current, by: by)
    }

    private func plan(_ effects: [RecordedEffect]) async throws(RunError) -> UndoPlan {
        var started: [String: TreeAccount] = [:]
        var undoRuns: [String] = []
        var open = effects
        while let effect = open.popLast() {
            guard effect.hasUndo, started[effect.id] == nil else { continue }
            undoRuns.append(effect.undoRun)
            started[effect.id] = try await account(startedBy: effect)
            open += started[effect.id]?.effects ?? []
        }
        let times = Dictionary(try await runs.listed(undoRuns).map { ($0.info.id, $0.info.updated) }) { $1 }
        let plan = UndoPlan(effects, started: started, attempts: times)
        try Self.check(count: plan.items.count)
        return plan
    }

    private static func check(count: Int) throws(RunError) {
        guard count > UndoPlan.most else { return }
        throw .invalid("one undo takes at most \(UndoPlan.most) effects: select a shorter time, and the latest first")
    }
}
