import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// Proof of a worker's death ends its leases at once. Everything else, such as a closed connection, proves nothing.
extension Worker {
    private static let livenessInterval: Duration = .milliseconds(200)
    /// The programs of a dead worker are killed a moment after it.
    private static let programsEnd: Duration = .milliseconds(100)

    private var liveness: (any LivenessLocks)? { (client.runtime as? any LivenessRuntime)?.liveness }

    /// A lock's owner is this text and a worker's name, so workers of other stores cost no command.
    private var storeLabel: String { "\(client.configuration.address) \(partitions[0].keys.prefix) " }

    package var livenessPath: String? { state.withLock { $0.livenessLock?.path } }

    func holdLivenessLock() {
        guard configuration.provesDeath, let lock = liveness?.hold(instanceID, for: storeLabel + name) else { return }
        state.withLock { $0.livenessLock = lock }
    }

    func takeOverFromDeadWorkers() async {
        while liveness != nil, (try? await client.runtime.sleep(for: Self.livenessInterval)) != nil {
            for partition in await endLeasesOfDeadWorkers() {
                _ = await maintainQueues(in: partition)
                checkQueues(in: partition)
            }
        }
    }

    /// - Returns: The partitions in which the store has known such a worker.
    func endLeasesOfDeadWorkers() async -> [WorkerPartition] {
        let abandoned = (liveness?.abandoned() ?? [:]).filter { $0.value.hasPrefix(storeLabel) }
        let new = state.withLock { state in
            state.deadWorkers.formIntersection(abandoned.keys)
            return abandoned.filter { !state.deadWorkers.contains($0.key) }.sorted { $0.key < $1.key }
        }
        if new.isEmpty { return [] }
        try? await client.runtime.sleep(for: Self.programsEnd)
        let found = await partitions.concurrentMap { [self] partition in
            var isKnown = false
            for (identity, owner) in new {
                let arguments = JobScripts.Forfeit.arguments {
                    switch $0 {
                    case .worker: RedisArgument(String(owner.dropFirst(storeLabel.count)))
                    case .liveness: RedisArgument(identity)
                    }
                }
                // After a failure, the leases end by themselves.
                if (try? await partition.run(JobScripts.forfeit, arguments))?.integer == 1 { isKnown = true }
            }
            return isKnown ? partition : nil
        }
        state.withLock { $0.deadWorkers.formUnion(new.map(\.key)) }
        return found.compactMap(\.self)
    }
}
