package import HoldfastRuntime
import HoldfastValues

/// The place of a call among those of one answer of a model.
package struct AnswerPlace: Sendable, Hashable {
    package let answer: String
    /// From 0.
    let index: Int
    /// How many calls of the answer the framework will ask for.
    let size: Int

    package init(answer: String, index: Int, size: Int) { (self.answer, self.index, self.size) = (answer, index, size) }
}

/// Decides which calls of a position may begin now. It has no effects.
///
/// The executor begins a pass, and asks for the stage of each open call in the order of the position. A model writes
/// the calls of an answer as one plan, without having seen a result, so these rules hold:
///
/// - Calls that are not concurrent keep the order of their answer.
/// - No effect begins while a person is asked to permit a call of its answer.
/// - After a denial, only those effects of the answer begin that a person has approved.
/// - A call waits for an earlier one that has one of its names, unless both only read it. Calls of one author
///   with tags may have any name.
package struct CallSchedule: Sendable {
    package enum Stage: Sendable, Hashable {
        case begins
        /// The call is running, has ended, or waits for something other than its turn.
        case notReady
        case blocked(Cause)
        /// The call fails with this message.
        case leftOut(String)
    }

    package enum Cause: Sendable, Hashable {
        case missingCall, question, earlierCall, sharedName, otherRun, width
    }

    /// What the executor knows about an open call.
    package enum Readiness: Sendable {
        case ready, notReady
        /// Another run has blocked the call, and nothing has happened since that could have changed this.
        case blockedByOtherRun
    }

    private struct Answer {
        var arrived: Set<Int> = []
        var isAsking: Bool = false
        /// The tool of a call that a person has denied, or has not permitted in time.
        var denied: String?
        /// The calls that were open when the pass began, in the order of the answer.
        var open: [(rank: Int, index: Int)] = []
        /// Those of them that are not concurrent.
        var ordered: [(rank: Int, index: Int)] = []
    }

    private struct Pass {
        var answers: [String: Answer] = [:]
        var free: Int = 0
        var open: Int = 0
        var isAnyHeldByAnswer: Bool = false
        var deadline: Instant?
        var reads: Set<LockName> = []
        var prefixes: Set<String> = []
        var locked: Set<LockName> = []
        /// The authors of the earlier calls with tags, and whether one of those has an effect.
        var taggers: [Author: Bool] = [:]
    }

    private enum Missing { case none, awaited, overdue }

    /// The calls of an answer wait so long for one that no ``AnswerReport`` names, as with an earlier client.
    static let patience: Duration = .seconds(1)
    /// A call is left out after it has waited so long for one that is coming. Middleware may hold the other one back
    /// until this one has ended.
    static let longestWait: Duration = .seconds(60)
    /// A run with a question stays on its worker so long for further questions of the same answer. No effect depends on
    /// this: a call that comes later is asked about later.
    static let questionWait: Duration = .seconds(5)
    /// A framework that makes one call at a time gives each a position of its own.
    private static let mostPositions: Int = 64

    /// Until when the calls of each answer wait for those that no report names.
    private var deadlines: [String: Instant] = [:]
    /// Since when each call has waited for those that are coming.
    private var waitingSince: [AnswerPlace: Instant] = [:]
    private var pass: Pass = Pass()
    /// The newest report about each answer.
    package var reports: [String: AnswerReport] = [:]

    package init(_ table: CallTable, now: Instant) {
        // A framework does not ask again for the calls that have ended, so a later execution must not wait for them.
        for place in table.current.compactMap(\.wanted.answerPlace) { deadlines[place.answer] = now }
    }

    /// Whether no further call can begin in this pass.
    package var isFull: Bool { pass.free <= 0 }

    /// - Parameters:
    ///   - orders: Those of the table's last position.
    ///   - free: How many more calls may run.
    ///   - hasAnswers: Whether a call may depend on a question or a missing call. Its questions are asked already.
    package mutating func beginPass(_ table: CallTable, _ orders: [CallOrder], free: Int, hasAnswers: Bool) {
        pass = Pass(free: free, open: table.open)
        guard hasAnswers || table.caller == .model else { return }
        for step in table.steps.indices.suffix(table.caller == .model ? 1 : Self.mostPositions) {
            for (index, call) in table.steps[step].enumerated() {
                guard let place = Self.place(of: call, at: index, in: table) else { continue }
                var answer: Answer = pass.answers.removeValue(forKey: place.answer) ?? Answer()
                defer { pass.answers[place.answer] = answer }
                answer.arrived.insert(place.index)
                if hasAnswers, call.outcome != nil, call.details.isDenied {
                    answer.denied = answer.denied ?? call.wanted.tool
                }
                guard call.outcome == nil, step == table.steps.count - 1 else { continue }
                if hasAnswers, case .asking(let question, _) = call.stage, question.reason == .permission {
                    answer.isAsking = true
                }
                answer.open.append((place.index, index))
            }
        }
        for (name, answer) in pass.answers {
            let open: [(rank: Int, index: Int)] = answer.open.sorted(by: <)
            pass.answers[name]?.open = open
            pass.answers[name]?.ordered = open.filter { !orders[$0.index].tool.isConcurrent }
        }
    }

    package mutating func stage(
        of index: Int, _ order: CallOrder, _ readiness: Readiness, names: CallNames?, in table: CallTable, now: Instant
    ) -> Stage {
        guard table[index].outcome == nil else { return .notReady }
        if readiness != .notReady, let stage = stageInAnswer(of: index, order, in: table, now: now) {
            // Its names do not count, because a call that it waits for may come later in the position.
            pass.isAnyHeldByAnswer = true
            return stage
        }
        // A run that began to wait now would have only a part of the answer, and show only a part of its questions.
        if case .asking = table[index].stage { _ = missingCall(index, order, in: table, now: now) }
        defer {
            if let names { add(names) }
            addTagged(index, order, in: table)
        }
        if readiness != .ready { return readiness == .notReady ? .notReady : .blocked(.otherRun) }
        if let names, overlapsEarlierCall(names) { return .blocked(.sharedName) }
        if let writes = Self.writesTags(index, order, in: table), let hasEffect = pass.taggers[table.author(of: index)],
            hasEffect || writes
        {
            return .blocked(.sharedName)
        }
        if isFull { return .blocked(.width) }
        pass.free -= 1
        return .begins
    }

    /// When another pass may let a blocked call begin, although nothing has happened.
    package func nextPass(_ table: CallTable, now: Instant) -> Instant? {
        // A call that has ended during this pass may have blocked an earlier one.
        pass.isAnyHeldByAnswer && table.open < pass.open ? now : pass.deadline
    }

    /// Nil if the other calls of its answer let the call begin.
    private mutating func stageInAnswer(of index: Int, _ order: CallOrder, in table: CallTable, now: Instant) -> Stage?
    {
        guard let place = Self.place(of: table[index], at: index, in: table), let answer = pass.answers[place.answer]
        else { return nil }
        switch missingCall(index, order, in: table, now: now) {
        case .awaited: return .blocked(.missingCall)
        case .overdue where order.tool.effect != .pure && !table.mayBeUnderWay(index, order.tool):
            return .leftOut(
                "The call was not made, because another call of the same answer has not begun within a minute. Make "
                    + "it again if it is still right.")
        case .overdue, .none: break
        }
        if order.tool.effect != .pure, !table.mayBeUnderWay(index, order.tool) {
            if answer.isAsking { return .blocked(.question) }
            if let denied = answer.denied, !table[index].approval.isGiven {
                return .leftOut(
                    "The call was not made, because \(denied) of the same answer was not permitted. Make it again if "
                        + "it is still right.")
            }
        }
        let others: [(rank: Int, index: Int)] = order.tool.isConcurrent ? answer.ordered : answer.open
        let first: Int = others.first { table[$0.index].outcome == nil }?.rank ?? .max
        return first < place.index ? .blocked(.earlierCall) : nil
    }

    /// Whether the framework may still ask for a call that this one would have to wait for.
    private mutating func missingCall(_ index: Int, _ order: CallOrder, in table: CallTable, now: Instant) -> Missing {
        guard let place = Self.place(of: table[index], at: index, in: table), let answer = pass.answers[place.answer],
            answer.arrived.count < place.size
        else { return .none }
        let report: AnswerReport = reports[place.answer] ?? AnswerReport()
        let mindsQuestions: Bool = order.tool.effect != .pure || answer.isAsking
        let isAsking: Bool = if case .asking = table[index].stage { true } else { false }
        // A denial of another call leaves out neither a pure call nor an approved one.
        let mindsLaterCalls: Bool = isAsking || order.tool.effect != .pure && !table[index].approval.isGiven
        let matters: (Int) -> Bool = { $0 < place.index || mindsLaterCalls && report.mayAsk.contains($0) }
        if report.coming.subtracting(answer.arrived).contains(where: matters) {
            let start: Instant = waitingSince[place] ?? now
            waitingSince[place] = start
            let end: Instant = start.advanced(by: isAsking ? Self.questionWait : Self.longestWait)
            return waits(until: end, now: now) ? .awaited : .overdue
        }
        let known: Set<Int> = answer.arrived.union(report.coming).union(report.dropped)
        let lacksEarlier: Bool = known.count { $0 < place.index } < place.index
        guard known.count < place.size, mindsQuestions || lacksEarlier else { return .none }
        let end: Instant = deadlines[place.answer] ?? now.advanced(by: Self.patience)
        deadlines[place.answer] = end
        return waits(until: end, now: now) ? .awaited : .none
    }

    private mutating func waits(until end: Instant, now: Instant) -> Bool {
        if now < end { pass.deadline = min(pass.deadline ?? end, end) }
        return now < end
    }

    private mutating func add(_ names: CallNames) {
        pass.reads.formUnion(names.reads)
        pass.prefixes.formUnion(names.prefixes)
        pass.locked.formUnion(names.locked)
    }

    private mutating func addTagged(_ index: Int, _ order: CallOrder, in table: CallTable) {
        guard let writes = Self.writesTags(index, order, in: table) else { return }
        // A person may take days, and most likely the other calls concern other data.
        if case .asking = table[index].stage { return }
        let author: Author = table.author(of: index)
        pass.taggers[author] = pass.taggers[author] == true || writes
    }

    /// Nil if the call neither reads nor writes tags. A call that repeats strict reads before its effect reads them.
    private static func writesTags(_ index: Int, _ order: CallOrder, in table: CallTable) -> Bool? {
        if order.tool.rules.names.usesTags { return order.tool.effect != .pure }
        guard !order.repeaters.isEmpty, table.followsStrictRule(index, order) else { return nil }
        switch table[index].stage {
        case .ready, .decided, .begun: return false
        default: return nil
        }
    }

    private func overlapsEarlierCall(_ names: CallNames) -> Bool {
        func covers(_ prefixes: Set<String>, _ names: Set<LockName>) -> Bool {
            prefixes.contains { prefix in names.contains { $0.text.hasPrefix(prefix) } }
        }
        return !pass.locked.isDisjoint(with: names.locked) || !pass.locked.isDisjoint(with: names.reads)
            || !pass.reads.isDisjoint(with: names.locked) || covers(pass.prefixes, names.locked)
            || covers(names.prefixes, pass.locked)
    }

    /// An agent's position is one whole answer.
    private static func place(of call: CallTable.Call, at index: Int, in table: CallTable) -> AnswerPlace? {
        table.caller == .model ? AnswerPlace(answer: "", index: index, size: 0) : call.wanted.answerPlace
    }
}
