/// One call of a run's account.
package struct AccountEntry: Sendable {
    package let place: CallPlace
    package let state: CallState
}

/// The account of one run. The list of effects, the undo, the unfinished work and the reports to a parent filter it.
extension RunProjection {
    /// Each call once, in the order of the journal. A step that another one has taken over is left out.
    package func account(isOver: Bool) -> [AccountEntry] {
        let undos = undos
        var entries: [AccountEntry] = []
        for (position, step) in calls.steps.enumerated() {
            for index in step.indices where step[index].setAside != .repeated {
                let place = CallPlace(step: position + 1, index: index)
                let own = step[index].state(isOver: isOver)
                entries.append(AccountEntry(place: place, state: own.mayRemain ? undos[place] ?? own : own))
            }
        }
        return entries
    }

    /// Whether an effect stays that the run's journal could undo.
    package var hasEffectsWithUndos: Bool {
        account(isOver: true).contains { entry in
            let call = calls[entry.place]
            return entry.state.mayRemain && (call.wanted.isUndoable || call.attempts.effect?.note.undo != nil)
        }
    }

    /// The report of a run that has not completed.
    package func effects(isPure: (CallTable.Call) -> Bool) -> RunEffects {
        var effects = RunEffects()
        for entry in account(isOver: true) where entry.state.mayRemain && !isPure(calls[entry.place]) {
            let call = calls[entry.place]
            let words = "\(call.wanted.tool) \((call.approval.edited?.text ?? call.wanted.arguments).prefix(200))"
            if call.state(isOver: true) == .done {
                effects.done.append(words)
            } else if case .failed? = call.outcome {
                effects.done.append("\(words) (perhaps, or in part)")
            } else {
                effects.uncertain.append(words)
            }
        }
        return RunEffects(done: RunEffects.cut(effects.done), uncertain: RunEffects.cut(effects.uncertain))
    }

    /// The child that a call has started, or may have started before its worker ended.
    package func child(at place: CallPlace, of run: String) -> String? {
        keyOfChild(at: place, of: run).map(ToolContext.childID(ofCall:))
    }

    /// The idempotency key after which that child is named.
    package func keyOfChild(at place: CallPlace, of run: String) -> String? {
        let call = calls[place]
        guard call.attempts.effect == nil, call.attempts.awaitedRun != nil || call.stage == .begun else { return nil }
        return keys(at: place, of: run).first {
            call.attempts.awaitedRun == nil || ToolContext.childID(ofCall: $0) == call.attempts.awaitedRun
        }
    }

    /// The idempotency keys that a call may have had, the run's own first. A fork has the steps of its originals.
    func keys(at place: CallPlace, of run: String) -> [String] {
        ([run] + (request?.originals ?? [])).map { "\($0):\(calls[place].keyPlace ?? place)" }
    }
}
