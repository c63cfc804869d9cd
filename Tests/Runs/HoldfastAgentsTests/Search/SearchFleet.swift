import HoldfastRedis
import HoldfastRuntime

@testable import HoldfastJobs

/// The machines of one trial. It replaces those that die or stop, ends their leases, and lets time pass.
struct SearchFleet {
    struct Census {
        /// Whether jobs are in queues or workers, or soon due.
        let isBusy: Bool
        let hasSlowJobs: Bool
        let hasQuestions: Bool
        let hasLiveRuns: Bool
    }

    /// Ends the leases of dead workers, and counts what is under way.
    ///
    /// - KEYS: none.
    /// - ARGV: prefix; the dead workers.
    /// - Returns: the numbers of ended leases, of jobs in queues or workers, of scheduled jobs that are soon due, of
    ///   slow jobs, of open questions, and of runs that have not ended.
    /// Atomic: a tree with nothing under way is really at rest.
    static let census = RedisScript(
        name: "search.census",
        """
        local P, call, counts = ARGV[1], redis.call, { 0, 0, 0, 0, 0, 0 }
        for _, queue in ipairs({ 'agents', 'agents.callbacks', 'jobs' }) do
          for at = 2, #ARGV do
            for _, member in ipairs(call('SMEMBERS', P .. ':claims:' .. ARGV[at])) do
              if call('ZSCORE', P .. ':lease:' .. queue, member) then
                call('ZADD', P .. ':lease:' .. queue, 0, member)
                counts[1] = counts[1] + 1
              end
            end
          end
          counts[2] = counts[2] + call('LLEN', P .. ':queue:' .. queue) + call('ZCARD', P .. ':wip:' .. queue)
          for _, job in ipairs(call('ZRANGE', P .. ':scheduled:' .. queue, 0, -1)) do
            if queue == 'jobs' then
              counts[4] = counts[4] + 1
            elseif string.sub(job, -1) ~= 'w' then
              call('ZADD', P .. ':scheduled:' .. queue, 0, job)
              counts[3] = counts[3] + 1
            end
          end
        end
        counts[5] = call('ZCARD', P .. ':hf:approvals')
        for _, status in ipairs({ 'pending', 'queued', 'running', 'waiting' }) do
          counts[6] = counts[6] + call('ZCARD', P .. ':hf:runs:' .. status)
        end
        return counts
        """)

    private let keys: RQKeys
    private let people: RedisClient
    private let newMachine: () -> SearchMachine
    private(set) var machines: [SearchMachine] = []
    private var buried: [RedisArgument] = []
    private var round = 0

    /// - Parameter work: Runs a machine's worker.
    static func with(
        _ server: RedisConfiguration, digests: (old: String, new: String)?, keys: RQKeys, people: RedisClient,
        work: @escaping @Sendable (SearchMachine) async -> Void, _ body: (inout SearchFleet) async throws -> Void
    ) async throws {
        var tasks: [Task<Void, Never>] = []
        var fleet = SearchFleet(keys: keys, people: people) {
            let machine = SearchMachine(server, digests: digests)
            tasks.append(Task { await work(machine) })
            return machine
        }
        var failure: (any Error)?
        do { try await body(&fleet) } catch { failure = error }
        for machine in fleet.machines { await machine.client.close() }
        for task in tasks { task.cancel() }
        for task in tasks { await task.value }
        if let failure { throw failure }
    }

    /// Lets 10 ms pass. Returns nil if the newest worker is busy, which the store need not be asked about.
    mutating func advance() async throws -> Census? {
        round += 1
        for machine in machines where machine.state.value.isDead && !buried.contains(RedisArgument(machine.name)) {
            buried.append(RedisArgument(machine.name))
            await machine.client.close()
            machine.state.value.worker?.shutdown(atOnce: true)
        }
        if machines.last.map({ $0.state.value.isDead || $0.state.value.isStopping }) ?? true {
            machines.append(newMachine())
        }
        try await LiveRuntime().sleep(for: .milliseconds(10))
        for machine in machines { machine.dropHeldReplies() }
        let newest = machines[machines.count - 1].state.value
        if round % 10 != 0, !newest.isDead, !newest.isStopping, newest.worker?.running.isEmpty != true { return nil }
        let counts = try await people.run(Self.census, keys: [], arguments: [RedisArgument(keys.prefix)] + buried)
        let has = (counts.array ?? []).map { $0 != .integer(0) }
        // A take whose reply was lost is also returned by the maintenance.
        if has[0] || has[2] || round % 30 == 0 { await maintain() }
        return Census(isBusy: has[1] || has[2], hasSlowJobs: has[3], hasQuestions: has[4], hasLiveRuns: has[5])
    }

    private func maintain() async {
        for machine in machines where machine.getsReplies {
            guard let worker = machine.state.value.worker else { continue }
            await withTaskGroup(of: Void.self) { group in
                group.addTask {
                    if machine.state.value.isStopping {
                        try? await worker.returnLostTakes(in: worker.partitions[0])
                    } else {
                        _ = await worker.maintainQueues(in: worker.partitions[0])
                    }
                }
                // A fault may strike meanwhile. Only the next round ends it, so this round must not wait for replies.
                group.addTask {
                    while machine.getsReplies, (try? await LiveRuntime().sleep(for: .milliseconds(10))) != nil {}
                }
                await group.next()
                group.cancelAll()
            }
            worker.checkQueues(in: worker.partitions[0])
        }
    }
}
