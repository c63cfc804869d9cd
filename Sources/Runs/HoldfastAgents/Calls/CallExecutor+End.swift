import HoldfastRuntime

extension CallExecutor {
    /// Ends the run. Nothing that it waits for starts afterwards.
    ///
    /// - Parameters:
    ///   - orders: Those of the table's last position, if they are known.
    ///   - isPure: Whether the tool of this name is known to have no effect.
    ///   - memory: Returns the thread's memory after the run.
    ///   - marks: Further marks for the last entry.
    /// - Returns: nil if nothing was written, because a message or a cancellation may have arrived.
    mutating func finish(
        _ wanted: RunEnd, _ orders: [CallOrder], isPure: (String) -> Bool, marks: [EntryMark] = [],
        memory: (State) async throws(RunError) -> RunMemory.Stored? = { _ in nil }
    ) async throws(RunError) -> RunStatus? {
        await flushOutput()
        if try await giveUpReservations() { return nil }
        let news: [RunEntry] = try await journal.news()
        apply(news)
        guard news.isEmpty else { return nil }
        var end: RunEnd = wanted
        if let reason = state.calls.cancellation {
            end = RunEnd(cancelledBecause: reason, text: wanted.text)
            if wanted.hasUndone, wanted.status == .cancelled { end.reason = wanted.reason }
            end.notUndone = wanted.notUndone
            end.unfinished = wanted.unfinished
            end.hasUndone = wanted.hasUndone
        }
        try await abandonWaits(orders, because: state.calls.cancellation ?? end.reason, sparingRuns: end.isChanged)
        let successor: Successor? = end.next.flatMap { state.successor(of: run, $0) }
        if let successor { (end.successor, end.reason) = (successor.id, "continued as \(successor.id)") }
        end.unused = wanted.unused + (successor == nil ? state.unread : []) + state.calls.unusedApprovals
        // A workflow learns of such a conflict from its agent.
        if state.calls.caller == .model || state.summary.framework != nil {
            end.noteIgnoredConflicts(in: state.calls, hasParent: state.request?.parent != nil)
        }
        if end.status != .completed, state.request?.parent != nil || state.request?.undoes != nil {
            end.effects = state.effects { isPure($0.wanted.tool) }
        }
        if end.status == .failed, end.effects != nil, end.conflict == nil, state.calls.caller == .program {
            end.conflict = state.calls.current.lazy.compactMap(\.refusal).first
        }
        // The parent must not take this end for a failure without any effect.
        if state.request?.link != nil { end.effects?.done.insert("the steps of the runs that it continues", at: 0) }
        state.addUnfinishedWork(to: &end, of: run, isPure: isPure)
        let last: RunEvent = .finished(end)
        var finished: State = state
        finished.apply(last, at: runtime.wallTime)
        let memory = try await memory(finished)
        var marks = state.calls.openQuestions.map(EntryMark.closesQuestion) + marks
        if case let keys = state.settledKeys(of: run), !keys.isEmpty { marks.append(.settles(keys)) }
        if !end.unfinished.isEmpty { marks.append(.owes(end.unfinished)) }
        if state.request?.parent != nil, state.hasEffectsWithUndos { marks.append(.isUndoable) }
        var events: [(event: RunEvent, marks: [EntryMark])] = [(last, marks)]
        if let carried = try await carriedReads(at: end, isRemembered: memory != nil) { events.insert(carried, at: 0) }
        let answer: RunJournal.Answer = try await journal.finish(
            events, as: end.status, memory: memory?.json, successor: successor,
            summary: state.summary.adding(memory?.usage ?? TokenUsage()))
        guard case .written = answer else {
            apply(try await journal.news())
            return nil
        }
        state = finished
        try await closeClaims(of: Array(state.calls.current.indices))
        return end.status
    }

    /// Cancels the runs and the waiting jobs that calls still wait for, and records the results that have arrived, so
    /// that no later run repeats their calls.
    /// - Parameter sparingRuns: Set if the run ends without undoing anything. A cancelled child would undo its steps.
    mutating func abandonWaits(
        _ orders: [CallOrder], because reason: String, sparingRuns: Bool
    ) async throws(RunError) {
        for (index, call) in state.calls.current.enumerated() {
            guard case .deferred(let wait) = call.stage else { continue }
            if sparingRuns, case .run = wait { continue }
            try await store.cancel(wait, of: run, at: state.calls.keyPlace(of: index), reason: reason)
            guard orders.indices.contains(index), let result = try await result(of: wait, index, orders[index].tool)
            else { continue }
            switch (result.outcome, wait) {
            case (.succeeded(let value), _):
                record(state.calls.end(index, orders[index], .returned(value), spent: result.spent), about: index)
            case (.failed(let message), .job):
                record(state.calls.end(index, orders[index], .failed(message), spent: result.spent), about: index)
            // The call stays open, so that resuming the run resumes its child too.
            default: break
            }
        }
    }
}
