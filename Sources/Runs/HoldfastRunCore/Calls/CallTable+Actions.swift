package import HoldfastRuntime

/// The rule that a call has its effect once, or a person is asked. It holds for every kind of tool, in agents and in
/// workflows, and has no effects itself.
extension CallTable {
    package enum Action: Sendable {
        indirect case record(JournalEvent)
        /// Begin an attempt with these arguments.
        case begin(JSONValue)
        /// Ask the store for the result.
        case poll(ToolWait)
        /// Ask the other side whether the call has taken effect.
        case lookUp
        /// The call has ended, or waits for a person, a time or an equal call.
        case wait
    }

    /// The next action for a call that is not running in this worker.
    /// - Parameter twin: An earlier equal call, if the tool guards against those.
    package func action(for index: Int, _ order: CallOrder, twin: RepeatGuard.Twin?, now: WallTime) -> Action {
        let call: Call = self[index]
        if call.isWithdrawn, call.outcome == nil, !mayHaveBegun(index, order.tool) {
            return .record(end(index, order, .failed("the code has cancelled the step")))
        }
        if !call.wanted.awaitedEvents.isEmpty { return .wait }
        if let value = order.value, call.outcome == nil {
            return .record(end(index, order, order.mistake.map(CallReport.failed) ?? .returned(value)))
        }
        if let end = order.pauseEnd, call.outcome == nil {
            if case .deferred = call.stage { return .wait }
            let wait = ToolWait.until(end, because: order.outage.map { "the model does not answer: \($0.reason)" })
            return .record(JournalEvent(.deferred(place(index), wait, attempt: call.attempts.count)))
        }
        switch call.stage {
        case .ended: return .wait
        case .ready: return admit(index, order, twin, now)
        case .asking(let question, _):
            return question.expires.map { $0 <= now } == true ? .record(end(index, order, .decided(nil))) : .wait
        case .decided(let decision):
            switch decision.verdict {
            case .approve where !order.isQuestion: return start(index, order, now)
            case .settle(let result) where !order.isQuestion: return .record(end(index, order, .returned(result)))
            case .deny(let reason) where call.attempts.hadUnknownOutcome:
                let refusal: String = "a person refused to repeat the step, which may have taken effect: \(reason)"
                var entry = end(index, order, .failed(refusal), hasActed: true)
                entry.details?.isRefused = true
                return .record(entry)
            default: return .record(end(index, order, .decided(decision)))
            }
        case .begun:
            let mayRepeat: Bool = order.tool.effect.isRepeatable && !order.isExhausted(byInterruptionOf: call)
            if order.tool.isDelegating || mayRepeat { return start(index, order, now) }
            return .record(inquire(index, order, "the worker ended or lost the run while the call was made"))
        case .lookingUp(let plan): return action(for: index, order, plan, now: now)
        case .uncertain(let message): return .record(ask(index, order, .unknownOutcome(message)))
        case .retrying(let time), .deferred(.until(let time, _)): return time <= now ? start(index, order, now) : .wait
        case .deferred(.run) where call.attempts.isAbandoned && order.tool.isDelegating: return start(index, order, now)
        case .deferred(let wait):
            guard call.attempts.isAbandoned else { return .poll(wait) }
            return .record(JournalEvent(.deferred(place(index), wait, attempt: call.attempts.count)))
        }
    }

    /// The entry for the end of an attempt, or of the job or run that it waited for.
    /// - Parameters:
    ///   - stop: A time by which the attempt is known to have stopped sending.
    ///   - retryTime: When the next attempt begins after an unknown outcome. Nil if none follows.
    package func event(
        after outcome: ToolOutcome, spent: TokenUsage, _ index: Int, _ order: CallOrder, stoppedBy stop: WallTime?,
        retryTime: () -> WallTime?
    ) -> JournalEvent {
        let (call, effect): (Call, ToolEffect) = (self[index], order.tool.effect)
        switch outcome {
        case .succeeded(let value): return end(index, order, .returned(value), spent: spent)
        case .failed(let message), .conflict(let message): return end(index, order, .failed(message), spent: spent)
        case .partial(let message): return end(index, order, .failed(message), spent: spent, hasActed: true)
        case .later(let wait): return JournalEvent(.deferred(place(index), wait, attempt: call.attempts.count))
        case .retry(let request):
            guard effect.isRepeatable else { return inquire(index, order, request.reason, stoppedBy: stop) }
            return JournalEvent(
                .retrying(place(index), at: request.time, because: request.reason, attempt: call.attempts.count))
        case .unknown(let message), .diagnosed(let message, _):
            if let time = retryTime() {
                // One traceback is enough for an outage of hours.
                let reason = call.attempts.series.failures == 0 ? message : String(message.prefix { $0 != "\n" })
                return JournalEvent(.retrying(place(index), at: time, because: reason, attempt: call.attempts.count))
            }
            if effect == .pure { return end(index, order, .failed(message), spent: spent) }
            return inquire(index, order, message, stoppedBy: stop)
        }
    }

    /// A call that the code has cancelled goes on by the usual rules if this holds, so that its effect is known.
    private func mayHaveBegun(_ index: Int, _ tool: AnyTool) -> Bool {
        if case .deferred = self[index].stage { return tool.effect != .pure }
        return tool.effect != .pure && mayBeUnderWay(index, tool)
    }

    /// Whether an earlier attempt may have taken effect, or may have started a job or a run.
    package func mayBeUnderWay(_ index: Int, _ tool: AnyTool) -> Bool {
        switch self[index].stage {
        case .begun where tool.isDelegating, .deferred where tool.isDelegating: true
        default: mayHaveActed(index, tool)
        }
    }

    /// Whether an earlier attempt may have taken effect, so that the refusal of another one proves nothing.
    package func mayHaveActed(_ index: Int, _ tool: AnyTool) -> Bool {
        if tool.effect == .pure { return false }
        let call: Call = self[index]
        // A person or a look-up that allows another attempt of an unprotected call has found that it had no effect.
        let isCleared: Bool = call.attempts.doubt == .cleared && !tool.effect.isRepeatable
        // A tool that delegates finds the job or run of an interrupted attempt again.
        if tool.isDelegating { return call.attempts.hadUnknownOutcome && !isCleared }
        return call.stage == .begun || call.attempts.hasOpenDoubt || call.attempts.hadUnknownOutcome && !isCleared
    }

    /// The reasons why the run waits when no call can begin.
    package var waits: OpenWaits {
        var waits: OpenWaits = OpenWaits()
        for index in openIndexes {
            let call: Call = self[index]
            if let blockage = call.blockage {
                waits.add(.until(blockage.until, because: blockage.anonymous.reason), at: place(index))
                continue
            }
            waits.add(events: call.wanted.awaitedEvents, at: place(index))
            switch call.stage {
            case .asking(let question, _): waits.add(question, at: place(index))
            case .deferred(let wait): waits.add(wait, at: place(index))
            case .retrying(let time): waits.add(.until(time, because: "its outcome is unknown"), at: place(index))
            case .lookingUp(let plan): waits.add(lookUp: plan, at: place(index))
            case .ready, .decided, .begun, .uncertain, .ended: break
            }
        }
        return waits
    }

    /// Decides about a call before its first attempt.
    private func admit(_ index: Int, _ order: CallOrder, _ twin: RepeatGuard.Twin?, _ now: WallTime) -> Action {
        if order.mistake != nil { return start(index, order, now) }
        var note: String?
        switch twin {
        case .open?: return .wait
        case .done(_, let result)? where order.tool.onRepeat == .firstResult:
            return .record(JournalEvent(.ended(place(index), .succeeded(result), spent: TokenUsage())))
        case .done(let first, _)?: note = "An equal call (\(first)) has already been made in this run."
        case .uncertain(let first)?: note = "An equal call (\(first)) of this run may have taken effect."
        case nil: break
        }
        let hasApproval: Bool = self[index].history?.approvedDespite.isEmpty == false
        guard note != nil || order.isQuestion || !hasApproval && order.tool.approval.isNeeded(for: order.arguments)
        else { return start(index, order, now) }
        var question: RunQuestion = question(index, order, .permission)
        question.note = note
        question.expires = order.tool.approval.expires.map { now.advanced(by: $0) }
        explainChanges(in: &question, index, order)
        return .record(JournalEvent(.asked(place(index), question)))
    }

    private func start(_ index: Int, _ order: CallOrder, _ now: WallTime) -> Action {
        let (call, tool): (Call, AnyTool) = (self[index], order.tool)
        var (arguments, mistake): (JSONValue, String?) = (order.arguments, order.mistake)
        if let edited = call.approval.edited, mistake == nil {
            do { arguments = try tool.parameters.checked(edited) } catch {
                mistake = "the arguments that a person gave are wrong: \(error)"
            }
        }
        if let mistake {
            // The tool may have started a job or a task, even if that tool is gone now.
            let isUnderWay: Bool = if case .deferred = call.stage { tool.effect != .pure } else { false }
            guard isUnderWay || mayHaveActed(index, tool) else { return .record(end(index, order, .failed(mistake))) }
            return .record(ask(index, order, .unknownOutcome("it cannot be repeated: \(mistake)")))
        }
        // Repeating an attempt is harmless only while the other side remembers its key, or the id of its work.
        let isKeyed: Bool = tool.effect.isKeyed && mayHaveActed(index, tool)
        let since: WallTime? =
            isKeyed
            ? call.attempts.series.began : call.stage == .begun && tool.isDelegating ? call.attempts.lastBegan : nil
        if let since, since.advanced(by: tool.keyLifetime) <= now {
            let message: String = "it began so long ago that the other side may have forgotten its key"
            if order.lookUp != nil { return .record(inquire(index, order, message)) }
            return .record(ask(index, order, .unknownOutcome(message)))
        }
        return .begin(arguments)
    }

    /// The call may or may not have taken effect, and is not repeated without a person.
    func escalate(_ index: Int, _ order: CallOrder, _ message: String) -> JournalEvent {
        let exhaustion = (order.tool.rules.retry ?? order.retry).whenExhausted
        guard order.tool.effect == .unprotected(onUnknown: .fail) || exhaustion != .askHuman else {
            return ask(index, order, .unknownOutcome(message))
        }
        let end: RunEvent = .ended(place(index), .unknown(message), spent: TokenUsage())
        var details = CallDetails(mayHaveTakenEffect: true)
        details.isRefused = exhaustion == .undo
        return JournalEvent(end, details: details)
    }

    private func ask(_ index: Int, _ order: CallOrder, _ reason: RunQuestion.Reason) -> JournalEvent {
        JournalEvent(.asked(place(index), question(index, order, reason)))
    }

    /// The arguments of the call, which a person may have changed.
    package func arguments(of index: Int, _ order: CallOrder) -> JSONValue {
        self[index].approval.edited.map { (try? order.tool.parameters.checked($0)) ?? $0 } ?? order.arguments
    }

    package func question(_ index: Int, _ order: CallOrder, _ reason: RunQuestion.Reason) -> RunQuestion {
        let tool: AnyTool = order.tool
        var question: RunQuestion = RunQuestion(reason: reason, tool: tool.name, arguments: arguments(of: index, order))
        question.number = questionCounts[place(index), default: 0] + 1
        question.approvers = tool.approval.approvers
        question.excludesStarter = tool.approval.excludesStarter
        question.admitsStarter =
            tool.approval.admitsStarter || order.isQuestion || reason != .permission && tool.approval.isNever
        if !order.isQuestion, order.mistake == nil {
            (question.description, question.parameters) = (tool.description, tool.parameters.json)
        }
        return question
    }

    /// - Parameter hasActed: Whether a call that has failed may have had an effect all the same.
    package func end(
        _ index: Int, _ order: CallOrder, _ report: CallReport, spent: TokenUsage = TokenUsage(), hasActed: Bool = false
    ) -> JournalEvent {
        let outcome: CallOutcome = order.conclude(report)
        var details: CallDetails = CallDetails(mayHaveTakenEffect: true)
        if case .succeeded(let result) = outcome { details.layout = order.tool.resultSource?.layout(of: result) }
        if case .failed = outcome {
            details.mayHaveTakenEffect = hasActed
            if case .decided = report { details.isDenied = true }
        }
        return JournalEvent(.ended(place(index), outcome, spent: spent), details: details)
    }
}
