import HoldfastRuntime

extension LockCluster {
    /// Passes the lock on to the next task of this process that waits for it, if there is one that may get it. The
    /// nodes are asked once for all tasks that wait now.
    /// - Parameter released: Called before the next holder goes on.
    /// - Returns: Whether the lock has another holder. Otherwise it must be freed.
    func passOn(_ lease: Lease, released: () -> Void) async -> Bool {
        while true {
            switch localQueue.succeed(lease, at: runtime.now) {
            case .free: return false
            case .passed(let next):
                released()
                next.wakeUp.signal()
                return true
            case .reserve(let count):
                guard let reservation = await reserve(count, after: lease) else { return false }
                localQueue.reserved(reservation, by: lease)
            }
        }
    }

    private func reserve(_ count: Int, after lease: Lease) async -> TokenReservation? {
        let last = FencingToken(rawValue: lease.token.rawValue + 2 * Int64(count))
        guard last < .maximum, lease.storing.count >= quorum.majority else { return nil }
        let reservation = TokenReservation(last: last, began: runtime.now)
        // If a node is slow, other nodes can grant the lock to the next task sooner.
        let isReserved = await Round(ReservationMachine(quorum, asked: lease.storing.count), rounds).run(
            lease.requests.confirm(last), to: lease.storing,
            timeout: rounds.hedgeDelay.current(within: configuration.nodeTimeout))
        return isReserved ? reservation : nil
    }
}
