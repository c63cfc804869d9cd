public import HoldfastRedis
import Synchronization

extension Worker {
    /// Why the worker cannot take jobs now, for example because the store is away or refuses its password; nil if it
    /// can. The worker keeps trying. On a cluster this is nil as long as one partition works.
    public var failure: RedisError? {
        let failures: [RedisError] = partitions.compactMap(failure(in:))
        return failures.count == partitions.count ? failures.first : nil
    }

    private func failure(in partition: WorkerPartition) -> RedisError? {
        do { _ = try partition.client.serverInfo() } catch { return error }
        // A busy worker makes no round trips, so its last one may be long ago.
        return state.withLock { $0.machine.hasFreeSlot ? $0.partitions[partition.index].roundTripFailure : nil }
    }
}
