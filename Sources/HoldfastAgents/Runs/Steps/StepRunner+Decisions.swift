import HoldfastRuntime

/// When a step may begin, and what follows from its outcome.
extension StepRunner {
    /// The number of the next attempt. Nil if the step waits or has ended.
    mutating func attempt(_ place: CallPlace, _ order: StepOrder) async throws(RunError) -> Int? {
        guard let call = state[place] else { return nil }
        switch call.stage {
        case .ready(let attempt):
            guard order.isQuestion || order.tool.approval.isNeeded(for: order.arguments) else { return attempt }
            ask(place, order, .permission, expires: order.tool.approval.expires)
            return nil
        case .asking(let question, _):
            guard let expires = question.expires, expires <= runtime.wallTime else { return nil }
            let report = order.isQuestion ? StepOrder.Report.decided(nil) : .failed("nobody allowed the step in time")
            end(place, order, report, mark: "\(place)")
            return nil
        case .decided(let decision, let question, let attempt):
            return follow(decision, question, attempt, place, order)
        case .begun(let attempt):
            if order.tool.effect.isRepeatable { return attempt + 1 }
            doubt(place, order, "the worker ended or lost the run while the step was executed")
            return nil
        case .deferred(.until(let time, _), let attempt): return time <= runtime.wallTime ? attempt + 1 : nil
        case .deferred(let wait, _):
            guard looks.isDue(place), let (outcome, spent) = try await store.take(wait, for: run, at: place) else {
                return nil
            }
            switch outcome {
            case .succeeded(let value): end(place, order, .returned(value), spent: spent)
            case .failed(let message), .unknown(let message): end(place, order, .failed(message), spent: spent)
            }
            return nil
        case .doubtful(let message, _):
            ask(place, order, .unknownOutcome(message), expires: nil)
            return nil
        case .ended: return nil
        }
    }

    mutating func ended(_ place: CallPlace, _ order: StepOrder, _ outcome: ToolOutcome) async throws(RunError) {
        switch outcome {
        case .succeeded(let value): end(place, order, .returned(value))
        case .failed(let message): end(place, order, .failed(message))
        case .later(let wait, let attempt):
            try await store.follow(wait, for: run, at: place)
            record(.deferred(place, wait, attempt: attempt))
        // When the worker stops, the step stays recorded as begun. The next worker decides by its effect.
        case .unknown where Task.isCancelled: return
        case .unknown(let message, _):
            if order.tool.effect == .pure { end(place, order, .failed(message)) } else { doubt(place, order, message) }
        }
    }

    private mutating func follow(
        _ decision: RunDecision, _ question: RunQuestion, _ attempt: Int, _ place: CallPlace, _ order: StepOrder
    ) -> Int? {
        if order.isQuestion {
            end(place, order, .decided(decision))
            return nil
        }
        switch decision.verdict {
        case .approve: return attempt + 1
        case .deny(let reason): end(place, order, .failed("a person refused the step: \(reason)"))
        case .settle(let result): end(place, order, .returned(result))
        }
        return nil
    }

    private mutating func ask(
        _ place: CallPlace, _ order: StepOrder, _ reason: RunQuestion.Reason, expires: Duration?
    ) {
        let due = expires.map { runtime.wallTime.advanced(by: $0) }
        let arguments = state[place]?.edited ?? order.arguments
        let question = RunQuestion(reason: reason, tool: order.tool.name, arguments: arguments, expires: due)
        record(.asked(place, question), mark: "\(place)")
    }

    /// The step may or may not have taken effect.
    private mutating func doubt(_ place: CallPlace, _ order: StepOrder, _ message: String) {
        if order.tool.effect == .unprotected(onUnknown: .fail) {
            record(.ended(place, .unknown(message), spent: TokenUsage()))
        } else {
            ask(place, order, .unknownOutcome(message), expires: nil)
        }
    }

    private mutating func end(
        _ place: CallPlace, _ order: StepOrder, _ report: StepOrder.Report, spent: TokenUsage = TokenUsage(),
        mark: String = ""
    ) {
        var outcome: CallOutcome
        do { outcome = .succeeded(try order.conclude(report)) } catch { outcome = .failed("\(error)") }
        if case .succeeded(let value) = outcome, value.bytes.count > RunJournal.largestResult {
            outcome = .unknown(
                "its result has more than \(RunJournal.largestResult) bytes and is not recorded: store it elsewhere, "
                    + "and return its name")
        }
        record(.ended(place, outcome, spent: spent), mark: mark)
    }
}

extension StepOrder {
    /// The tool as it is called. A pure step that throws an error is tried again, which a model does for itself.
    var runnable: AnyTool {
        guard tool.effect == .pure else { return tool }
        return AnyTool(
            name: tool.name, description: tool.description, parameters: tool.parameters, effect: .idempotent,
            timeLimit: tool.timeLimit, body: tool.call)
    }
}
