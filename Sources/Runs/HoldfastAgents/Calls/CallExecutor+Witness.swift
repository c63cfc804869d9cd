import HoldfastLocks
import HoldfastRuntime

extension CallExecutor {
    /// How long a run waits without a worker before it asks the lock nodes again.
    private static var witnessPause: Duration { .seconds(10) }

    /// Shows attempts to the witness after the journal has them, and before they can take effect.
    /// - Returns: false if none of them may begin. Each then has a result, a question, or the time of its next
    ///   attempt.
    mutating func passWitness(_ attempts: [AgentLoop.PlannedCall], _ orders: [CallOrder]) async throws(RunError) -> Bool
    {
        let effects: [AgentLoop.PlannedCall] = attempts.filter { $0.tool.effect != .pure }
        let (run, began, store): (String, WallTime?, RunStore) = (run, journal.began, store)
        guard !effects.isEmpty else { return true }
        var questions: [Int: LostCalls.Loss] = [:]
        var wait: ToolWait = .until(runtime.wallTime)
        switch try await witness?.mark(effects, of: run, began: began, in: store) {
        case nil: return true
        case .marked(let marks)?:
            var isUsual: Bool = !Task.isCancelled
            for mark in marks {
                let index: Int = mark.place.index
                let answer: LookUp.Answer? = try await lookUpLostCall(like: mark, orders[index])
                if state.calls[index].outcome == nil { questions[index] = witness?.lost.question(before: mark) }
                if let answer { questions[index]?.message += "\nThe look-up \(answer.words)." }
                isUsual = isUsual && answer == nil && questions[index] == nil
            }
            if isUsual { return true }
        case .unavailable(let reason)?:
            if !Task.isCancelled { wait = .until(runtime.wallTime.advanced(by: Self.witnessPause), because: reason) }
        }
        for context in attempts.map(\.context) where state.calls[context.index].outcome == nil {
            let place: CallPlace = state.calls.place(context.index)
            if let loss = questions[context.index] {
                var question: RunQuestion = state.calls.question(
                    context.index, orders[context.index], .unknownOutcome(loss.message))
                question.lostActivations = loss.activations
                record(.asked(place, question), marks: [.opensQuestion(place, label: question.label(at: place))])
            } else {
                record(.deferred(place, wait, attempt: context.attempt))
                recordOutage(of: context.index)
            }
        }
        return false
    }

    /// Looks up a lost call that equals this one, and ends this one if that has taken effect. "Not found" permits
    /// nothing, because the journal no longer knows who made the lost attempts.
    /// - Returns: nil if nothing was looked up.
    private mutating func lookUpLostCall(
        like mark: CallMark, _ order: CallOrder
    ) async throws(RunError) -> LookUp.Answer? {
        guard order.lookUp != nil, let twin = witness?.lost.twin(of: mark) else { return nil }
        let end: LookUpEnd = await lookUpWork(mark.place.index, order, lost: twin.mark)()
        if case .found(let result) = end.answer {
            witness?.lost.close(twin.found)
            try await note(state.calls.settling(end.index, order, with: result, lost: twin.found), after: end, order)
        }
        return end.answer
    }
}
