import HoldfastJobs
import TestWorld
import Testing

@Suite("Runs, documents and tokens of a release can be used", .timeLimit(.minutes(3))) struct StoredAgentsTests {
    @Test(arguments: Archive.agents.releases) func releasedRunsReachTheirEnds(_ release: String) async throws {
        try await Archive.agents.unpack(of: release, check)
    }

    @Test func theyCanBeMovedToARedisCluster() async throws {
        try await Archive.agents.unpack(of: "17dd4be") { try await check($0, isMoved: true) }
    }

    /// A step of a migration is atomic, so a kill leaves what some steps have done.
    @Test(arguments: Archive.agents.releases) func aMigrationThatWasKilledGoesOn(_ release: String) async throws {
        try await Archive.agents.unpack(of: release) { try await check($0, isMoved: false, stepsBeforeKill: 3) }
    }

    private func check(_ directory: String) async throws { try await check(directory, isMoved: false) }

    private func check(_ directory: String, isMoved: Bool, stepsBeforeKill: Int = 0) async throws {
        try await Sample.open(in: directory, isMoved: isMoved) { sample, pass in
            let format = StoreFormat(sample.store, .standard)
            // The sample of the last release may have nothing to migrate.
            if stepsBeforeKill > 0, try await !format.advance(by: 0) {
                for _ in 0..<stepsBeforeKill { #expect(try await !format.advance(by: 1)) }
            }
            try await sample.checkTokenFile()
            try await sample.checkDocuments()
            try await sample.checkFacts()
            try await sample.checkAgentFiles()
            try await sample.checkRuns(pass)
            try await sample.checkLateFacts()
        }
    }

    /// Scripts and clients read our answers.
    @Test func releasedReadersFindWhatTheyKnow() async throws {
        try await withTemporaryDirectory { directory in
            try await Sample.make(in: directory) { sample in
                try await sample.storeTokenFile()
                try await sample.storeDocuments()
                try await sample.storeFacts()
                try await sample.storeAgentFiles()
                try await sample.storeRuns { sample in
                    try await Baseline.check(
                        Interface(reportsOnAgents: sample), of: "agent-reports", speller: "holdfast")
                }
                try await Baseline.check(
                    Interface(openAPI: sample.openAPIDocument()), of: "gateway", speller: "holdfast",
                    serves: Bound.serves)
            }
            try Sample.returnToCrash(in: directory)
            try await Archive.agents.record(directory, check: check)
        }
    }
}
