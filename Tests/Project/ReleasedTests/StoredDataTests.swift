import TestWorld
import Testing

@Suite("Locks, jobs and values of a release can be used", .timeLimit(.minutes(2))) struct StoredDataTests {
    @Test(arguments: Archive.stored.releases) func releasedDataIsUsable(_ release: String) async throws {
        try await Archive.stored.unpack(of: release, check)
    }

    @Test func theyCanBeMovedToARedisCluster() async throws {
        try await Archive.stored.unpack(of: "17dd4be") { try await check($0, isMoved: true) }
    }

    private func check(_ directory: String) async throws { try await check(directory, isMoved: false) }

    private func check(_ directory: String, isMoved: Bool) async throws {
        try await Sample.open(in: directory, isMoved: isMoved) { sample, pass in
            try await sample.checkHeldLocks()
            try await sample.checkTokens(of: ["free"])
            try await sample.checkValues()
            try sample.checkRun()
            try await sample.checkJobs()
            // Two days later all leases have ended, and all that was put off is due.
            try pass(2 * 86_400)
            try await sample.checkTokens(of: sample.memo.tokens.keys)
            try await sample.checkLateJobs()
        }
    }

    /// Scripts read our reports.
    @Test func releasedReadersFindWhatTheyKnow() async throws {
        try await withTemporaryDirectory { directory in
            try await Sample.make(in: directory) { sample in
                try await sample.storeValues()
                try await sample.storeRun()
                try await sample.storeJobs()
                try await sample.storeLocks()
                try await Baseline.check(Interface(reportsOn: sample), of: "reports", speller: "holdfast")
            }
            try await Archive.stored.record(directory, check: check)
        }
    }
}
