import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime

@testable import HoldfastAgents
@testable import HoldfastJobs
@testable import HoldfastRunCore
@testable import HoldfastRunStore

/// Runs one race to its end: it replaces dead workers, and answers questions.
struct RaceTrial: Sendable {
    let world: RaceWorld
    let server: RedisConfiguration
    let digests: (old: String, new: String)?
    let locks: LockCluster
    /// People's way to the store, which never fails.
    let people: RedisClient

    /// A race takes about a hundred rounds of the fleet.
    private static let mostRounds = 6000

    private var runs: AgentRuns { AgentRuns(people, keys: world.keys) }

    func run() async throws -> [SearchViolation] {
        for racer in world.racers { try await runs.start(racer.id, "go", id: racer.id) }
        try await SearchFleet.with(server, digests: digests, keys: world.keys, people: people, work: work) { fleet in
            for _ in 0..<Self.mostRounds where world.facts.value.violations.isEmpty {
                guard let census = try await fleet.advance() else { continue }
                guard census.isBusy || census.hasLiveRuns else { return }
                // The fleet keeps waking the runs that an open question blocks, so it may never come to rest.
                guard census.hasQuestions, !census.isBusy || world.chance(2) else { continue }
                guard let open = try await runs.approvals().first else { continue }
                try await runs.decide(open.id, RunDecision(world.verdict(on: open), by: "eve"))
            }
            world.violate(.progress, "\(try await runs.list([.waiting, .running, .queued]).map(\.id)) do not end")
        }
        for racer in world.racers where world.facts.value.effects[racer.id] == nil {
            world.violate(.progress, "\(racer.id) has not written: \(try await runs.end(of: racer.id) as Any)")
        }
        return world.facts.value.violations
    }

    @Sendable private func work(_ machine: SearchMachine) async {
        var runs = AgentRuns(machine.client, keys: world.keys)
        runs.locks = locks
        await machine.run(RaceCast(world: world, machine: machine, runs: runs).handlers, keys: world.keys)
    }
}
