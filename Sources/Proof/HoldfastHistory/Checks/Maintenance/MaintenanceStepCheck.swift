/// Checks that an operator gets through the maintenance: the doctor allows each step in time, and a move succeeds.
/// After the move, a client with the old list of nodes must get no lock.
///
/// Complexity: O(n) for n events.
package enum MaintenanceStepCheck {
    package static let guarantee: String = "the doctor allows each step, and a move retires the old list"

    package static func judge(_ history: History) -> Judgement {
        var judgement = Judgement(guarantee)
        let answers = history.witnessed(HistoryFunction.doctor)
        for answer in answers {
            guard let obstacle = answer.error else { continue }
            let sentence = "the doctor did not allow '\(answer.value[0])' within \(answer.value[1]) ms: \(obstacle)"
            judgement.accuse(Violation(sentence, witnesses: [answer], in: history))
        }
        judgement.count("steps allowed", answers.count { $0.error == nil })
        judgement.count("longest wait in ms", Int(answers.compactMap { $0.value[1].number }.max() ?? 0))
        if answers.isEmpty { judgement.doubt("the doctor was never asked") }
        for move in history.witnessed(HistoryFunction.moved) { check(move, in: history, &judgement) }
        return judgement
    }

    private static func check(_ move: HistoryEvent, in history: History, _ judgement: inout Judgement) {
        if let failure = move.error {
            return judgement.accuse(Violation("the move failed: \(failure)", witnesses: [move], in: history))
        }
        let retired = history.retiredClients
        let requests = history.operations(HistoryFunction.acquire).filter { request in
            request.completed ?? 0 > move.time && retired[request.client ?? ""] != nil
        }
        for grant in requests where grant.outcome == .ok {
            let sentence = "\(grant.key) was granted after the move to a client with the old list of nodes"
            judgement.accuse(Violation(sentence, [grant], in: history))
        }
        judgement.count("refusals for the old list", requests.count { $0.outcome == .fail })
        if requests.isEmpty { judgement.doubt("no client with the old list asked for a lock after the move") }
    }
}
