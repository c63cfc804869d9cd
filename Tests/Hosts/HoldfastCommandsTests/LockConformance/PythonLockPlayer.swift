import Checkout
import Foundation
import HoldfastCluster
import HoldfastProcess
import Testing

/// A process of clients/python/tests/apps/lock_player.py.
actor PythonLockPlayer: LockPlayer {
    private let child: ChildProcess
    private var lines: PipeLines.Iterator

    /// - Parameter form: `blocking` or `asyncio`.
    init(_ form: String, on cluster: LocalCluster) async throws {
        let package = Checkout.root.appending(path: "clients/python").path
        var command = Command("python3", ["-B", "\(package)/tests/apps/lock_player.py", form])
        command.environment = .inheritAnd([
            "HOLDFAST_STORE": cluster.storeURLs[0], "HOLDFAST_NODES": cluster.nodeURLs.joined(separator: ","),
            "HOLDFAST_PROGRAM": CommandLineTests.path, "PYTHONPATH": "\(package)/src",
        ])
        command.input = .pipe
        command.output = .pipe
        let started = try await ChildProcess.start(command)
        let output = try #require(started.output)
        child = started
        lines = output.lines().makeAsyncIterator()
    }

    func send(_ instruction: LockCase.Instruction) async throws {
        let line = String(decoding: try JSONEncoder().encode(instruction), as: UTF8.self)
        try await child.input?.write(line + "\n")
    }

    func reply() async throws -> LockCase.Reply {
        var rest = lines
        let next = try await rest.next()
        lines = rest
        let line = try #require(next, "the player has ended")
        return try JSONDecoder().decode(LockCase.Reply.self, from: Data(line.utf8))
    }

    func end() async {
        child.input?.close()
        _ = await child.terminate(grace: .seconds(10))
    }
}
