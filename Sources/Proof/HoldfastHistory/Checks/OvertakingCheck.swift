import HoldfastRuntime

/// Checks that waiters are served in the order of their arrival. A request overtakes another one if it begins later
/// and is granted while the other still waits.
///
/// Only a fault of the lock nodes or of the waiter itself excuses that. Other clients may pause or die.
///
/// Complexity: O(n log n + n (f + v)) for n requests, f faults and at most v requests during one wait.
package enum OvertakingCheck {
    package static let guarantee: String = "waiters are not overtaken"

    /// - Parameters:
    ///   - mostTurns: How often one other client may overtake a waiter.
    ///   - margin: The time that a request has to get its place in the line. Requests that begin sooner after it
    ///     count as simultaneous.
    ///   - aftermath: How long after a fault the order may still be disturbed.
    package static func judge(_ history: History, mostTurns: Int, margin: Duration, aftermath: Duration) -> Judgement {
        var judgement = Judgement(guarantee)
        let clients = Set(history.operations.compactMap(\.client))
        func isExcused(_ waiter: HistoryOperation, until end: Int64) -> Bool {
            history.faults.contains { fault in
                (fault.target == waiter.client || !clients.contains(fault.target)) && fault.began <= end
                    && waiter.invoked <= (fault.ended ?? fault.began) + aftermath.nanoseconds
            }
        }
        var (judged, long, most) = (0, 0, 0)
        let byLock = Dictionary(grouping: history.operations(HistoryFunction.seek), by: \.key)
        for (lock, unsorted) in byLock.sorted(by: { $0.key < $1.key }) {
            let requests = unsorted.sorted { $0.invoked < $1.invoked }
            for (place, waiter) in requests.enumerated() {
                guard let end = waiter.completed, !isExcused(waiter, until: end) else { continue }
                judged += 1
                let settled = waiter.invoked + margin.nanoseconds
                if end > settled { long += 1 }
                let overtaking = requests[place...].prefix { $0.invoked < end }.filter {
                    $0.invoked >= settled && $0.client != waiter.client && $0.outcome == .ok
                        && ($0.completed ?? end) < end
                }
                let turns = Dictionary(grouping: overtaking, by: \.client).values.max { $0.count < $1.count } ?? []
                most = max(most, turns.count)
                guard turns.count > mostTurns else { continue }
                judgement.accuse(
                    Violation(
                        "\(lock): \(turns[0].client ?? "a client") asked later than \(waiter.client ?? "a client"),"
                            + " and was served \(turns.count) times before it",
                        [waiter] + turns.prefix(mostTurns + 1), in: history))
            }
        }
        judgement.count("waits judged", judged)
        judgement.count("waits longer than \(margin.milliseconds) ms", long)
        judgement.count("most turns of a later client", most)
        if judged == 0 { judgement.doubt("no client waited without a fault") }
        return judgement
    }
}
