import Foundation
import HoldfastRedis
import HoldfastRuntime

/// How busy the CPUs were during a stage. Each figure is a share from 0 to 1.
package struct ResourceUse: Sendable, Encodable {
    /// The role of the server whose main thread was busiest; nil if none tells its CPU time.
    package var busiestServer: String?
    package var server: Double = 0
    /// This process, as a share of all CPUs.
    package var generator: Double = 0
    /// The busiest thread of this process.
    package var generatorThread: Double = 0
    /// All processes of this machine, as a share of all CPUs.
    package var machine: Double = 0
    /// The periods of this container's CPU quota in which it was used up.
    package var throttled: Double = 0
    /// The user's workers that have ended since the search began.
    package var deadWorkers: [String] = []
    /// The commit lock of the busiest database, in its busiest second.
    package var commitLock: Double = 0

    private enum CodingKeys: String, CodingKey {
        case server, generator, machine, throttled
        case commitLock = "commit_lock"
        case busiestServer = "busiest_server"
        case generatorThread = "generator_thread"
    }

    package init() {}

    /// Measures while `body` runs. A server that does not answer is left out.
    static func during(
        _ servers: [(role: String, client: RedisClient)], _ runtime: any Runtime, _ body: () async throws -> Void
    ) async throws -> ResourceUse {
        @Sendable func serverTimes() async -> [Duration?] {
            await servers.concurrentMap { try? await ServerMeters($0.client)?.mainThreadCPU }
        }
        let start = runtime.now
        let before = await serverTimes()
        let times = CPUTimes()
        let quota = CPUQuota()
        let own = ProcessTime.used
        try await body()
        let after = await serverTimes()
        let elapsed = start.duration(to: runtime.now)
        let shares = CPUTimes().shares(since: times)
        var use = ResourceUse()
        use.generator =
            ((ProcessTime.used - own) / elapsed / Double(ProcessInfo.processInfo.activeProcessorCount))
            .thousandths
        use.generatorThread = shares.busiestThread.thousandths
        use.machine = shares.machine.thousandths
        use.throttled = CPUQuota().throttledShare(since: quota).thousandths
        for index in servers.indices {
            guard let before = before[index], let after = after[index] else { continue }
            let share = ((after - before) / elapsed).thousandths
            if share >= use.server { (use.busiestServer, use.server) = (servers[index].role, share) }
        }
        return use
    }
}
