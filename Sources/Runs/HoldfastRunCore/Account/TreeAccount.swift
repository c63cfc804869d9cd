import HoldfastRuntime

/// The account of some runs and of all that they have led to: their children, the runs that their effects have started,
/// and the runs as which they have continued. An effect can be undone only together with the runs that it has started.
package struct TreeAccount: Sendable, Hashable {
    /// Something that an agent has done, and that a workflow above takes back.
    package enum Part: Sendable, Hashable {
        case effect(String)
        case workflow(String)
    }

    /// The most runs that an undo follows from one effect or step.
    package static let most: Int = 200

    /// Each run comes after the one that has led to it.
    package private(set) var runs: [String] = []
    /// The runs that have not ended. Cancelling those without a parent ends all of them.
    package var live: Set<String> = []
    /// The runs that have completed, and whose results the runs above them have used.
    private var completed: Set<String> = []
    /// The runs that have made all their undos, and so list what they leave.
    private var undone: Set<String> = []
    /// The runs that have begun to undo their steps, and those below them.
    private var undoing: Set<String> = []
    /// The agents that have no workflow of the tree above them, and when each workflow right below them was created.
    private var agents: Set<String> = []
    private var workflowsOfAgents: [String: WallTime] = [:]
    /// An effect that a plan has undone, although the runs above it still count on it.
    package private(set) var retracted: RecordedEffect?
    package var toCancel: [String] = []
    /// The runs that an effect has reported, and that the store does not have.
    package var missing: [String] = []
    package var effects: [RecordedEffect] = []
    package var isIncomplete: Bool = false
    /// Whether one of the runs has steps that it would undo.
    package private(set) var hasOpenUndos: Bool = false
    /// Whether an agent has an effect that its tool can undo.
    package private(set) var hasUndosOfTools: Bool = false

    package init() {}

    /// - Parameter isLeftOver: Whether a run above has gone on without the step that has led to this run.
    package mutating func add(_ account: RunAccount, isLeftOver: Bool) {
        let parent = account.request.parent
        if account.isUndoing || parent.map(undoing.contains) == true { undoing.insert(account.run) }
        if account.undoProgress == .finished { undone.insert(account.run) }
        if !isLeftOver {
            hasOpenUndos = hasOpenUndos || account.hasOpenUndos
            hasUndosOfTools =
                hasUndosOfTools || account.isOfAgent && account.effects.contains(where: \.awaitsUndoOfTool)
            if !undoing.contains(account.run), retracted == nil {
                retracted = account.effects.last { $0.isUndoneByPlan && !$0.isLeftOver }
            }
            if account.isOfAgent, runs.isEmpty || parent.map(agents.contains) == true {
                agents.insert(account.run)
            } else if parent.map(agents.contains) == true {
                workflowsOfAgents[account.run] = account.created
            }
        }
        runs.append(account.run)
        effects += account.effects
        if account.end?.status == .completed, !isLeftOver { completed.insert(account.run) }
        guard account.end == nil else { return }
        live.insert(account.run)
        if parent.map(live.contains) != true { toCancel.append(account.run) }
    }

    /// The parts of the agent with which the tree begins, from the newest to the oldest.
    package var partsOfAgent: [Part] {
        let calls = effects.filter { agents.contains($0.run) && $0.awaitsUndoOfTool }.map {
            ($0.time, Part.effect($0.id))
        }
        let workflows = workflowsOfAgents.sorted { $0.key < $1.key }.map { ($0.value, Part.workflow($0.key)) }
        return (calls + workflows).sorted { $0.0 > $1.0 }.map(\.1)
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
            let origin = "the child \(effect.run) has made it\(effect.state == .done ? "" : ", or may have")"
            let failure = effect.undoFailure.map { "its undo in the child \(effect.run) has failed: \($0)" }
            var work = UnfinishedWork(
                .undo, tool: effect.tool, arguments: effect.arguments.text, reason: failure ?? origin)
            work.concern(effect: effect.id)
            return work
        }
    }

    private func isPartOfStep(_ effect: RecordedEffect) -> Bool {
        effect.state == .done && !effect.isLeftOver && completed.contains(effect.run)
    }

    /// Whether the effect has an undo that no run of the tree makes, or lists after its last undo.
    private func staysBehind(_ effect: RecordedEffect) -> Bool {
        guard effect.state != .undone, !effect.onlyStarts, !effect.note.isUndo else { return false }
        if let undoer = effect.undoer, live.contains(undoer.run) || undone.contains(undoer.run) { return false }
        if effect.isLeftOver, effect.isUndoable { return false }
        let isBelowUndo = effect.request.inherited?.undoers.isEmpty == false && completed.contains(effect.run)
        return effect.isUndoable || effect.hasUndo || isBelowUndo
    }
}

extension RecordedEffect {
    fileprivate var awaitsUndoOfTool: Bool { hasUndo && state == .done }
}
