import HoldfastRedis

@testable import HoldfastAgents
@testable import HoldfastJobs

/// Runs one plan to its end: it answers questions and starts slow jobs when nothing else happens.
struct SearchTrial: Sendable {
    let world: SearchWorld
    let server: RedisConfiguration
    let digests: (old: String, new: String)?

    private var runs: AgentRuns { world.runs }
    private var prefix: RedisArgument { RedisArgument(world.keys.prefix) }

    func run() async throws -> [SearchViolation] {
        try await runs.start(world.plan.root.name, SearchWorld.root, id: SearchWorld.root, thread: "t")
        try await SearchFleet.with(
            server, digests: digests, keys: world.keys, people: runs.client, work: { await $0.run(world) }, supervise)
        if world.facts.value.violations.isEmpty { try await SearchAudit(world: world).check() }
        return world.facts.value.violations
    }

    private func supervise(_ fleet: inout SearchFleet) async throws {
        var (mayCancel, mayResume) = (world.plan.cancelsWhenIdle, world.plan.isResumed)
        while world.facts.value.violations.isEmpty {
            guard let census = try await fleet.advance(), !census.isBusy else { continue }
            let (slow, questions, live) = (census.hasSlowJobs, census.hasQuestions, census.hasLiveRuns)
            if mayCancel, live, slow || questions {
                mayCancel = false
                fleet.machines.last?.kill()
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
            if try await runs.store.first.isCancelled(approval.run) { continue }
            if try await runs.approvals().contains(approval) {
                world.violate(.progress, "the root does not show the question \(approval.id)")
            }
        }
        for approval in open { try await world.answer(approval) }
    }

    private func promote() async throws {
        _ = try await runs.client.run(JobScripts.promote, keys: [], arguments: [prefix, 100, "jobs"])
    }
}
