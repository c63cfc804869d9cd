import HoldfastRuntime

/// Checks that a leader keeps its lease through all maintenance but a move, and that somebody leads at the end. Every
/// lock that is not one of ``FreeLockCheck`` is a leader's.
///
/// Complexity: O(n + l f) for n operations, l losses and f faults.
package enum LeaderCheck {
    package static let guarantee: String = "a leader survives all but a move"

    /// - Parameters:
    ///   - ttl: The TTL of the leaders' leases.
    ///   - limit: The maximum time from the last fault until a leader is elected or renews its lease.
    package static func judge(_ history: History, ttl: Duration, within limit: Duration) -> Judgement {
        var judgement = Judgement(guarantee)
        let operations = history.operations.filter { !$0.key.hasPrefix(FreeLockCheck.prefix) }
        let losses = operations.filter { $0.f == HistoryFunction.release && $0.outcome == .fail }
        let retired = history.retiredClients
        var moved = 0
        for loss in losses {
            if let client = loss.client, let move = retired[client], loss.invoked >= move {
                moved += 1
            } else if followsLongFreeze(loss, ttl: ttl, in: history) {
                judgement.doubt("the nodes stood still for more than half a lease, which no leader need survive")
            } else {
                let sentence = "\(loss.key): the leader lost its lease, and not by a move"
                judgement.accuse(Violation(sentence, [loss], in: history))
            }
        }
        let elections = operations.filter { $0.f == HistoryFunction.acquire && $0.outcome == .ok }
        let renewals = operations.filter { $0.f == HistoryFunction.renew }
        checkEnd(elections + renewals, limit, in: history, &judgement)
        judgement.count("elections", elections.count)
        judgement.count("renewals", renewals.count)
        judgement.count("leases ended by a move", moved)
        judgement.count("leases lost otherwise", losses.count - moved)
        if renewals.isEmpty { judgement.doubt("no leader renewed its lease") }
        return judgement
    }

    /// On a busy machine the nodes may be resumed much later than planned.
    private static func followsLongFreeze(_ loss: HistoryOperation, ttl: Duration, in history: History) -> Bool {
        history.freezes.contains { freeze in
            let end = freeze.ended ?? history.end
            return end - freeze.began > ttl.nanoseconds / 2
                && (freeze.began...end + ttl.nanoseconds).contains(loss.invoked)
        }
    }

    /// - Parameter leases: The elections and renewals.
    private static func checkEnd(
        _ leases: [HistoryOperation], _ limit: Duration, in history: History, _ judgement: inout Judgement
    ) {
        let healed = history.healed
        for (lock, leases) in Dictionary(grouping: leases, by: \.key).sorted(by: { $0.key < $1.key }) {
            guard let last = leases.max(by: { $0.completed ?? 0 < $1.completed ?? 0 }), last.completed ?? 0 <= healed
            else { continue }
            if history.end < healed + limit.nanoseconds {
                judgement.doubt("the run ended before \(lock) had a leader after the last fault")
            } else {
                judgement.accuse(Violation("\(lock) had no leader after the last fault", [last], in: history))
            }
        }
    }
}
