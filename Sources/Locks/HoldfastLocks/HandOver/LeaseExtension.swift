import HoldfastRuntime
import HoldfastValues
import Synchronization

/// Gives a provisional lease its whole TTL when a majority has extended it. It needs no task, so a holder that blocks
/// its thread does not delay it. If it fails, the lease's first renewal does the same.
final class LeaseExtension: ReplyReceiver {
    let lease: Lease
    private let validity: Validity
    private let missing: Atomic<Int>

    /// - Parameter start: A time before the request is sent.
    init(_ lease: Lease, start: Instant, _ quorum: Quorum) {
        self.lease = lease
        validity = Validity(start: start, ttl: lease.ttl)
        missing = Atomic(quorum.majority)
    }

    func receive(_ reply: NodeReply, phase: Int, from node: Int) {
        guard case .answer(.done, _) = reply, missing.subtract(1, ordering: .relaxed).newValue == 0 else { return }
        lease.extendProvisional(to: validity)
    }

    func stillWants(_ request: RoundRequest) -> Bool { true }

    func wasSent(_ request: RoundRequest, lateTo node: Int) {}
}
