import HoldfastRuntime
import Synchronization

/// One list or page that may leave out the shards that are down. Its caller must show ``missing`` to the reader.
///
/// Each partition is probed once, so all figures of a page cover the same partitions.
package final class PartialRead: Sendable {
    /// The result of each probe, by the partition's index.
    private let probes: Mutex<[Int: MissingShard?]> = Mutex([:])

    package init() {}

    package var missing: [MissingShard] { MissingShard.merged(probes.withLock { $0.values.compactMap(\.self) }) }

    func outage(of partition: RedisClient) async -> MissingShard? {
        let index: Int = partition.partitionIndex
        if let known = probes.withLock({ $0[index] }) { return known }
        let found: MissingShard? = await partition.probe()
        // A search cancels its other questions when one partition has the key.
        if Task.isCancelled { return nil }
        return probes.withLock { probes in
            if let known = probes[index] { return known }
            probes[index] = .some(found)
            return found
        }
    }

    func answering(among partitions: [RedisClient]) async -> [RedisClient] {
        await partitions.concurrentMap { await self.outage(of: $0) == nil ? $0 : nil }.compactMap(\.self)
    }
}
