import Foundation
import HoldfastAgents
import HoldfastCluster
import HoldfastHTTP
import HoldfastLocks
import HoldfastProcess
import LocalHTTPServer
import RedisFixture
import TestWorld
import Testing

/// Commands, metrics and traces show the conflicts of runs that want the same name.
@Suite(.timeLimit(.minutes(3))) struct AgentConflictCommandTests {
    /// The refund fails in a way that leaves its outcome unknown. No two looks give the same result.
    private static let file = """
        name: clerk
        model: scripted:script.json
        tools:
          - {name: look, description: Looks., command: date +%N, effect: pure, reads: order/7}
          - {name: refund, description: Pays., command: sh -c 'exit 1', writes: order/7}
        """
    private static let script = #"""
        {"turns": [{"calls": [{"tool": "look"}]}, {"calls": [{"tool": "refund"}]}, {"say": "Done."}]}
        """#

    @Test func aBlockedAndThenStaleWriteIsToldEverywhere() async throws {
        let traces = Log<String>()
        try await LocalHTTPServer.run { request, responder in
            traces.add(request.text)
            try await responder.answer(200, [], "")
        } _: { collector in
            try await withWorker(tracesTo: collector.url) { file, servers, metrics in
                func agent(_ words: String...) async throws -> String {
                    try await Invocation.run(["agent"] + words + servers).output
                }
                _ = try await agent("run", file, "Refund.", "--detach", "--run-id", "unsure")
                try await eventually { try await agent("approvals").contains("unsure:2:0") }
                _ = try await agent("run", file, "Refund.", "--detach", "--run-id", "next")
                try await eventually {
                    try await agent("show", "next").contains("2.0 blocked  refund: the call unsure")
                }

                #expect(try await agent("approvals").contains("Runs that wait until unsure:2:0 is settled: next"))
                #expect(try await agent("show", "unsure").contains("runs that wait for its open write: next"))
                let listed = try JSONValue(text: try await agent("approvals", "--json"))
                #expect(listed.array?.first?["blockedRuns"] == ["next"])
                #expect(try JSONValue(text: try await agent("show", "unsure", "--json"))["blockedRuns"] == ["next"])

                _ = try await agent("approve", "unsure:2:0", "--result", "true")
                let watched = try await agent("watch", "next")
                #expect(watched.contains("1.0 reads    order/7"), "\(watched)")
                #expect(watched.contains(/2\.0 conflict refund: .*order\/7.* the run unsure wrote last/), "\(watched)")
                #expect(try await agent("watch", "unsure").ranges(of: "2.0 writes   order/7").count == 1)
                let events = try await agent("watch", "next", "--json").split(separator: "\n")
                    .map { try JSONValue(text: String($0)) }
                let conflict = try #require(events.first { $0["event"] == "conflicted" })
                #expect(conflict["writer"] == "unsure" && conflict["names"] == ["order/7"])

                let http = HTTPClient()
                let counted = try? await http.send(HTTPRequest(.get, metrics)).text
                await http.close()
                for line in [
                    #"holdfast_call_conflicts_total{agent="clerk",cause="changed"} 1"#,
                    #"holdfast_call_blocks_total{agent="clerk",cause="open_write"}"#,
                ] {
                    #expect(counted?.contains(line) == true, "\(counted ?? "")")
                }
                for attribute in ["holdfast.conflict.run", "holdfast.conflict.names", "holdfast.block.run"] {
                    try await eventually { traces.all.contains { $0.contains(attribute) } }
                }
            }
        }
    }

    /// `body` gets the agent's file, the options that name the servers, and the address of the worker's metrics.
    private func withWorker(
        tracesTo collector: String, _ body: (String, [String], String) async throws -> Void
    ) async throws {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        let file = folder.path + "/clerk.yml"
        try Self.file.write(toFile: file, atomically: true, encoding: .utf8)
        try Self.script.write(toFile: folder.path + "/script.json", atomically: true, encoding: .utf8)
        try await withTemporaryCluster(nodes: 3) { cluster in
            _ = try await LockCluster.initialize(try LockClusterConfiguration(urls: cluster.nodeURLs))
            let (servers, port) = (["--dir", cluster.directory], try freePort())
            var command = Command(
                CommandLineTests.path, ["worker", "agents", "--agents", file, "--metrics-port", "\(port)"] + servers)
            command.environment = .inheritAnd(["OTEL_EXPORTER_OTLP_ENDPOINT": collector])
            (command.output, command.error) = (.null, .null)
            let worker = try await ChildProcess.start(command)
            defer { _ = worker.signal(.kill) }
            try await body(file, servers, "http://127.0.0.1:\(port)/metrics")
            _ = worker.signal(.kill)
            _ = await worker.wait()
        }
    }
}
