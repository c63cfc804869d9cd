import HoldfastRuntime

/// The account of some runs and of all that they have led to: their children, the runs that their effects have started,
/// and the runs as which they have continued. An effect can be undone only together with the runs that it has started.
package struct TreeAccount: Sendable, Hashable {
    /// The most runs that an undo follows from one effect or step.
    package static let most: Int = 200

    /// Each run comes after the one that has led to it.
    package private(set) var runs: [String] = []
    /// The runs that have not ended. Cancelling those without a parent ends all of them.
    package var live: Set<String> = []
    /// The runs that have completed, and whose results the runs above them have used.
    private var completed: Set<String> = []
    /// The runs that have begun to undo their steps, and so list what they leave.
    private var undoing: Set<String> = []
    package var toCancel: [String] = []
    /// The runs that an effect has reported, and that the store does not have.
    package var missing: [String] = []
    package var effects: [RecordedEffect] = []
    package var isIncomplete: Bool = false
    /// Whether one of the runs has steps that it would undo.
    package private(set) var hasOpenUndos: Bool = false
    /// The effects of agents that their tools can undo.
    package private(set) var undoableByTools: [String] = []

    package init() {}

    /// - Parameter isLeftOver: Whether a run above has gone on without the step that has led to this run.
    package mutating func add(_ account: RunAccount, isLeftOver: Bool) {
        runs.append(account.run)
        effects += account.effects
        if !isLeftOver {
            hasOpenUndos = hasOpenUndos || account.hasOpenUndos
            if account.isOfAgent {
                undoableByTools += account.effects.filter { $0.hasUndo && $0.state == .done }.map(\.id)
            }
        }
        if account.isUndoing { undoing.insert(account.run) }
        if account.end?.status == .completed, !isLeftOver { completed.insert(account.run) }
        guard account.end == nil else { return }
        live.insert(account.run)
        if account.request.parent.map(live.contains) != true { toCancel.append(account.run) }
    }

    /// The effects that need their own undo, because no cancellation takes them back.
    var toUndo: [RecordedEffect] {
        effects.filter { effect in
            let isHarmless = effect.state == .undone || effect.onlyStarts || effect.note.isUndo
            return !isHarmless && !(effect.state == .done && effect.undoer.map { live.contains($0.run) } == true)
        }
    }

    /// Why these runs cannot be taken back; nil if they can.
    var obstacle: String? {
        if isIncomplete { return "it has led to more than \(Self.most) runs" }
        if let run = missing.first { return "it has started the run \(run), which is still in an outbox or is deleted" }
        return toUndo.lazy.compactMap { effect in
            effect.reasonToSkip.map { "its run \(effect.run) has called \(effect.tool), which stays: \($0)" }
        }.first
    }

    /// Names the work of these runs that remains before the effect itself is undone; nil if none does.
    package var remainder: String? {
        obstacle ?? toUndo.first.map { "its run \($0.run) has called \($0.tool), which was not undone" }
            ?? live.min().map { "its run \($0) has not ended" }
    }

    /// The effects that the undo of a step takes back, if these runs are its child and the children of that.
    package var effectsOfStep: [RecordedEffect] { effects.filter { isPartOfStep($0) } }

    /// What a run owes if it has not undone the step whose child and its children these runs are.
    /// - Parameter step: That step.
    package func debts(of step: CallTable.Call) -> [UnfinishedWork] {
        if isIncomplete { return [UnfinishedWork(.undo, step, reason: "it has led to more than \(Self.most) runs")] }
        return effects.filter { staysBehind($0) }.map { effect in
            let remedy = effect.hasUndo ? ": 'holdfast effects undo \(effect.id.shellWord)' undoes it" : ""
            var work = UnfinishedWork(
                .undo, tool: effect.tool, arguments: effect.arguments.text,
                reason: "the child \(effect.run) has made it\(effect.state == .done ? remedy : ", or may have")")
            work.key = UnfinishedWork.key(ofEffect: effect.id)
            work.effect = effect.id
            return work
        }
    }

    private func isPartOfStep(_ effect: RecordedEffect) -> Bool {
        effect.state == .done && !effect.isLeftOver && completed.contains(effect.run)
    }

    /// Whether the effect has an undo that no run of the tree makes, or lists as its own debt.
    private func staysBehind(_ effect: RecordedEffect) -> Bool {
        guard effect.state != .undone, !effect.onlyStarts, !effect.note.isUndo else { return false }
        if let undoer = effect.undoer, live.contains(undoer.run) || undoing.contains(undoer.run) { return false }
        if effect.isLeftOver, effect.isUndoable { return false }
        let isBelowUndo = effect.request.inherited?.undoers.isEmpty == false && completed.contains(effect.run)
        return effect.isUndoable || effect.hasUndo || isBelowUndo
    }
}
