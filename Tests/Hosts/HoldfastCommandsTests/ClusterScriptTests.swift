import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import Testing

@Suite("Printing a script") struct ClusterScriptTests {
    private func script(_ words: String...) async throws -> Invocation {
        try await Invocation.run(["cluster", "script"] + words)
    }

    @Test func aReviewerSeesTheNamesAndWhatIsSent() async throws {
        let named = try await script("locks/grant").output
        #expect(named.contains("$vote.voter ~= $runID") && named.contains("--   $vote.voter = string.sub(vote, 48)\n"))
        #expect(try await script("locks/grant", "--sent").output == LockScripts.grant.source)
    }

    @Test func eachScriptHasANameOfItsOwn() async throws {
        let names = try await script().output.split(separator: "\n")
        #expect(Set(names).count == names.count && names.contains("jobs/take") && names.contains("runs/agent.append"))
        let wrong = try await script("forget")
        #expect(wrong.status == .exited(2) && wrong.error.contains("write locks/forget or jobs/forget"), "\(wrong)")
    }
}
