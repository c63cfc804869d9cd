import Foundation
import HoldfastAgents
import HoldfastJobs
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime

/// Reads what the user's workers do beside the operations of a search.
package struct SharedStore: Sendable {
    /// The jobs of all queues that a worker serves.
    struct Jobs: Sendable {
        /// Those that wait or run, or are due within a minute.
        var open: Int = 0
        var ended: Int = 0
    }

    /// The workers by their names, with the processes of those on this machine.
    typealias Workers = [String: ProcessIdentity?]

    private let client: RedisClient
    private let keys: RQKeys
    /// Whether other jobs can be told from the operations' own.
    let followsJobs: Bool

    init(_ client: RedisClient, keys: RQKeys, followsJobs: Bool) {
        self.client = client
        self.keys = keys
        self.followsJobs = followsJobs
    }

    func jobs() async throws(JobsError) -> Jobs {
        let overview = try await JobsOverview.read(client, keys: keys)
        let served = Set(overview.workers.flatMap(\.queues))
        let soon = client.runtime.wallTime.advanced(by: .seconds(60))
        var jobs = Jobs()
        for queue in overview.queues where served.contains(queue.name) {
            jobs.open += queue.counts.queued + queue.counts.started
            jobs.ended += queue.counts.finished + queue.counts.failed
            guard queue.counts.scheduled > 0 else { continue }
            jobs.open += try await Queue(queue.name, client: client, keys: keys).scheduled().count { $0.due <= soon }
        }
        return jobs
    }

    /// See ``ResourceUse/commitLock``.
    func busiestCommitLock(since start: WallTime) async -> Double {
        let shares = try? await CommitLockLog(AgentRuns(client, keys: keys).store.first).shares(since: start)
        return min(1, shares?.values.joined().max() ?? 0).thousandths
    }

    func workers() async throws(JobsError) -> Workers {
        let host = try? String(contentsOfFile: "/proc/sys/kernel/hostname", encoding: .utf8)
        var workers = Workers()
        for worker in try await JobsOverview.read(client, keys: keys).workers {
            let pid = worker.hostname + "\n" == host ? worker.pid.flatMap { Int32(exactly: $0) } : nil
            workers[worker.name] = .some(pid.flatMap { ProcessIdentity(pid: $0) })
        }
        return workers
    }

    /// The names of those that have left the store since, or whose process has ended.
    func dead(among earlier: Workers) async throws(JobsError) -> [String] {
        let now = try await workers()
        return earlier.filter { now.index(forKey: $0.key) == nil || $0.value?.isAlive == false }.keys.sorted()
    }
}
