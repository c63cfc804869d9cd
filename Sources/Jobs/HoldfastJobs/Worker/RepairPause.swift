import HoldfastRuntime

/// Keeps a worker from repairing executions for one lease after the server has changed, as a value.
///
/// No worker could renew a lease during the failover or restart, and the new server's clock may be ahead. So an expired
/// lease does not show a crash until its owner has had the time to renew it or to record its outcome.
struct RepairPause {
    private var server: String?
    private var end: Instant?

    /// - Parameter identity: Differs for each server, and for each of its starts.
    mutating func allowsRepair(on identity: String, lease: Duration, now: Instant) -> Bool {
        if let server, server != identity { end = now.advanced(by: lease) }
        server = identity
        return end.map { $0 <= now } ?? true
    }
}
