import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension Worker {
    private static let subqueueInterval: Duration = .milliseconds(500)

    /// Follows the changes of the subqueues, and waits at all of them with one connection.
    func watch(_ subqueues: any Subqueues, in partition: WorkerPartition) async {
        await subqueues.refresh(in: partition.client, isIdle: false)
        // A worker that maintains its queues less often cannot leave the look to that.
        let looksOften: Bool = configuration.maintenanceInterval <= Self.subqueueInterval
        while !Task.isCancelled {
            let watched: Set<QueueName> = subqueues.watched
            await withTaskGroup(of: Void.self) { group in
                checkQueues(in: partition)
                if !watched.isEmpty {
                    group.addTask {
                        await self.waitForBells(of: Array(watched), in: partition, partition.subqueuesWereEmpty)
                    }
                }
                while subqueues.watched == watched, (try? await client.runtime.sleep(for: Self.subqueueInterval)) != nil
                {
                    let isIdle: Bool = looksOften && state.withLock { $0.partitions[partition.index].isIdle }
                    await subqueues.refresh(in: partition.client, isIdle: isIdle)
                }
                group.cancelAll()
            }
        }
    }

    /// Adds the subqueues to the order of a take. A random one comes first, so that a busy one starves no other.
    func addingSubqueues(to order: [QueueName]) -> [QueueName] {
        guard let subqueues, let place = order.firstIndex(of: subqueues.parent) else { return order }
        let family: [QueueName] = [subqueues.parent] + subqueues.all
        let first: Int = family.count == 1 ? 0 : Int(client.runtime.randomBits() % UInt64(family.count))
        var order: [QueueName] = order
        order.replaceSubrange(place...place, with: family[first...] + family[..<first])
        return order
    }
}
