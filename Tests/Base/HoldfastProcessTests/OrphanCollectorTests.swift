import Foundation
import HoldfastProcess
import TestWorld
import Testing

@Suite("The first process of a container", .timeLimit(.minutes(1)))
struct OrphanCollectorTests {
    @Test(.enabled("needs the right to make a PID namespace", ProcessContainer.isAllowed))
    func collectsOrphansAndLeavesItsOwnChildrenAlone() async throws {
        let fixture = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
            .appending(path: "holdfast-fixture").path
        var command = ProcessContainer.command(fixture, ["collect-orphans"])
        command.output = .pipe
        let first = try await ChildProcess.start(command)
        defer { first.signal(.kill) }
        let report = String(decoding: try #require(try await first.output?.readAll()), as: UTF8.self)
        #expect(report == "50 children of its own, no orphan left\n")
        #expect(await first.wait() == .exited(0))
    }
}
