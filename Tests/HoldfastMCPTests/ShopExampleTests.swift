import Foundation
import HoldfastProcess
import ServerFixture
import Testing

@Suite(.timeLimit(.minutes(4)), .enabled(if: Examples.areInstalled, "run scripts/examples-venv.sh"))
struct ShopExampleTests {
    @Test func twoCustomersAreServedAndOneIsErased() async throws {
        try await Servers.with { servers in
            let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
                .appending(path: "holdfast").path
            var command = Command(
                Examples.python, ["-m", "pytest", "-q", "-p", "no:cacheprovider", "Tests/Examples/test_shop.py"])
            command.directory = Examples.package
            command.environment = .inheritAnd([
                "HOLDFAST_PROGRAM": program, "HOLDFAST_STORE": servers.arguments[0],
                "HOLDFAST_NODES": servers.arguments[1],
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
