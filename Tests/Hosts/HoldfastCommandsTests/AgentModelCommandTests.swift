import ArgumentParser
import Foundation
import HoldfastCluster
import HoldfastLocks
import HoldfastProcess
import LocalHTTPServer
import Synchronization
import Testing

@testable import HoldfastCommands

/// What a person at the terminal learns of the model.
@Suite(.timeLimit(.minutes(2))) struct AgentModelCommandTests {
    private static let message = """
        {"type":"message","role":"assistant","content":[{"type":"text","text":"It is Tuesday."}],\
        "stop_reason":"STOP","usage":{"input_tokens":1,"output_tokens":1}}
        """

    private func withServers(_ body: (_ servers: [String]) async throws -> Void) async throws {
        try await withTemporaryCluster(nodes: 3) { cluster in
            _ = try await LockCluster.initialize(try LockClusterConfiguration(urls: cluster.nodeURLs))
            try await body(["--dir", cluster.directory])
        }
    }

    /// The model answers well, refuses, and is cut off. Only the first run is a success.
    @Test func aRunIsASuccessOnlyIfItsAnswerIsWhole() async throws {
        try await LocalHTTPServer.run { request, responder in
            let reason = ["good", "refusal", "max_tokens"].first { request.text.contains($0) } ?? ""
            let text = Self.message.replacing("STOP", with: reason == "good" ? "end_turn" : reason)
            try await responder.answer(200, [("content-type", "application/json")], text)
        } _: { server in
            try await withServers { servers in
                for (task, status) in [("good", ExitCode.ok), ("refusal", .failed), ("max_tokens", .failed)] {
                    let run = try await Invocation.run(
                        ["agent", "run", "--model", "anthropic:m", "--base-url", server.url, "--quiet", task]
                            + ["--run-id", task] + servers)
                    #expect(run.status == .exited(status.rawValue), "\(task): \(run.error)")
                    #expect(run.output == "It is Tuesday.\n")
                    let advice = "; resume it with: holdfast agent resume \(task) "
                    #expect(status == .ok ? run.error.isEmpty : run.error.contains(advice), "\(run.error)")
                }
                let shown = try await Invocation.run(["agent", "show", "max_tokens"] + servers)
                #expect(shown.output.contains("1   model    It is Tuesday.\n"), "\(shown.output)")
            }
        }
    }

    @Test func aSilentServerIsAskedAgainAfterTheTimeOut() async throws {
        let isFirst = Atomic(true)
        try await LocalHTTPServer.run { _, responder in
            if isFirst.exchange(false, ordering: .relaxed) { return try await responder.hang() }
            let text = Self.message.replacing("STOP", with: "end_turn")
            try await responder.answer(200, [("content-type", "application/json")], text)
        } _: { server in
            try await withServers { servers in
                let run = try await Invocation.run(
                    ["agent", "run", "--model", "anthropic:m", "--base-url", server.url, "--model-timeout", "1s", "hi"]
                        + servers)
                #expect(run.status == .exited(0) && run.output.contains("It is Tuesday."), "\(run)")
            }
        }
    }

    /// The model's server fails once, and then does not answer. The run waits, and can be cancelled.
    @Test func whoWaitsLearnsWhyAndHowToGoOn() async throws {
        let requests = Mutex(0)
        let (arrivals, arrival) = AsyncStream.makeStream(of: Void.self)
        try await LocalHTTPServer.run { _, responder in
            let number = requests.withLock { requests in
                requests += 1
                return requests
            }
            if number == 1 { return try await responder.answer(503, [("retry-after", "1")], "busy") }
            arrival.yield()
            try await responder.hang()
        } _: { server in
            try await withServers { servers in
                var running = try await Running(
                    ["agent", "run", "--model", "openai:m", "--base-url", server.url, "--run-id", "r 1", "hi"]
                        + servers)
                for await _ in arrivals { break }
                _ = running.child.signal(.interrupt)
                let run = try await running.end()
                #expect(run.status == .exited(ExitCode.interrupted.rawValue))
                #expect(run.output.contains("retry    the model's server answered 503"), "\(run.output)")
                #expect(run.error.contains("holdfast agent resume 'r 1' --dir \(servers[1])"), "\(run.error)")
                #expect(!run.error.contains("warning"))
                let cancelled = try await Invocation.run(
                    ["agent", "cancel", "r 1", "--reason", "wrong day", "--quiet"] + servers)
                #expect(cancelled.status.isSuccess)
                let resumed = try await Invocation.run(["agent", "resume", "r 1"] + servers)
                #expect(resumed.error == "holdfast: the run r 1 was cancelled: wrong day\n")
                let shown = try await Invocation.run(["agent", "show", "r 1"] + servers)
                #expect(shown.output.hasSuffix("\ncancelled: wrong day\n"), "\(shown.output)")
            }
        }
    }

    @Test(arguments: ["foo", "anthropic", "anthropic:", "opnai:gpt"])
    func anUnknownModelIsRefusedWithTheKnownForms(_ model: String) {
        let error = #expect(throws: (any Error).self) { try AgentRun.parse(["--model", model, "hi"]) }
        let message = error.map { AgentRun.message(for: $0) } ?? ""
        #expect(message.contains("openai:NAME, openai-responses:NAME, anthropic:NAME, scripted:FILE"), "\(message)")
    }
}
