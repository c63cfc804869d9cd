import HoldfastCluster
import HoldfastRuntime

extension Injector {
    /// Kills all servers of the store at once, and starts them again with only what they had synced.
    func failPower(
        _ entry: FaultPlan.Entry, of cluster: LocalCluster, primary: ClusterMember, span: Duration
    ) async throws {
        guard let syncLog = tools.syncLog else { return skip(entry, "store", "there is no C compiler") }
        note(
            entry, .powerFailure, "store", "all its servers lose what they have not synced, for \(span.milliseconds) ms"
        )
        _ = await (cluster.sentinels + cluster.stores).concurrentMap { await $0.kill() }
        for store in cluster.stores { try syncLog.dropUnsynced(of: store) }
        try await runtime.sleep(for: span)
        for server in [primary] + cluster.stores.filter({ $0 !== primary }) + cluster.sentinels {
            try await server.restart()
        }
        try await cluster.waitForReplicas(patience: .seconds(60))
        confirm(entry, "the processes ended, and others answer")
        heal(entry)
    }
}
