import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastTesting
import Synchronization
import Testing

@testable import HoldfastMCP

@Suite(.timeLimit(.minutes(2))) struct ServerTests {
    private func server(_ tools: AnyTool...) throws -> MCPServer {
        try MCPServer(name: "test", version: "1", instructions: "Be kind.", tools: tools)
    }

    private func echo() -> AnyTool {
        let text = JSONSchema.Property.required("text", .string(length: 1...9))
        return AnyTool(name: "echo", description: "Echoes.", parameters: .object([text]), effect: .pure) {
            call, context in
            ["text": call["text"] ?? .null, "key": .string(context.idempotencyKey)]
        }
    }

    private func ask(
        _ server: MCPServer, _ method: String, _ parameters: [String: JSONValue] = [:], revision: String? = nil
    ) async throws -> JSONValue {
        var parameters = parameters
        if let revision {
            parameters["_meta"] = [MetaKey.revision: .string(revision), MetaKey.capabilities: [:]]
        }
        let message = RPCMessage.request(id: 1, method: method, parameters: .object(parameters))
        return try #require(await server.answer(message.json))
    }

    @Test func bothProtocolsAreServedAtOnce() async throws {
        let server = try server(echo())
        let discovered = try await ask(server, "server/discover", revision: "2026-07-28")["result"]
        #expect(discovered?["supportedVersions"]?[0] == "2026-07-28" && discovered?["resultType"] == "complete")
        let initialized = try await ask(server, "initialize", ["protocolVersion": "2025-06-18"])["result"]
        #expect(initialized?["protocolVersion"] == "2025-06-18" && initialized?["resultType"] == nil)
        #expect(
            try await ask(server, "initialize", ["protocolVersion": "2031"])["result"]?["protocolVersion"]
                == "2025-11-25")
        #expect(try await ask(server, "tools/list")["result"]?["tools"]?[0]?["name"] == "echo")
    }

    @Test func wrongRequestsAreExplained() async throws {
        let server = try server(echo())
        #expect(try await ask(server, "tools/list", revision: "2031-01-01")["error"]?["code"] == -32022)
        #expect(try await ask(server, "server/discover")["error"]?["code"] == -32602)
        #expect(try await ask(server, "nothing")["error"]?["code"] == -32601)
        let unknown = try await ask(server, "tools/call", ["name": "shout"])["error"]
        #expect(unknown?["message"]?.string?.contains("the tools are: echo") == true)
        let wrong = try await ask(server, "tools/call", ["name": "echo", "arguments": ["txt": "a"]])["result"]
        #expect(wrong?["isError"] == true)
        #expect(wrong?["content"]?[0]?["text"]?.string?.contains("arguments.text: is required") == true)
        #expect(await server.answer(["id": 1])?["error"]?["code"] == -32600)
        #expect(await server.answer(["jsonrpc": "2.0", "method": "notifications/initialized"]) == nil)
    }

    /// A call that an agent repeats has the same key here.
    @Test func theKeyOfAnAgentsCallArrives() async throws {
        let call: [String: JSONValue] = [
            "name": "echo", "arguments": ["text": "a"], "_meta": [MetaKey.idempotency: "refund:7:2:1"],
        ]
        let result = try await ask(try server(echo()), "tools/call", call)["result"]?["structuredContent"]
        #expect(result?["key"] == "refund:7:2:1")
    }

    @Test func aHostCanCancelAndEndsEverythingWhenItEnds() async throws {
        let (begun, beginning) = AsyncStream.makeStream(of: String.self)
        let (ended, ending) = AsyncStream.makeStream(of: String.self)
        let wait = AnyTool(
            name: "wait", description: "Waits.", parameters: .verbatim(["type": "object"]), effect: .pure
        ) { call, _ in
            beginning.yield(call.text)
            let (never, _) = AsyncStream.makeStream(of: Void.self)
            for await _ in never {}
            ending.yield(call.text)
            return nil
        }
        let server = try server(wait, echo())
        let (input, host) = AsyncStream.makeStream(of: [UInt8].self)
        let written = Mutex<[JSONValue]>([])
        func send(_ message: RPCMessage) { host.yield(message.line) }
        func call(_ id: JSONValue, _ name: String) -> RPCMessage {
            .request(
                id: id, method: "tools/call", parameters: ["name": .string(name), "arguments": ["text": id]])
        }
        async let serving: Void = {
            var bytes = input.makeAsyncIterator()
            try await server.serve(read: { await bytes.next() }) { line in
                written.withLock { written in if let json = try? JSONValue(bytes: line) { written.append(json) } }
            }
        }()
        var (beginnings, endings) = (begun.makeAsyncIterator(), ended.makeAsyncIterator())
        host.yield(Array("garbage\n".utf8))
        send(call("a", "wait"))
        #expect(await beginnings.next() == #"{"text":"a"}"#)
        send(.notification(method: "notifications/cancelled", parameters: ["requestId": "a"]))
        #expect(await endings.next() == #"{"text":"a"}"#)
        send(call("b", "wait"))
        #expect(await beginnings.next() == #"{"text":"b"}"#)
        host.finish()
        #expect(await endings.next() == #"{"text":"b"}"#)
        try await serving
        #expect(written.withLock { $0 }.map { $0["error"]?["code"] } == [-32700])
    }

    @Test func aHostsLocksEndWithIt() async throws {
        try await TestCluster.with { servers in
            let locks = servers.locks
            let tools = HoldfastTools(locks: locks, store: servers.store)
            let server = try MCPServer(name: "t", version: "1", instructions: "", tools: tools.all)
            func call(_ tool: String, _ arguments: JSONValue) async throws -> JSONValue {
                let result = try await ask(server, "tools/call", ["name": .string(tool), "arguments": arguments])
                return result["result"]?["structuredContent"] ?? result["result"]?["content"]?[0]?["text"] ?? result
            }

            let token = try await call("acquire_lock", ["name": "a"])["token"] ?? .null
            #expect(token.integer != nil)
            let refusal = try await call("acquire_lock", ["name": "a", "wait_seconds": 0]).string
            #expect(refusal?.contains("already held by this session, with the token \(token)") == true)
            #expect(try await call("read_value", ["name": "a"])["value"] == .null)
            #expect(try await call("write_value", ["name": "a", "token": token, "value": "1"])["version"] == 1)
            #expect(try await call("release_lock", ["name": "a", "token": token])["released"] == true)
            #expect(try await call("release_lock", ["name": "a", "token": token])["released"] == false)
            let late = try await call("write_value", ["name": "a", "token": token, "value": "2"]).string
            #expect(late?.hasPrefix("Nothing was written") == true)
            #expect(try await call("read_value", ["name": "a"])["value"] == "1")

            #expect(try await call("acquire_lock", ["name": "b"])["token"]?.integer != nil)
            await tools.close()
            // Free at once, not only after the lease.
            await locks.release(try await locks.acquire("b"))

            let job: JSONValue = ["id": "j", "function": "f.g", "arguments": [1, ["x": nil]]]
            #expect(try await call("start_job", job)["started_now"] == true)
            #expect(try await call("start_job", job)["started_now"] == false)
            #expect(try await call("get_job", ["id": "j", "wait_seconds": 0])["status"] == "queued")
            try await JobAdministration(servers.store).cancel(try JobID("j"))
            #expect(try await call("start_job", job) == ["id": "j", "status": "canceled", "started_now": false])
        }
    }

    @Test func sharedToolsDoNotTellTheTokenOfAnotherClient() async throws {
        try await TestCluster.with { servers in
            let tools = HoldfastTools(locks: servers.locks, store: nil, isShared: true)
            let server = try MCPServer(name: "t", version: "1", instructions: "", tools: tools.all)
            _ = try await ask(server, "tools/call", ["name": "acquire_lock", "arguments": ["name": "a"]])
            let answer = try await ask(server, "tools/call", ["name": "check_lock", "arguments": ["name": "a"]])
            await tools.close()
            let lock = answer["result"]?["structuredContent"]?.object
            #expect(lock?["held"] == true && lock?.keys.contains("token") == false)
        }
    }

    @Test func resultsAndValuesAreNeverChangedSilently() {
        for text in ["[NaN]", "123456789012345678901234567890"] {
            #expect(JSONValue(result: Array(text.utf8)) == .string(text))
        }
        #expect(JSONValue(result: Array("[1, 12345678901234567891]".utf8)) == [1, "12345678901234567891"])
        #expect(throws: ToolError.self) { try JSONValue(storedText: [0xE4]) }
    }
}
