import ArgumentParser
import Foundation
import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import HoldfastProcess
import LocalHTTPServer
import Synchronization
import TestWorld
import Testing

@testable import HoldfastCommands

@Suite(.timeLimit(.minutes(3))) struct AgentFileCommandTests {
    private static let script = #"""
        {"turns": [{"calls": [{"tool": "refund", "arguments": {"order": "7"}}]}, {"say": "Refunded."}]}
        """#

    private static func file(effect: String) -> String {
        """
        name: clerk
        model: scripted:script.json
        tools:
          - name: refund
            description: Pays money back for an order.
            http: POST ${SHOP}/orders/{order}/refunds
            arguments: {order: string}
            effect: \(effect)
            lock: order/{order}
        """
    }

    /// The process is killed between the effect and its answer. The same command continues the run.
    @Test(arguments: ["idempotent", "unprotected"])
    func aKilledRunHasOneEffect(_ effect: String) async throws {
        let effects = Mutex<[String]>([])
        let (arrivals, arrival) = AsyncStream.makeStream(of: Void.self)
        try await LocalHTTPServer.run { request, responder in
            let key = request["idempotency-key"] ?? ""
            let isNew = effects.withLock { effects in
                if effects.contains(key) { return false }
                effects.append(key)
                return true
            }
            if isNew {
                arrival.yield()
                return try await responder.hang()
            }
            try await responder.answer(200, [], #"{"paid": true}"#)
        } _: { server in
            try await withAgentFile(Self.file(effect: effect)) { file, servers in
                let arguments = ["agent", "run", file, "--run-id", "r1", "Refund order 7."] + servers
                var command = Command(CommandLineTests.path, arguments)
                command.environment = .inheritAnd(["SHOP": server.url])
                command.output = .null
                let killed = try await ChildProcess.start(command)
                for await _ in arrivals { break }
                _ = killed.signal(.kill)
                _ = await killed.wait()
                let next = try await Invocation.run(arguments, variables: ["SHOP": server.url])
                if effect == "idempotent" {
                    #expect(next.status == .exited(0), "\(next.error)")
                    #expect(next.output.contains("Refunded."))
                } else {
                    #expect(next.status == .exited(77), "\(next.error)")
                    #expect(next.error.contains("holdfast agent approve r1:1:0"))
                    try await settle("r1:1:0", servers)
                    let last = try await Invocation.run(arguments, variables: ["SHOP": server.url])
                    #expect(last.status == .exited(0) && last.output.contains("Refunded."), "\(last.error)")
                }
            }
        }
        #expect(effects.withLock { $0 } == [#""r1:1:0""#])
    }

    /// An answer counts for the question that it names, and for no other one about the call.
    private func settle(_ call: String, _ servers: [String]) async throws {
        let open = try await Invocation.run(["agent", "approvals", "--json"] + servers)
        let asked = try #require(try JSONValue(text: open.output).array?.first?["asked"]?.string)
        let answer = ["agent", "approve", call, "--result", #"{"paid": true}"#] + servers
        let other = try await Invocation.run(answer + ["--asked", "2026-01-31T09:30:00.123456Z"])
        #expect(
            other.status != .exited(0) && other.error.contains("\(call) is not the newest question"), "\(other.error)")
        let settled = try await Invocation.run(answer + ["--asked", asked])
        #expect(settled.status == .exited(0), "\(settled.error)")
    }

    /// A new file is correct, and a worker of its folder executes runs that another process has started.
    @Test func aFolderIsServed() async throws {
        try await withAgentFile("") { file, servers in
            let folder = URL(filePath: file).deletingLastPathComponent().path
            try FileManager.default.removeItem(atPath: file)
            #expect(try await Invocation.run(["agent", "new", file]).status == .exited(0))
            #expect(try await Invocation.run(["agent", "new", file]).status == .exited(2))
            #expect(try await Invocation.run(["agent", "check", folder]).status == .exited(0))
            let script = #"{"turns": [{"calls": [{"tool": "today"}]}, {"expect": "UTC", "say": "It is late."}]}"#
            try script.write(toFile: folder + "/script.json", atomically: true, encoding: .utf8)
            let text = try String(contentsOfFile: file, encoding: .utf8)
            try text.replacing("openai:gpt-4.1-mini", with: "scripted:script.json")
                .write(toFile: file, atomically: true, encoding: .utf8)
            let started = try await Invocation.run(
                ["agent", "run", file, "--run-id", "r1", "--detach", "What day is it?"] + servers)
            #expect(started.output == "r1\n", "\(started.error)")
            let worker = try await Invocation.run(["worker", "agents", "--agents", folder + "/", "--burst"] + servers)
            #expect(worker.status == .exited(0), "\(worker.error)")
            let shown = try await Invocation.run(["agent", "show", "r1"] + servers)
            #expect(shown.output.contains("completed"), "\(shown.output)")
        }
    }

    /// Beside a cluster that is down, a command starts servers that end with it.
    @Test func whatCannotGoOnHereIsExplained() async throws {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        let file = folder.path + "/clerk.yml"
        try Self.script.write(toFile: folder.path + "/script.json", atomically: true, encoding: .utf8)
        let configuration = ClusterConfiguration(nodes: 1, directory: folder.path + "/.holdfast")
        let new = try await LocalCluster.start(configuration)
        // A node that has restarted before it is prepared waits a minute for leases that it may have forgotten.
        try await new.prepareLocks(isNew: true)
        await new.stop()
        func run() async throws -> Invocation {
            try await Invocation.run(["agent", "run", file, "go"], in: folder.path)
        }
        try Self.file(effect: "pure").write(toFile: file, atomically: true, encoding: .utf8)
        let poor = try await run()
        #expect(poor.status == .exited(2) && poor.output.isEmpty)
        #expect(poor.error == "holdfast: the agent needs the variable SHOP, which is not set here\n")

        try Self.file(effect: "pure").replacing("http: POST ${SHOP}/orders/{order}/refunds", with: "command: date")
            .replacing("effect: pure", with: "approve: always").write(toFile: file, atomically: true, encoding: .utf8)
        let down = try await run()
        #expect(down.status == .exited(69) && down.error.contains("is down; start it with"), "\(down.error)")
        let cluster = try await LocalCluster.start(configuration)
        let waiting = try await run()
        #expect(waiting.status == .exited(77))
        #expect(waiting.error.contains("use 'holdfast agent approve"), "\(waiting.error)")
        await cluster.stop()
    }

    @Test(arguments: [
        ["clerk.yml"], ["a.yml", "b", "c"], ["clerk.yml", "--ledger", "x", "go"],
        ["clerk.yml", "--approval", "balance", "go"], ["clerk.yml", "--base-url", "http://localhost/v1", "go"],
        ["--model", "scripted:a", "--api-key-env", "KEY", "go"],
    ])
    func wrongWordsAreRefused(_ arguments: [String]) {
        #expect(throws: (any Error).self) { try AgentRun.parse(arguments) }
    }

    /// `--agents` was a flag before it could have a folder.
    @Test func releasedSpellingsOfTheWorker() throws {
        let old = try WorkerOptions.parse(["--agents", "agents", "high"])
        #expect(try old.queueNames().map(\.text) == ["agents", "high"])
        #expect(try old.agentFiles() === nil)
        let new = try WorkerOptions.parse(["--agents", "./agents/"])
        #expect(try new.queueNames().map(\.text) == ["agents"])
        #expect(throws: (any Error).self) { try new.agentFiles() }
    }

    /// Runs `body` with a file in a folder of its own beside a script, and the options that name the servers.
    private func withAgentFile(_ text: String, _ body: (String, [String]) async throws -> Void) async throws {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        let file = folder.path + "/clerk.yml"
        try text.write(toFile: file, atomically: true, encoding: .utf8)
        try Self.script.write(toFile: folder.path + "/script.json", atomically: true, encoding: .utf8)
        try await withTemporaryCluster(nodes: 3) { cluster in
            _ = try await LockCluster.initialize(try LockClusterConfiguration(urls: cluster.nodeURLs))
            try await body(file, ["--dir", cluster.directory])
        }
    }
}
