/// The rule for what a run owes at its end. It has no effects.
extension RunProjection {
    /// Adds the debts in the run's account to its end.
    /// - Parameter end: Its ``RunEnd/unfinished`` has what the undos have found in other runs.
    package func addUnfinishedWork(to end: inout RunEnd, of run: String, isPure: (String) -> Bool) {
        guard let request else { return }
        if let effect = request.undoes {
            let tool = (try? JSONValue(text: request.input))?["tool"]?.string ?? ""
            var work = UnfinishedWork(.undo, tool: tool, arguments: JSONValue.string(effect).text, reason: end.reason)
            work.concern(effect: effect)
            return end.unfinished = end.status == .completed ? [] : [work]
        }
        var unmade: [UnfinishedWork] = []
        var undos: [UnfinishedWork] = []
        var unknown: [UnfinishedWork] = []
        for entry in account(isOver: true) {
            let call = calls[entry.place]
            guard call.wanted.role == nil else { continue }
            if let reason = reasonToUndo(entry, at: end) {
                var work = UnfinishedWork(.undo, call, reason: reason)
                if let attempt = call.attempts.effect { work.concern(effect: "\(run):\(attempt.place)") }
                undos.append(work)
            } else if case .unknown(let reason) = entry.state, !call.approval.isDeclined, call.isDoubtOfEffect() {
                unknown.append(UnfinishedWork(.unknownOutcome, call, reason: reason))
            }
            if case .approved(let failure) = entry.state, !isPure(call.wanted.tool), !calls.areApprovalsWithdrawn {
                var work = UnfinishedWork(
                    .approvedCall, call, reason: failure ?? "the run ended before the call: \(end.reason)")
                work.key = key(of: call, in: run)
                // A second approval of the same call takes the place of the first one.
                unmade.removeAll { $0.key == work.key }
                unmade.append(work)
            } else if !unmade.isEmpty, call.settlesDebt {
                unmade.removeAll { [key = key(of: call, in: run)] in $0.key == key }
            }
        }
        end.notUndone = undos.reversed().map(\.tool) + end.notUndone
        end.unfinished = unmade + undos.reversed() + end.unfinished + unknown
    }

    /// Why a step with an undo is listed; nil if the run leaves it rightly.
    private func reasonToUndo(_ entry: AccountEntry, at end: RunEnd) -> String? {
        let call = calls[entry.place]
        guard call.wanted.isUndoable, entry.state.mayRemain, end.owesUndo(of: call, at: entry.place) else { return nil }
        if case .undoFailed(let reason) = entry.state { return reason }
        guard entry.state == .done else {
            // A child that has not completed undoes its own steps.
            return call.isOfChild ? nil : "the step may have taken effect, and was not undone"
        }
        if call.setAside != nil { return "the code has not asked for the step again since the run was rewound" }
        if let fork = end.fork { return "the fork \(fork.id) has not kept the step" }
        return "the run has ended before its undo"
    }

    /// The keys of the work that this run has done, and that another one may list: the approved calls of its
    /// conversation, and the undos that its parent has taken over.
    package func settledKeys(of run: String) -> [String] {
        var keys: [String] = []
        if request?.thread != nil {
            let settled = calls.steps.joined().filter {
                $0.approval.isDeclined || $0.approval.isGiven && $0.settlesDebt
            }
            keys += settled.map { key(of: $0, in: run) }
        }
        guard request?.parent != nil else { return keys }
        let undone = undos.filter { $0.value == .undone }.keys.sorted().compactMap { calls[$0].attempts.effect }
        return keys + undone.map { UnfinishedWork.key(ofEffect: "\(run):\($0.place)") }
    }

    /// Is the same for equal calls of one conversation, or of one run without a conversation.
    private func key(of call: CallTable.Call, in run: String) -> String {
        let arguments = call.approval.edited ?? (try? JSONValue(text: call.wanted.givenArguments)) ?? .null
        let parts: JSONValue = [
            request?.thread.map(JSONValue.string) ?? [.string(run)], .string(call.wanted.tool), arguments,
        ]
        return RunNames.digest(parts.text)
    }
}

extension CallTable.Call {
    /// Whether an equal call that a person has approved earlier is no longer owed.
    fileprivate var settlesDebt: Bool { approval.isDeclined || state(isOver: true) == .done }
}

extension RunEnd {
    /// Whether the effect of a step should not remain after this end.
    package func owesUndo(of call: CallTable.Call, at place: CallPlace) -> Bool {
        if let fork { return place.step > fork.keptPositions }
        return hasUndone || call.setAside != nil && status == .completed
    }
}
