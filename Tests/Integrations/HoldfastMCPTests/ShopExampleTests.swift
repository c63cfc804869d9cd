import Foundation
import HoldfastProcess
import HoldfastTesting
import TestTags
import Testing

@Suite(.timeLimit(.minutes(4)), .enabled(if: Examples.areInstalled, "run scripts/venv.sh examples"), .lane(.heavy))
struct ShopExampleTests {
    @Test func twoCustomersAreServedAndOneIsErased() async throws {
        try await TestCluster.with { servers in
            let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
                .appending(path: "holdfast").path
            var command = Command(
                Examples.python,
                ["-m", "pytest", "-q", "-p", "no:cacheprovider", "Tests/Support/Examples/test_shop.py"])
            command.directory = Examples.package
            command.environment = .inheritAnd([
                "HOLDFAST_PROGRAM": program, "HOLDFAST_STORE": servers.storeURL,
                "HOLDFAST_NODES": servers.nodeURLs.joined(separator: ","),
            ])
            let guardian = GroupGuard()
            let child = try await guardian.start(command)
            let status = try await child.waitUnlessCancelled()
            await guardian.release(child)
            child.releaseGroup()
            #expect(status.isSuccess)
        }
    }
}
