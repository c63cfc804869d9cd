import Foundation
import RedisFixture
import TestTags
import Testing

/// Searches seeded backlogs for a limit that does not hold, and seeded conversations for a lost event.
@Suite(.timeLimit(.minutes(120)), .lane(.slow)) struct WaitSearchTests {
    private static let variables = ProcessInfo.processInfo.environment

    private let first = variables["HOLDFAST_SEED"].flatMap { UInt64($0) } ?? 1
    private let count = variables["HOLDFAST_SEEDS"].flatMap { UInt64($0) } ?? 50

    @Test(arguments: [SearchRule.limit, .event]) func noSeedBreaks(_ rule: SearchRule) async throws {
        #expect(try await Self.search(first..<first + count, rule, nil) == nil)
    }

    @Test(arguments: [SearchMutant.ofLimits, .ofEvents]) func findsTheMutant(_ mutant: SearchMutant) async throws {
        #expect(try await Self.search(1..<500, mutant.rule, mutant) != nil)
    }

    private static func search(_ seeds: Range<UInt64>, _ rule: SearchRule, _ mutant: SearchMutant?) async throws
        -> String?
    {
        var found: String?
        try await RedisServer.with { server in
            let configuration = server.configuration
            let (people, digests) = try await CallSearchTests.connect(configuration, mutant)
            found = try await CallSearchTests.first(of: Array(seeds), people) { seed in
                let trial = try WaitTrial(seed: seed, server: configuration, digests: digests, people: people)
                if rule == .limit { try await trial.searchLimits() } else { try await trial.searchEvents() }
                return trial.violations.value.first { mutant == nil || $0.rule == rule }.map { "seed \(seed): \($0)" }
            }
        }
        return found
    }
}
