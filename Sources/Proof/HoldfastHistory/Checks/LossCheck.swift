import HoldfastRuntime

/// Checks that renewed leases last. A holder that renews its lease may lose it only because of a fault of the lock
/// nodes or of the holder itself, never because other clients compete for the lock.
///
/// Complexity: O(n log n + l f) for n operations, l losses and f faults.
package enum LossCheck {
    package static let guarantee = "no lease is lost without a fault"

    /// - Parameter aftermath: How long after a fault a loss can still be its consequence. It must be longer than a
    ///   lease.
    package static func judge(_ history: History, aftermath: Duration) -> Judgement {
        var judgement = Judgement(guarantee)
        let clients = Set(history.operations.compactMap(\.client))
        let losses = history.operations(HistoryFunction.release).filter { $0.outcome == .fail }
        var unexplained = 0
        for loss in losses {
            let hasCause = history.faults.contains { fault in
                // What is done to one client is no excuse for the others.
                (fault.target == loss.client || !clients.contains(fault.target)) && fault.began <= loss.invoked
                    && loss.invoked <= (fault.ended ?? fault.began) + aftermath.nanoseconds
            }
            if hasCause { continue }
            unexplained += 1
            judgement.accuse(
                Violation("\(loss.key): a lease was lost without a fault", [loss], in: history))
        }
        let renewals = history.operations(HistoryFunction.renew).count
        judgement.count("renewals", renewals)
        judgement.count("leases lost", losses.count)
        judgement.count("leases lost without a fault", unexplained)
        if renewals == 0 { judgement.doubt("no lease was renewed") }
        return judgement
    }
}
