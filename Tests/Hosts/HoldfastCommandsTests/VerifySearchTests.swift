import Foundation
import HoldfastCluster
import HoldfastProcess
import TestTags
import TestWorld
import Testing

/// `holdfast verify --adapter` as the one command of a CI job, in a folder without servers.
@Suite("Searching lock libraries", .serialized, .timeLimit(.minutes(6)), .lane(.heavy)) struct VerifySearchTests {
    private let adapters = Verified.repository + "/chaos/adapters"

    private func verify(_ adapter: String, _ more: [String]) async throws -> Invocation {
        try await Invocation.run(["verify", "--seconds", "5", "--adapter", adapter] + more, in: "/")
    }

    /// On a busy machine five seconds may be too few for the random faults, which is no fault of the lock.
    private func expectPass(_ outcome: Invocation) throws -> Verified {
        let result = try Verified(outcome)
        let doubts = result.judgements.filter { $0.verdict != "valid" }
        #expect(doubts.allSatisfy { $0.verdict == "unknown" && !$0.guarantee.hasPrefix("search") }, "\(outcome)")
        #expect(result.search?.points.isEmpty == false)
        return result
    }

    @Test func aStoryIsToldEverywhereAndCanBeAccepted() async throws {
        try await withTemporaryDirectory { directory in
            let adapter = Verified.adapter("mistakes") + " get-then-del"
            let faults = ["--faults", "late-requests,refuse"]
            let files = ["--html", directory + "/v.html", "--junit", directory + "/v.xml"]
            let failed = try await verify(adapter, faults + files)
            #expect(failed.status == .exited(1), "\(failed)")
            let texts = try ["html", "xml"].map { try String(contentsOfFile: "\(directory)/v.\($0)", encoding: .utf8) }
            for text in texts + [failed.output] {
                #expect(text.contains("▶ node 1  DEL lock  (is held back)") && text.contains("former-holder/release"))
                #expect(text.contains("Not tested: what the adapter does not have: blocking acquisition"))
            }
            let accepted = try await verify(adapter, faults + ["--json", "--accept", "former-holder/release,minority"])
            let search = try expectPass(accepted).search
            #expect(search?.accepted.map(\.finding) == ["former-holder/release"] && search?.gone == ["minority"])
        }
    }

    @Test func aLockWithoutTokensPassesOnlyIfThatIsAccepted() async throws {
        let refused = try await verify(Verified.adapter("redis_py"), ["--faults", "pause"])
        #expect(refused.status == .exited(1) && refused.output.contains("add --accept no-tokens"), "\(refused)")
        let accepted = try await verify(
            Verified.adapter("redis_py"), ["--faults", "pause", "--accept", "no-tokens", "--json"])
        #expect(try expectPass(accepted).verdict("no update is lost") == nil)
        let unknown = try await verify(Verified.adapter("redis_py"), ["--accept", "no-tokens,stuck-lock/sleep"])
        #expect(unknown.status == .exited(2) && unknown.error.contains("'stuck-lock/sleep' is no finding"))
    }

    /// The adapter is slow to start, and uses one of three nodes. Each fault must meet it all the same.
    @Test func theLockOfTheManualPassesOnMoreNodesThanItUses() async throws {
        let manual = try String(contentsOfFile: Verified.repository + "/docs/verify/lock-libraries.md", encoding: .utf8)
        let code = try #require(manual.firstMatch(of: /```python\n([^`]*)```/)).1
            .replacing("from holdfast_agents.testing import adapter", with: "import protocol as adapter")
        try await withTemporaryCluster(nodes: 3, stores: 0) { cluster in
            try code.write(toFile: cluster.directory + "/lock.py", atomically: true, encoding: .utf8)
            let outcome = try await verify(
                "sleep 1; PYTHONPATH='\(adapters)' \(Verified.python) '\(cluster.directory)/lock.py'",
                ["--json", "--faults", "reset,late-requests", "--nodes", cluster.nodeURLs.joined(separator: ",")])
            let result = try expectPass(outcome)
            #expect(result.faults.allSatisfy { $0.confirmed > 0 }, "\(result.faults)")
            #expect(result.search?.untested.contains("nodes 2,3, which the library never used") == true)
        }
    }

    @Test func theAdaptersOfOtherLanguagesPass() async throws {
        try await withTemporaryDirectory { directory in
            let build = try await Invocation.run(
                ["build", "-o", directory + "/adapter", adapters + "/go/adapter.go"],
                variables: ["GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "GOCACHE": directory + "/cache"],
                program: "go")
            try #require(build.status == .exited(0), "\(build)")
            let swift = URL(fileURLWithPath: CommandLineTests.path).deletingLastPathComponent().path + "/lock-adapter"
            for adapter in ["ruby '\(adapters)/adapter.rb'", "'\(directory)/adapter'", "'\(swift)'"] {
                let result = try expectPass(try await verify(adapter, ["--json", "--faults", "pause,reset"]))
                #expect(result.verdict("search: a lapsed holder cannot write") == "valid")
            }
        }
    }

    @Test func advisoryLocksPassOnANewPostgreSQLServer() async throws {
        let adapter = "'\(Verified.repository)/.build/python-venv/bin/python' '\(adapters)/postgres.py'"
        let result = try expectPass(try await verify(adapter, ["--json", "--accept", "no-tokens"]))
        #expect(result.search?.points.allSatisfy { $0.command == "SELECT" } == true)
        #expect(result.verdict("search: a dead holder's lock becomes free") == "valid")
    }

    @Test func ourLocksPassOnOneServer() async throws {
        let outcome = try await verify("'\(CommandLineTests.path)' chaos adapter --one-server", ["--json"])
        #expect(try expectPass(outcome).verdict("search: a waiting client gets its turn") == "valid")
    }

    @Test func anAdapterCannotAskForJustAnyServer() async throws {
        let outcome = try await verify(#"read line; echo '{"id":1,"ok":{"server":"etcd"}}'"#, [])
        #expect(outcome.status == .exited(2) && outcome.error.contains("give its URLs with --nodes"), "\(outcome)")
    }
}
