/// The place of a call among those of one answer of a model.
package struct AnswerPlace: Sendable, Hashable {
    package let answer: String
    /// From 0.
    let index: Int
    /// How many calls of the answer the framework will ask for.
    let size: Int

    package init(answer: String, index: Int, size: Int) { (self.answer, self.index, self.size) = (answer, index, size) }
}

/// The rules between the calls of one answer. A model writes them as one plan, without having seen a result.
///
/// - Calls that are not concurrent keep the answer's order.
/// - No effect begins while a person is asked to permit one of the calls.
/// - After a denial, only the effects begin that a person has approved.
package struct AnswerOrder: Sendable {
    package enum Verdict: Sendable, Hashable {
        case begins, waits
        /// The call fails with this message.
        case isLeftOut(String)
    }

    private struct Answer {
        var arrived: Set<Int> = []
        var isAsking: Bool = false
        /// The tool of a call that a person has denied, or has not permitted in time.
        var denied: String?
        /// The first call that has not ended, and the first of those that is not concurrent.
        var firstOpen: Int = .max
        var firstOrdered: Int = .max
    }

    /// A framework asks for the calls one by one, and leaves out those whose arguments it rejects. So the others wait
    /// for a missing one only so long.
    package static let patience: Duration = .seconds(1)
    /// A framework that makes one call at a time gives each a position of its own.
    private static let mostPositions: Int = 64

    private var answers: [String: Answer] = [:]

    /// - Parameter orders: Those of the table's last position.
    package init(_ table: CallTable, _ orders: [CallOrder]) {
        for step in table.steps.indices.suffix(table.caller == .model ? 1 : Self.mostPositions) {
            for (index, call) in table.steps[step].enumerated() {
                guard let place = Self.place(of: call, at: index, in: table) else { continue }
                var answer: Answer = answers.removeValue(forKey: place.answer) ?? Answer()
                answer.arrived.insert(place.index)
                if call.outcome != nil, call.details.isDenied { answer.denied = answer.denied ?? call.wanted.tool }
                if call.outcome == nil, step == table.steps.count - 1 {
                    if case .asking(let question) = call.stage, question.reason == .permission {
                        answer.isAsking = true
                    }
                    answer.firstOpen = min(answer.firstOpen, place.index)
                    if !orders[index].tool.isConcurrent { answer.firstOrdered = min(answer.firstOrdered, place.index) }
                }
                answers[place.answer] = answer
            }
        }
    }

    /// The answer of a call, if a call that it may have to wait for is still missing.
    package func incompleteAnswer(of index: Int, _ order: CallOrder, in table: CallTable) -> String? {
        guard let place = Self.place(of: table[index], at: index, in: table), let answer = answers[place.answer],
            answer.arrived.count < place.size
        else { return nil }
        let lacksEarlier: Bool = answer.arrived.count { $0 < place.index } < place.index
        return order.tool.effect != .pure || lacksEarlier || answer.isAsking ? place.answer : nil
    }

    /// For a call that could begin an attempt.
    package func verdict(for index: Int, _ order: CallOrder, in table: CallTable) -> Verdict {
        let call: CallTable.Call = table[index]
        guard let place = Self.place(of: call, at: index, in: table), let answer = answers[place.answer] else {
            return .begins
        }
        if order.tool.effect != .pure, !table.mayBeUnderWay(index, order.tool) {
            if answer.isAsking { return .waits }
            if let denied = answer.denied, !call.isApproved {
                return .isLeftOut(
                    "The call was not made, because \(denied) of the same answer was not permitted. Make it again if "
                        + "it is still right.")
            }
        }
        return place.index > (order.tool.isConcurrent ? answer.firstOrdered : answer.firstOpen) ? .waits : .begins
    }

    /// An agent's position is one whole answer.
    private static func place(of call: CallTable.Call, at index: Int, in table: CallTable) -> AnswerPlace? {
        table.caller == .model ? AnswerPlace(answer: "", index: index, size: 0) : call.wanted.answerPlace
    }
}
