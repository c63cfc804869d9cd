import HoldfastConnection
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import HoldfastTerminal

extension StoreDiagnosis {
    private static let searchTime: Duration = .seconds(10)
    private static let mostNamedJobs: Int = 100

    /// Adds the jobs of a cluster that say `queued`, and are in no queue.
    /// - Returns: Why not all jobs were looked at; nil if they were, or if the store is no cluster.
    mutating func examineJobs(in client: RedisClient) async -> String? {
        let answers = failure == nil || shards?.contains { $0.failure == nil } == true
        guard client.configuration.partition != nil, answers else { return nil }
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
        return gap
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
