import HoldfastRuntime

/// The account of a run, for a reader that does not execute it.
package struct RunAccount: Sendable {
    package let run: String
    package let request: RunRequest
    let created: WallTime
    /// Nil while the run goes on.
    package let end: RunEnd?
    /// From the last call to the first.
    package var effects: [RecordedEffect] = []
    /// Each with the position of its step, and whether the run has gone on without that.
    package private(set) var children: [(id: String, step: Int, isLeftOver: Bool)] = []
    /// The calls that a person has approved, and that the run has yet to make.
    package private(set) var pendingApprovedTools: [String] = []
    /// Whether the run undoes its steps, or has done so.
    package let isUndoing: Bool
    /// Whether it is the run of an agent, which undoes nothing by itself.
    package let isOfAgent: Bool
    /// The places of the effects' steps, by the ids of the effects.
    private var places: [String: CallPlace] = [:]
    private let steps: StepState

    /// Nil if the journal does not begin with a request.
    package init?(_ entries: [RunEntry], of run: String) {
        guard let first = entries.first, case .created(let request) = first.event else { return nil }
        self.run = run
        self.request = request
        created = first.at
        end = if case .finished(let end)? = entries.last?.event { end } else { nil }
        steps = entries.runKind?.isCode == true ? StepState(replaying: entries) : StepState(callsOfAgent: entries)
        isUndoing = steps.undoing != nil
        isOfAgent = entries.runKind?.isCode != true || entries.runKind?.framework != nil
        pendingApprovedTools = steps.calls.current.filter { $0.outcome == nil && $0.approval.isGiven }.map(
            \.wanted.tool)
        let approvers = Self.approvers(in: entries)
        for entry in steps.account(isOver: end != nil).reversed() {
            if let child = steps.child(at: entry.place, of: run) {
                children.append((child, entry.place.step, steps.calls[entry.place].setAside != nil))
            }
            guard var effect = RecordedEffect(entry, steps.calls, of: run, request, created: first.at) else { continue }
            effect.approvers = approvers[effect.place] ?? []
            effect.undoer = undoer(at: entry.place)
            places[effect.id] = entry.place
            effects.append(effect)
        }
        effects.sort { $0.place > $1.place }
    }

    package var isCancelled: Bool { steps.calls.cancellation != nil || steps.undoing?.end.status == .cancelled }

    package var undoProgress: UndoProgress { steps.undoProgress }

    /// Whether the run has steps that it has yet to undo if it is taken back.
    var hasOpenUndos: Bool { undoProgress == .unfinished || undoProgress == .notBegun && !steps.undoable.isEmpty }

    /// Whether the run is a workflow that may yet undo the effects of its children.
    package var mayTakeBackChildren: Bool {
        !isOfAgent && end?.status != .completed && (end == nil || undoProgress != .finished)
    }

    /// Whether the run has a step for this child, and has not gone on without that step.
    package func hasStep(for child: RunAccount) -> Bool {
        let first = child.request.link?.first ?? child.run
        return children.contains { $0.id == first && !$0.isLeftOver }
    }

    /// The names of the steps that a cancellation would undo.
    package var stepsToUndo: [String] { steps.undoable.map(\.call.tool) }

    /// Notes what a fork has made of the steps whose undos it has taken over; see ``Takeover``.
    /// - Parameter fork: The run's fork, and in later calls each further fork of that.
    package mutating func follow(_ fork: RunAccount) {
        let undos = fork.steps.undos
        let kept = fork.request.steps?.count ?? 0
        for index in effects.indices {
            guard let place = places[effects[index].id] else { continue }
            guard place.step <= kept, fork.steps.calls.contains(place) else {
                places[effects[index].id] = nil
                effects[index].undoer = nil
                effects[index].isLeftOver = true
                continue
            }
            effects[index].undoer = fork.undoer(at: place)
            if undos[place] == .undone { effects[index].state = .undone }
        }
    }

    private func undoer(at place: CallPlace) -> RecordedEffect.Undoer? {
        let call = steps.calls[place]
        guard steps.calls.caller == .program, call.wanted.isUndoable, end?.status != .completed else { return nil }
        // A run that undoes its steps never asks for one again that was set aside.
        return isUndoing && call.setAside != nil ? nil : RecordedEffect.Undoer(run, isOver: end != nil)
    }

    private static func approvers(in entries: [RunEntry]) -> [CallPlace: [String]] {
        var approvers: [CallPlace: [String]] = [:]
        for entry in entries {
            guard case .decided(let place, let decision) = entry.event, case .approve = decision.verdict else {
                continue
            }
            if approvers[place]?.contains(decision.by) != true { approvers[place, default: []].append(decision.by) }
        }
        return approvers
    }
}
