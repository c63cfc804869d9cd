import HoldfastRuntime

/// Checks that a lock that nobody holds is granted soon, also during maintenance. Each of these names belongs to one
/// task, so only what its own earlier attempts have left on the nodes can block it.
///
/// The requests of a client are added up until one is granted. The time in which all nodes stood still does not count,
/// nor does the time that a client with the old list of nodes waits after a move has begun.
///
/// Complexity: O(n f) for n requests and f faults.
package enum FreeLockCheck {
    package static let guarantee: String = "no free lock stays blocked"
    /// The beginning of the names that are judged.
    package static let prefix: String = "free-"

    /// - Parameter limit: The longest wait. It must be shorter than the leases, or one that is left behind would pass.
    package static func judge(_ history: History, within limit: Duration) -> Judgement {
        var judgement = Judgement(guarantee)
        let requests = history.operations(HistoryFunction.seek).filter { $0.key.hasPrefix(prefix) }
        let retired = history.retiredClients
        let freezes = history.freezes
        let healed = history.healed
        var longest: Int64 = 0
        for (lock, requests) in Dictionary(grouping: requests, by: \.key).sorted(by: { $0.key < $1.key }) {
            for wait in waits(in: requests) {
                let end = wait[0].client.flatMap { retired[$0] } ?? history.end
                let length = wait.reduce(0) { $0 + time(of: $1, before: end, outside: freezes) }
                longest = max(longest, length)
                guard length > limit.nanoseconds else { continue }
                let sentence = "\(lock) was free, but was not granted for \(length / 1_000_000) ms"
                judgement.accuse(Violation(sentence, wait, in: history))
            }
            if !requests.contains(where: { $0.outcome == .ok && $0.completed ?? 0 > healed }) {
                judgement.doubt("the run ended before \(lock) was granted after the last fault")
            }
        }
        judgement.count("grants", requests.count { $0.outcome == .ok })
        judgement.count("longest wait in ms", Int(longest / 1_000_000))
        if requests.isEmpty { judgement.doubt("no client requested a free lock") }
        return judgement
    }

    /// Splits the requests for one lock after each grant, and where another client takes over.
    private static func waits(in requests: [HistoryOperation]) -> [[HistoryOperation]] {
        var waits: [[HistoryOperation]] = []
        for request in requests {
            if let last = waits.last?.last, last.outcome != .ok, last.client == request.client {
                waits[waits.count - 1].append(request)
            } else {
                waits.append([request])
            }
        }
        return waits
    }

    private static func time(of request: HistoryOperation, before end: Int64, outside freezes: [HistoryFault]) -> Int64
    {
        let end = min(request.completed ?? end, end)
        let frozen = freezes.reduce(0) { sum, freeze in
            sum + max(0, min(end, freeze.ended ?? end) - max(request.invoked, freeze.began))
        }
        return max(0, end - request.invoked) - frozen
    }
}
