import Foundation
import HoldfastProcess
import TestTags
import Testing

/// The adapter for etcd, with a real server.
@Suite("Verifying etcd", .serialized, .timeLimit(.minutes(5)), .lane(.heavy)) struct VerifyEtcdTests {
    private func besideEtcd(_ command: [String]) async throws -> Invocation {
        let servers = Verified.repository + "/Benchmarks/servers/local_servers.py"
        return try await Invocation.run([servers, "etcd", "1"] + command, program: "python3")
    }

    @Test func itsLocksHoldWhileClientsArePausedAndCutOff() async throws {
        let outcome = try await besideEtcd([
            CommandLineTests.path, "verify", "--json", "--seconds", "8", "--faults", "pause,reset", "--adapter",
            Verified.adapter("etcd"),
        ])
        let result = try Verified(outcome)
        #expect(result.about.contains("etcd 3."))
        for guarantee in ["tenures do not overlap", "no update is lost", "tokens are unique and grow"] {
            // On a busy machine the clients may do too little for a verdict.
            #expect(["valid", "unknown"].contains(result.verdict(guarantee)), "\(result.judgements)")
        }
    }

    @Test func itRefusesAnOlderTokenAndASecondHolder() async throws {
        let script = """
            printf '{"id":1,"deadline_ms":60000,"op":%s}\\n' "\\"open\\",\\"nodes\\":[\\"$HOLDFAST_NODES\\"]" \\
                '"write","register":"r","token":9,"value":1' '"read","register":"r","token":10' \\
                '"write","register":"r","token":9,"value":2' '"read","register":"r"' \\
                '"acquire","lock":"a","ttl_ms":600000' '"acquire","lock":"a","ttl_ms":800' | \(Verified.adapter("etcd"))
            """
        let answers = try await besideEtcd(["sh", "-c", script]).output.split(separator: "\n")
        try #require(answers.count == 7, "\(answers)")
        #expect(answers[3].contains("stale") && answers[4].contains(#""value": 1"#), "\(answers)")
        #expect(answers[5].contains("token") && answers[6].contains("held"), "\(answers)")
    }
}
