import HoldfastRedis
import HoldfastRuntime

@testable import HoldfastAgents
@testable import HoldfastJobs

/// Runs one plan to its end: it replaces dead workers, answers questions, and lets time pass when nothing else happens.
struct SearchTrial: Sendable {
    let world: SearchWorld
    let server: RedisConfiguration
    let digests: (old: String, new: String)?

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

    private var runs: AgentRuns { world.runs }
    private var prefix: RedisArgument { RedisArgument(world.keys.prefix) }

    func run() async throws -> [SearchViolation] {
        try await runs.start(world.plan.root.name, SearchWorld.root, id: SearchWorld.root, thread: "t")
        var machines: [SearchMachine] = []
        let result: Result<Void, any Error> = await withTaskGroup(of: Void.self) { group in
            let result: Result<Void, any Error>
            do {
                result = .success(
                    try await supervise(&machines) { machine in group.addTask { await machine.run(world) } })
            } catch { result = .failure(error) }
            for machine in machines { await machine.client.close() }
            group.cancelAll()
            return result
        }
        try result.get()
        if world.facts.value.violations.isEmpty { try await SearchAudit(world: world).check() }
        return world.facts.value.violations
    }

    private func supervise(_ machines: inout [SearchMachine], start: (SearchMachine) -> Void) async throws {
        var (mayCancel, mayResume) = (world.plan.cancelsWhenIdle, world.plan.isResumed)
        var buried: [RedisArgument] = []
        for round in 1... {
            try Task.checkCancellation()
            guard world.facts.value.violations.isEmpty else { return }
            for machine in machines where machine.state.value.isDead && !buried.contains(RedisArgument(machine.name)) {
                buried.append(RedisArgument(machine.name))
                await machine.client.close()
                machine.state.value.worker?.shutdown(atOnce: true)
            }
            if machines.last.map({ $0.state.value.isDead || $0.state.value.isStopping }) ?? true {
                machines.append(SearchMachine(server, digests: digests))
                start(machines[machines.count - 1])
            }
            try await LiveRuntime().sleep(for: .milliseconds(10))
            for machine in machines { machine.dropHeldReplies() }
            // The store need not be asked to learn that a worker is busy.
            let newest = machines[machines.count - 1].state.value
            if round % 10 != 0, !newest.isDead, !newest.isStopping, newest.worker?.running.isEmpty != true { continue }
            let counts = try await runs.client.run(Self.census, keys: [], arguments: [prefix] + buried).array ?? []
            let (lost, busy, due, slow, questions, live) = (
                counts[0] != .integer(0), counts[1] != .integer(0), counts[2] != .integer(0), counts[3] != .integer(0),
                counts[4] != .integer(0), counts[5] != .integer(0)
            )
            // A take whose reply was lost is also returned by the maintenance.
            if lost || due || round % 30 == 0 { try await maintain(machines) }
            if busy || due { continue }
            if mayCancel, live, slow || questions {
                mayCancel = false
                machines.last?.kill()
                if try await runs.cancel(SearchWorld.root) { world.with { $0.isFrozen = true } }
            }
            if questions { try await answer() }
            if slow, !questions || world.facts.value.isFrozen {
                let key = RedisArgument("\(world.keys.prefix):scheduled:jobs")
                try await runs.client.send(RedisCommand("ZUNIONSTORE", key, 1, key, "WEIGHTS", 0))
                try await promote()
            }
            if questions || slow { continue }
            if live {
                return world.violate(
                    .progress, "\(try await runs.list([.waiting, .pending]).map(\.id)) wait for nothing")
            }
            guard mayResume, !world.facts.value.hasFollowUps, let root = try await runs.info(SearchWorld.root),
                root.status == .failed || root.status == .cancelled
            else { return }
            mayResume = false
            world.with { $0.isFrozen = false }
            try await runs.reopen(SearchWorld.root)
        }
    }

    private func answer() async throws {
        let open = try await runs.approvals()
        let shown = try await runs.approvals(of: SearchWorld.root)
        for approval in open where !shown.contains(approval) {
            if try await runs.store.isCancelled(approval.run) { continue }
            if try await runs.approvals().contains(approval) {
                world.violate(.progress, "the root does not show the question \(approval.id)")
            }
        }
        for approval in open { try await world.answer(approval) }
    }

    private func maintain(_ machines: [SearchMachine]) async throws {
        for state in machines.map(\.state.value) where !state.isDead && state.diesWithReplies == nil {
            guard let worker = state.worker else { continue }
            if state.isStopping {
                try? await worker.returnLostTakes(in: worker.partitions[0])
            } else {
                _ = await worker.maintainQueues(in: worker.partitions[0])
            }
            worker.checkQueues(in: worker.partitions[0])
        }
    }

    private func promote() async throws {
        _ = try await runs.client.run(JobScripts.promote, keys: [], arguments: [prefix, 100, "jobs"])
    }
}
