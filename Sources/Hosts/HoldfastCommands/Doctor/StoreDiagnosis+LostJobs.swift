import HoldfastConnection
import HoldfastJobs
package import HoldfastRedis
import HoldfastRuntime
import HoldfastTerminal

extension StoreDiagnosis {
    private static let searchTime: Duration = .seconds(10)
    private static let mostNamedJobs: Int = 100

    /// Adds the jobs of a cluster that say `queued`, and are in no queue.
    /// - Returns: Why not all jobs were looked at; nil if they were, or if the store is no cluster.
    package mutating func examineJobs(in store: RedisConfiguration, transport: any ByteTransport) async -> String? {
        guard store.partition != nil, failure == nil || shards?.contains(where: { $0.failure == nil }) == true else {
            return nil
        }
        let client: RedisClient = Self.reader(of: store, transport: transport)
        var gap: String?
        do {
            let read: PartialRead = PartialRead()
            let lost: JobAdministration.LostJobs = try await OutagePolicy.skip(read).apply {
                try await JobAdministration(client, keys: .configured()).lostJobs(within: Self.searchTime)
            }
            gap = read.missing.first?.description
            if !lost.isComplete { gap = "the store has too many keys for \(Int(Self.searchTime.seconds)) s" }
            if !lost.ids.isEmpty { add(lost: lost.ids) }
        } catch {
            gap = "\(error)"
        }
        await client.close(grace: .zero)
        return gap
    }

    /// A client that waits neither for replicas nor for a failover.
    static func reader(of store: RedisConfiguration, transport: any ByteTransport) -> RedisClient {
        var reader: RedisConfiguration = store
        (reader.replicas, reader.failoverTimeout) = (0, .zero)
        if !reader.isConnectTimeoutSet { reader.connectTimeout = .seconds(2) }
        return RedisClient(reader, transport: transport)
    }

    private mutating func add(lost ids: [JobID]) {
        let named: String = ids.prefix(Self.mostNamedJobs).map(\.text.shellWord).joined(separator: " ")
        let rest: String = ids.count > Self.mostNamedJobs ? "; then run the doctor again for the others" : ""
        add(
            error: "\(ids.count.counted("job")) with the status 'queued' will never run, because no queue has "
                + (ids.count == 1 ? "it" : "them"),
            "holdfast job requeue \(named)\(rest)")
    }
}
