import Foundation
import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import RedisFixture
import Testing

/// Searches seeded trees of runs for a violation of a rule. `HOLDFAST_SEEDS` says how many, and `HOLDFAST_SEED` where
/// to begin.
@Suite("The search for calls that break a rule", .timeLimit(.minutes(120))) struct CallSearchTests {
    private typealias Finding = (plan: SearchPlan, violation: SearchViolation)

    private static let variables = ProcessInfo.processInfo.environment

    @Test func noSeedBreaksARule() async throws {
        let first = Self.variables["HOLDFAST_SEED"].flatMap { UInt64($0) } ?? 1
        let count = Self.variables["HOLDFAST_SEEDS"].flatMap { UInt64($0) } ?? 100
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
            let found = try await Self.search((1...2000).map(SearchPlan.init), mutant, server, for: mutant.rule)
            #expect(found != nil)
        }
    }

    /// The first plan that breaks a rule, or this rule.
    private static func search(
        _ plans: [SearchPlan], _ mutant: SearchMutant?, _ server: RedisServer, for rule: SearchRule? = nil
    ) async throws -> Finding? {
        let loader = RedisClient(
            server.configuration, scripts: JobScripts.all + AgentRuns.scripts + [SearchTrial.census])
        // Connecting loads the scripts, so that all other clients send only their digests.
        try await loader.send(RedisCommand("PING"))
        let digests = try await mutant?.install(with: loader)
        await loader.close()
        let people = SearchMachine(server.configuration, digests: digests).client
        var found: Finding?
        for start in stride(from: 0, to: plans.count, by: 200) where found == nil {
            found = try await withThrowingTaskGroup(of: Finding?.self) { group in
                var (waiting, found): (ArraySlice<SearchPlan>, Finding?) = (plans[start...].prefix(200), nil)
                func next() {
                    guard found == nil, let plan = waiting.popFirst() else { return }
                    group.addTask {
                        let world = try SearchWorld(plan, mutant, client: people)
                        let violations = try await SearchTrial(
                            world: world, server: server.configuration, digests: digests
                        ).run()
                        return violations.first { rule == nil || $0.rule == rule }.map { (plan, $0) }
                    }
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
