import Foundation
import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastRedis
import RedisFixture
import TestTags
import Testing

/// Searches seeded trees of runs for a violation of a rule. `HOLDFAST_SEEDS` says how many, and `HOLDFAST_SEED` where
/// to begin.
@Suite("The search for calls that break a rule", .timeLimit(.minutes(120)), .lane(.slow)) struct CallSearchTests {
    private typealias Finding = (plan: SearchPlan, violation: SearchViolation)

    private static let variables = ProcessInfo.processInfo.environment

    private let first = variables["HOLDFAST_SEED"].flatMap { UInt64($0) } ?? 1
    private let count = variables["HOLDFAST_SEEDS"].flatMap { UInt64($0) } ?? 100

    @Test func noSeedBreaksARule() async throws {
        try await RedisServer.with { server in
            guard var found = try await Self.search((first..<first + count).map(SearchPlan.init), nil, server) else {
                return
            }
            // The timing varies, so each smaller plan gets several chances.
            while let smaller = try await Self.search(
                found.plan.smaller.flatMap { [$0, $0, $0] }, nil, server, for: found.violation.rule)
            {
                found = smaller
            }
            Issue.record("\(found.violation)\n\(found.plan)")
        }
    }

    /// A run fails before a call, is resumed, makes the call, and is replaced.
    @Test func aThreadLearnsWhatAResumedRunDidBeforeItWasReplaced() async throws {
        try await RedisServer.with { server in
            let found = try await Self.search(
                Array(repeating: 924, count: 5).map(SearchPlan.init), nil, server, for: .once)
            #expect(found == nil)
        }
    }

    @Test(arguments: SearchMutant.all) func findsTheMutant(_ mutant: SearchMutant) async throws {
        try await RedisServer.with { server in
            // Look-ups take time, and help to find no other mutant.
            let plans = (1...2000).map { SearchPlan(seed: $0, hasLookUps: mutant.haste != nil) }
            let found = try await Self.search(plans, mutant, server, for: mutant.rule)
            #expect(found != nil)
        }
    }

    @Test func noRaceEndsInAStaleWrite() async throws {
        // A race costs as much as several trees.
        let races = (count + 3) / 4
        if let found = try await Self.race(first..<first + races, nil) { Issue.record("\(found)") }
    }

    @Test func findsTheMutantOfRaces() async throws {
        #expect(try await Self.race(1..<2000, .ofRaces) != nil)
    }

    /// Describes the first race that breaks a rule, or the mutant's rule.
    private static func race(_ seeds: Range<UInt64>, _ mutant: SearchMutant?) async throws -> String? {
        var found: String?
        try await Accounts.with { bank in
            let server = try RedisConfiguration(url: bank.servers.storeURLs[0])
            let (people, digests) = try await connect(server, mutant)
            found = try await first(of: Array(seeds), people) { seed in
                let world = try RaceWorld(seed: seed)
                let trial = RaceTrial(world: world, server: server, digests: digests, locks: bank.locks, people: people)
                return try await trial.run().first { mutant == nil || $0.rule == mutant?.rule }.map {
                    "\($0)\n\(world)"
                }
            }
        }
        return found
    }

    /// The first plan that breaks a rule, or this rule.
    private static func search(
        _ plans: [SearchPlan], _ mutant: SearchMutant?, _ server: RedisServer, for rule: SearchRule? = nil
    ) async throws -> Finding? {
        let (people, digests) = try await connect(server.configuration, mutant)
        return try await first(of: plans, people) { plan -> Finding? in
            let world = try SearchWorld(plan, mutant, client: people)
            let violations = try await SearchTrial(world: world, server: server.configuration, digests: digests).run()
            return violations.first { rule == nil || $0.rule == rule }.map { (plan, $0) }
        }
    }

    /// Loads the scripts and the mutant, so that all other clients send only their digests.
    static func connect(_ server: RedisConfiguration, _ mutant: SearchMutant?) async throws -> (
        people: RedisClient, digests: (old: String, new: String)?
    ) {
        let loader = RedisClient(server, scripts: JobScripts.all + [SearchFleet.census])
        try await loader.send(RedisCommand("PING"))
        let digests = try await mutant?.install(with: loader)
        await loader.close()
        return (SearchMachine(server, digests: digests).client, digests)
    }

    /// Tries eight plans at a time until one gives a result, and then closes `people`.
    static func first<Plan: Sendable, Found: Sendable>(
        of plans: [Plan], _ people: RedisClient, _ trial: @escaping @Sendable (Plan) async throws -> Found?
    ) async throws -> Found? {
        var found: Found?
        for start in stride(from: 0, to: plans.count, by: 200) where found == nil {
            found = try await withThrowingTaskGroup(of: Found?.self) { group in
                var (waiting, found): (ArraySlice<Plan>, Found?) = (plans[start...].prefix(200), nil)
                func next() {
                    guard found == nil, let plan = waiting.popFirst() else { return }
                    group.addTask { try await trial(plan) }
                }
                for _ in 1...8 { next() }
                while let result = try await group.next() {
                    found = found ?? result
                    next()
                }
                return found
            }
            try await people.send(RedisCommand("FLUSHALL"))
            if plans.count > 2000 { print("searched \(min(start + 200, plans.count)) of \(plans.count) seeds") }
        }
        await people.close()
        return found
    }
}
