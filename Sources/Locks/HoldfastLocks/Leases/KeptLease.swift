import HoldfastRuntime
import Synchronization

/// A lease that is renewed until ``release()``, for a holder whose work does not fit into one scope.
package final class KeptLease: Sendable {
    package let lease: Lease
    private let cluster: LockCluster
    private let renewal: OwnedTask
    private let loss: WakeUp
    private let defersRelease: Bool
    private let holders: Mutex<(isReleased: Bool, keepers: Int)> = Mutex((false, 0))

    /// - Parameters:
    ///   - waiter: The caller's name, by which it gets its place in the line back when it asks again.
    ///   - makesClaims: Whether the holder announces its writes with a ``WriteClaim``, so that the grant alone changes
    ///     no version.
    ///   - defersRelease: Whether the release may wait a millisecond for the holder's next request, with which it then
    ///     shares a sync. That suits locks for which nobody had to wait.
    package init(
        _ names: [LockName], on cluster: LockCluster, as waiter: String, wait: LockWait, makesClaims: Bool = true,
        defersRelease: Bool = false
    ) async throws(LockError) {
        // A tool cannot choose its TTL, so it must fit every cluster.
        let ttl: Duration = min(.seconds(10), cluster.descriptor?.maximumTTL ?? .seconds(10))
        let request: LockRequest = try LockRequest(all: names, ttl: ttl, waiter: waiter, makesClaims: makesClaims)
        let (lease, loss): (Lease, WakeUp) = (try await cluster.take(request, wait: wait), WakeUp())
        let renewer: LeaseRenewer = LeaseRenewer(cluster, lease, holdAtMost: nil)
        (self.lease, self.cluster, self.loss) = (lease, cluster, loss)
        self.defersRelease = defersRelease
        renewal = cluster.runtime.own {
            await renewer.run()
            loss.signal()
        }
    }

    /// Runs `body`, and cancels it if the lease is lost. One task at a time may call this.
    /// - Throws: ``LockError/lost(name:token:reason:)`` if the lease has ended before `body` did; what `body` throws.
    package func run<Value: Sendable>(_ body: @escaping @Sendable (Lease) async throws -> Value) async throws -> Value {
        try lease.checkValid()
        let result: Result<Value, any Error>? = await withTaskGroup(of: Result<Value, any Error>?.self) { group in
            group.addTask { [lease] in
                do { return .success(try await body(lease)) } catch { return .failure(error) }
            }
            group.addTask { [loss] in
                await loss.wait()
                return nil
            }
            var result: Result<Value, any Error>?
            while let next = await group.next() {
                result = next ?? result
                group.cancelAll()
            }
            return result
        }
        try lease.checkValid()
        guard let result else { preconditionFailure("the body's task ended without a result") }
        return try result.get()
    }

    /// Keeps the locks until ``letGo()``, even if the holder releases them meanwhile.
    /// - Returns: false if the holder has released them already.
    package func keep() -> Bool {
        holders.withLock { holders in
            if !holders.isReleased { holders.keepers += 1 }
            return !holders.isReleased
        }
    }

    package func letGo() async {
        let isLast: Bool = holders.withLock { holders in
            holders.keepers -= 1
            return holders.isReleased && holders.keepers == 0
        }
        if isLast { await free() }
    }

    /// Frees the locks as soon as nobody keeps them, and does not wait for the nodes' answers.
    package func release() async {
        let isLast: Bool = holders.withLock { holders in
            holders.isReleased = true
            return holders.keepers == 0
        }
        if isLast { await free() }
    }

    private func free() async {
        // A renewal that came after the release would restore the lock.
        await renewal.end()
        cluster.meters.released(wasHeld: lease.release())
        let request = cluster.prepareRelease(of: lease)
        if defersRelease {
            cluster.rounds.dispatcher.sendSoon(request, for: IgnoredReplies(), to: lease.holders)
        } else {
            cluster.submit(request, to: lease.holders)
        }
        cluster.notify(.released(lease))
    }
}
