import Checkout
import Foundation
import HoldfastAgents
import HoldfastCluster
import HoldfastLocks
import HoldfastProcess
import LocalHTTPServer
import HoldfastTesting
import Synchronization
import TestTags
import TestWorld
import Testing

enum Examples {
    static let package = Checkout.root.path
    static let python = "\(package)/.build/examples-venv/bin/python"
    static let areInstalled = FileManager.default.fileExists(atPath: python)
}

/// Programs that use the released holdfast_lock.py keep working, with the real frameworks.
/// This server plays the model, and the service that is deployed.
@Suite(.timeLimit(.minutes(3)), .enabled(if: Examples.areInstalled, "run scripts/venv.sh examples"), .lane(.heavy))
struct PythonExampleTests {
    private static let arguments: JSONValue = #"{"service":"shop"}"#

    private static func response(_ item: JSONValue) -> JSONValue {
        [
            "id": "r", "object": "response", "created_at": 1, "status": "completed", "model": "m", "output": [item],
            "parallel_tool_calls": true, "tool_choice": "auto", "tools": [],
        ]
    }

    private static func completion(_ message: JSONValue, _ reason: JSONValue) -> JSONValue {
        [
            "id": "c", "object": "chat.completion", "created": 1, "model": "m",
            "choices": [["index": 0, "message": message, "finish_reason": reason]],
        ]
    }

    /// The answers of the model: a call first, and a text when the result is there.
    private static func answer(_ path: String, isDeployed: Bool) -> JSONValue {
        if path == "/v1/responses" {
            return response(
                isDeployed
                    ? [
                        "type": "message", "id": "m", "role": "assistant", "status": "completed",
                        "content": [["type": "output_text", "text": "The shop runs.", "annotations": []]],
                    ]
                    : [
                        "type": "function_call", "id": "f", "call_id": "c1", "name": "deploy", "status": "completed",
                        "arguments": arguments,
                    ])
        }
        let call: JSONValue = [
            "id": "c1", "type": "function", "function": ["name": "deploy", "arguments": arguments],
        ]
        return isDeployed
            ? completion(["role": "assistant", "content": "The shop runs."], "stop")
            : completion(["role": "assistant", "content": .null, "tool_calls": [call]], "tool_calls")
    }

    @Test(arguments: ["openai_agent", "langgraph_agent"])
    func aToolRunsUnderItsLock(_ example: String) async throws {
        try await TestCluster.with { servers in
            let locks = servers.locks
            let deployments = Mutex<[(token: Int64, isLocked: Bool)]>([])
            let output = try await LocalHTTPServer.run { request, responder in
                guard request.path == "/deploy" else {
                    let answer = Self.answer(request.path, isDeployed: request.text.contains("deployed the shop"))
                    return try await responder.answer(200, [("content-type", "application/json")], answer.text)
                }
                // The tool runs now, so nobody else can have its lock.
                var isLocked = false
                do { await locks.release(try await locks.acquire("deploy/shop")) } catch {
                    if case .held = error as? LockError { isLocked = true }
                }
                let token = request["fencing-token"].flatMap { Int64($0) } ?? 0
                deployments.withLock { $0.append((token, isLocked)) }
                try await responder.answer(200, [], "deployed the \(request.text)")
            } _: { server in
                try await Self.run(
                    example,
                    [
                        "PYTHONPATH": "\(Examples.package)/Examples/python",
                        "HOLDFAST_NODES": servers.nodeURLs.joined(separator: ","),
                        "DEPLOY_HOOK": "\(server.url)/deploy", "OPENAI_BASE_URL": "\(server.url)/v1",
                        "OPENAI_API_KEY": "none", "OPENAI_AGENTS_DISABLE_TRACING": "1", "LANGSMITH_TRACING": "false",
                    ])
            }
            #expect(output == "The shop runs.\n")
            let last = try await locks.acquire("deploy/shop")
            let made = deployments.withLock { $0 }
            #expect(made.count == 1 && made[0].isLocked && (1..<last.token.rawValue).contains(made[0].token))
            await locks.release(last)
        }
    }

    private static func run(_ example: String, _ variables: [String: String]) async throws -> String {
        let programs = URL(filePath: PythonMCP.holdfast).deletingLastPathComponent().path
        let path = ProcessInfo.processInfo.environment["PATH"] ?? ""
        var command = Command(
            Examples.python, ["\(Examples.package)/Tests/Support/LockFile/\(example).py", "Deploy the shop."])
        command.environment = .inheritAnd(variables.merging(["PATH": "\(programs):\(path)"]) { own, _ in own })
        command.output = .pipe
        let child = try await ChildProcess.start(command)
        let output = String(decoding: try await #require(child.output).readAll(), as: UTF8.self)
        #expect(await child.wait().isSuccess)
        return output
    }
}
