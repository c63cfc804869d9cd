import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime

@testable import HoldfastChaos

/// A store with workers of runs, as people see it.
struct RunSite: Sendable {
    struct Census {
        /// Whether jobs are in queues or workers, or will soon be due.
        let isBusy: Bool
        let hasSlowJobs: Bool
        let hasQuestions: Bool
        let hasLiveRuns: Bool
    }

    /// Counts what is under way.
    ///
    /// - KEYS: none.
    /// - ARGV: none.
    /// - Returns: the numbers of jobs that are in queues, in workers or soon due, of slow jobs, of open questions, and
    ///   of runs that have not ended.
    /// Atomic: a tree with nothing under way is really at rest.
    private static let census = RedisScript(
        name: "simulator.census",
        """
        local call, counts = redis.call, { 0, 0, 0, 0 }
        for _, queue in ipairs({ 'agents', 'agents.callbacks', 'jobs' }) do
          counts[1] = counts[1] + call('LLEN', 'rq:queue:' .. queue) + call('ZCARD', 'rq:wip:' .. queue)
          for _, job in ipairs(call('ZRANGE', 'rq:scheduled:' .. queue, 0, -1)) do
            if queue == 'jobs' then
              counts[2] = counts[2] + 1
            elseif string.sub(job, -1) ~= 'w' then
              counts[1] = counts[1] + 1
            end
          end
        end
        counts[3] = call('ZCARD', 'rq:hf:approvals')
        for _, status in ipairs({ 'pending', 'queued', 'running', 'waiting' }) do
          counts[4] = counts[4] + call('ZCARD', 'rq:hf:runs:' .. status)
        end
        return counts
        """)

    let main: Machine
    let runs: AgentRuns

    init(_ main: Machine) throws {
        self.main = main
        Server(at: "store")
        runs = AgentRuns(try main.client(of: "store", scripts: JobScripts.all))
    }

    static func connectLocks(from machine: Machine) async throws -> LockCluster? {
        try? await LockCluster.connect(try LockClient.configuration(of: ["node"]), transport: machine, runtime: machine)
    }

    /// One node is enough here, because the scenarios of locks test the quorum.
    func startLockNode() async throws {
        Server(at: "node")
        try await NewServer.lasting.note(on: try main.client(of: "node"))
        _ = try await LockCluster.initialize(try LockClient.configuration(of: ["node"]), transport: main, runtime: main)
    }

    func startWorkers(
        faults: [Fault], _ work: @escaping @Sendable (WorkerProcess) async throws -> Void
    ) -> (fleet: Fleet, nemesis: Nemesis) {
        let fleet = Fleet(world.draw(1...2)) { try await work(try WorkerProcess($0)) }
        let nemesis = Nemesis(
            faults, most: world.draw(0...2), gap: 800, lease: WorkerProcess.lease, on: fleet, from: main
        ) { ["store"] }
        return (fleet, nemesis)
    }

    /// Lets a moment pass, and then looks at the store.
    func advance() async throws -> Census {
        try await main.sleep(for: world.milliseconds(20...200))
        let counts = try await main.untilAnswered { try await runs.client.run(Self.census, keys: [], arguments: []) }
        let has = (counts.array ?? []).map { $0 != .integer(0) }
        return Census(isBusy: has[0], hasSlowJobs: has[1], hasQuestions: has[2], hasLiveRuns: has[3])
    }
}

/// A function says with this that it did nothing.
struct Refused: Error {}
