package import HoldfastRuntime

/// The rule for look-ups. "Found" ends a call. "Not found" permits another attempt only if the last one could no longer
/// land when the look-up began. docs/model/lookup.pml checks it.
extension CallTable {
    /// So many look-ups may decide nothing before a person is asked.
    private static let mostTries: Int = 3
    /// Bounds the attempts of a call whose policy counts time instead.
    private static let mostAbsences: Int = 20

    /// The entry for a call whose outcome is unknown, and that no retry follows.
    /// - Parameter stop: A time by which the last attempt is known to have stopped sending.
    func inquire(_ index: Int, _ order: CallOrder, _ reason: String, stoppedBy stop: WallTime? = nil) -> JournalEvent {
        guard let lookUp = order.lookUp else { return escalate(index, order, reason) }
        let quiet: WallTime? = lookUp.landsWithin.flatMap { stop?.advanced(by: $0) }
        return entry(index, .planned(LookUpPlan(reason: reason, quiet: quiet)))
    }

    package func action(for index: Int, _ order: CallOrder, _ plan: LookUpPlan, now: WallTime) -> Action {
        if order.lookUp == nil { return .record(escalate(index, order, plan.reason)) }
        return plan.due.map { $0 > now } == true ? .wait : .lookUp
    }

    /// The entries for the answer of a look-up.
    /// - Parameters:
    ///   - began: When the look-up began.
    ///   - isSenderGone: Whether the process of the last attempt is known to have ended by `now`.
    package func events(
        after answer: LookUp.Answer, _ index: Int, _ order: CallOrder, began: WallTime, isSenderGone: Bool,
        now: WallTime
    ) -> [JournalEvent] {
        guard case .lookingUp(var plan) = self[index].stage, let lookUp = order.lookUp else { return [] }
        func giveUp(_ said: String) -> [JournalEvent] {
            [escalate(index, order, "\(plan.reason)\nThe look-up \(said).")]
        }
        if hasLostCalls {
            return giveUp("\(answer.words), but a call that the store has lost may have had the same key")
        }
        if case .found(let result) = answer { return settling(index, order, with: result) }
        let isQuiet: Bool = plan.quiet.map { $0 <= began } == true
        if answer == .notFound, lookUp.fences || isQuiet {
            guard let obstacle = obstacle(index, order) else { return [entry(index, .absent)] }
            return giveUp("\(answer.words), but \(obstacle)")
        }
        plan.said = answer.words
        if plan.quiet == nil, isSenderGone { plan.quiet = lookUp.landsWithin.map { now.advanced(by: $0) } }
        if let quiet = plan.quiet, !isQuiet {
            plan.due = quiet
            return [entry(index, .planned(plan))]
        }
        if answer == .notFound, lookUp.landsWithin == nil {
            return giveUp("\(answer.words), but the tool does not say how long a request can take to land")
        }
        // The other side may be back soon, and a worker that stops may need a moment to end.
        plan.tries += 1
        plan.due = now.advanced(by: .milliseconds(500 * plan.tries))
        let mayChange: Bool = answer != .notFound || self[index].attempts.lookUp.sender != nil
        if mayChange, plan.tries < Self.mostTries { return [entry(index, .planned(plan))] }
        guard answer == .notFound else { return giveUp(answer.words) }
        return giveUp("\(answer.words), but the attempt is not known to have stopped, so its request may still land")
    }

    /// The entries that end a call with the result that its look-up has found.
    package func settling(
        _ index: Int, _ order: CallOrder, with result: JSONValue, lost: LostCalls.Found? = nil
    ) -> [JournalEvent] {
        [entry(index, .found(lost: lost)), end(index, order, .returned(result))]
    }

    /// Why no further attempt follows although the last one had no effect.
    private func obstacle(_ index: Int, _ order: CallOrder) -> String? {
        let made = self[index].attempts
        if order.tool.effect.isRepeatable { return "the tool's rules allow no further attempt" }
        if made.lookUp.hasEarlierDoubt { return "an earlier attempt may still land" }
        let attempts: Int = min((order.tool.retry ?? order.retry).attempts, Self.mostAbsences)
        return made.series.absences + 1 < attempts ? nil : "the tool's attempts are used up"
    }

    private func entry(_ index: Int, _ kind: LookUpEvent.Kind) -> JournalEvent {
        JournalEvent(.lookUp(place(index), LookUpEvent(kind)))
    }
}

extension CallTable.Call {
    mutating func apply(_ event: LookUpEvent, at time: WallTime) {
        switch event.kind {
        case .sender(let process): attempts.lookUp.nextSender = process
        case .planned(let plan):
            stage = .lookingUp(plan)
            attempts.doubt = .unknown
            blockage = nil
        case .found: attempts.lookUp.isFound = true
        case .absent:
            stage = .retrying(time)
            attempts.doubt = .cleared
            attempts.generation += 1
            attempts.series.absences += 1
        }
    }
}

extension CallOrder {
    /// Nil also for a call that cannot be made, because the look-up could not read its arguments either.
    package var lookUp: LookUp? { mistake == nil ? tool.lookUp : nil }
}

extension LookUp.Answer {
    /// The predicate of a sentence about the look-up.
    package var words: String {
        switch self {
        case .found(let result): "found \(result.text.prefix(500))"
        case .notFound: "found nothing"
        case .uncertain(let reason): "could not tell (\(reason.prefix(2000)))"
        }
    }
}
