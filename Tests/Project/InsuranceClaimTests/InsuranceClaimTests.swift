import Foundation
import HoldfastCluster
import HoldfastProcess
import TestTags
import Testing

@Suite("The example of insurance claims", .timeLimit(.minutes(3))) struct InsuranceClaimTests {
    @Test func everyClaimIsPaidOnceWhileProcessesAreKilled() async throws { try await demonstrate() }
}

@Suite(.timeLimit(.minutes(3)), .lane(.heavy)) struct SlowInsuranceClaimTests {
    @Test func itRunsOnARedisCluster() async throws {
        try await withTemporaryCluster(nodes: 0, shards: 3, partitions: 6) {
            try await demonstrate(["--store", $0.storeURLs[0]])
        }
    }
}

/// The program checks the payments itself, and fails if a claim was paid twice or not at all.
private func demonstrate(_ options: [String] = []) async throws {
    let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
        .appending(path: "InsuranceClaim").path
    var command = Command(program, ["--approve", "--port", "0", "--claims", "12", "--kills", "6"] + options)
    command.output = .pipe
    let example = try await ChildProcess.start(command)
    var lines: [String] = []
    for try await line in try #require(example.output).lines() { lines.append(line) }
    #expect(await example.wait().isSuccess)
    #expect(
        lines.suffix(2)
            == ["Killed 4 workers and 2 lock nodes.", "Every approved claim was paid once, and no other."])
    // Two claims use the invoice of another claim, and the clerk refuses them.
    #expect(lines.count { $0.contains(", paid by ") } == 10)
    #expect(lines.count { $0.contains(", refused by ") } == 2)
}
