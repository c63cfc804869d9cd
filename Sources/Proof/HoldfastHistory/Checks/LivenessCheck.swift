import HoldfastRuntime

/// Checks that locks keep working. After the last fault is healed, every requested lock is granted within a time limit.
/// Every request gets an answer in time, a grant or a refusal, even during faults.
///
/// Complexity: O(n log n) for n acquisitions.
package enum LivenessCheck {
    package static let guarantee = "locks are granted after the last fault"

    /// - Parameter limit: The maximum time until a grant, from the healing or from the first request after it. It is
    ///   also the maximum time for an answer, in addition to the time that the request was allowed to wait.
    package static func judge(_ history: History, within limit: Duration) -> Judgement {
        var judgement = Judgement(guarantee)
        checkGrants(history, limit, &judgement)
        checkAnswers(history, limit, &judgement)
        return judgement
    }

    private static func checkGrants(_ history: History, _ limit: Duration, _ judgement: inout Judgement) {
        let healed = history.healed
        // An acquisition is told when it has ended, a search when it begins: who waits for ever is seen by that.
        let requests = history.operations(HistoryFunction.acquire) + history.operations(HistoryFunction.seek)
        let byLock = Dictionary(grouping: requests.filter { !isDead($0, in: history) }, by: \.key)
        var asked = 0
        var longest: Int64 = 0
        for (lock, requests) in byLock.sorted(by: { $0.key < $1.key }) {
            // Who waited already when it healed asks from then on.
            let waiting = requests.filter { ($0.completed ?? .max) > healed }
            guard let first = waiting.map({ max($0.invoked, healed) }).min() else {
                judgement.doubt("no client requested \(lock) after the last fault")
                continue
            }
            asked += 1
            let deadline = first + limit.nanoseconds
            let grant = waiting.filter { $0.outcome == .ok }.compactMap(\.completed).min()
            if let grant, grant <= deadline {
                longest = max(longest, grant - first)
            } else if history.end >= deadline, !isWanted(at: deadline, limit, by: waiting) {
                judgement.doubt("the clients stopped asking for \(lock) before its time limit")
            } else if history.end >= deadline {
                judgement.accuse(
                    Violation(
                        "\(lock) was not granted to any client within \(limit.milliseconds) ms after the last fault",
                        Array(waiting.prefix(5)), in: history))
            } else {
                judgement.doubt("the run ended before \(lock) was granted, and before its time limit")
            }
        }
        judgement.count("locks asked for after the last fault", asked)
        judgement.count("longest wait in ms", Int(longest / 1_000_000))
        if asked == 0 { judgement.doubt("no client requested a lock after the last fault") }
    }

    /// Whether a request had been open for half of the limit at that time, or was refused later but before the first
    /// grant began.
    private static func isWanted(at deadline: Int64, _ limit: Duration, by requests: [HistoryOperation]) -> Bool {
        let granted: Int64 = requests.filter { $0.outcome == .ok }.map(\.invoked).min() ?? .max
        return requests.contains { request in
            let isOld: Bool = request.invoked <= deadline - limit.nanoseconds / 2
            guard let end = request.completed else { return isOld }
            return end >= deadline && (isOld || request.outcome != .ok && end <= granted)
        }
    }

    /// A single waiter may be forgotten while others get the lock again and again.
    private static func checkAnswers(_ history: History, _ limit: Duration, _ judgement: inout Judgement) {
        var late = 0
        for request in history.operations(HistoryFunction.seek) where !isDead(request, in: history) {
            let excess = (request.completed ?? history.end) - request.invoked - limit.nanoseconds
            if excess >= 0, excess / 1_000_000 >= request.asked[1].number ?? 0 {
                late += 1
                judgement.accuse(
                    Violation(
                        "\(request.client ?? "a client") requested \(request.key) and got neither a grant nor"
                            + " a refusal in time", [request], in: history))
            } else if request.completed == nil {
                judgement.doubt("the run ended before \(request.key) was granted or refused")
            }
        }
        judgement.count("requests without an answer in time", late)
    }

    /// Whether the client was killed before it got an answer.
    private static func isDead(_ request: HistoryOperation, in history: History) -> Bool {
        request.completed == nil
            && history.faults.contains { fault in
                fault.kind == "kill" && fault.target == request.client && fault.began >= request.invoked
            }
    }
}
