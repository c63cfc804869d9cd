import HoldfastAgents
import HoldfastCluster
import HoldfastHTTP
import HoldfastLocks
import HoldfastMCP
import HoldfastProcess
import HoldfastTesting
import Testing

/// `holdfast serve` as an MCP server with a URL.
@Suite(.serialized, .timeLimit(.minutes(3))) struct WebServerTests {
    private static let token = "the-token-of-these-tests"

    /// - Parameter body: Gets the URL of the gateway, and its lock nodes.
    private func serving(_ body: (String, LockCluster) async throws -> Void) async throws {
        try await TestCluster.with { servers in
            var command = Command(
                PythonMCP.holdfast, ["serve", "--port", "0", "--quiet", "--dir", servers.processes.directory])
            command.environment = .inheritAnd(["HOLDFAST_GATEWAY_TOKEN": Self.token])
            command.output = .pipe
            let child = try await ChildProcess.start(command)
            let result: Result<Void, any Error>
            do {
                var lines = try #require(child.output).lines().makeAsyncIterator()
                let url = try #require(try await lines.next())
                result = .success(try await body(url, servers.locks))
            } catch { result = .failure(error) }
            await child.terminate(grace: .seconds(10))
            try result.get()
        }
    }

    private static let clients = [
        """
        import asyncio, sys
        from mcp import Client
        from mcp.client.streamable_http import create_mcp_http_client, streamable_http_client

        async def main():
            http = create_mcp_http_client(headers={"Authorization": "Bearer \(token)"})
            async with http, Client(streamable_http_client(sys.argv[1], http_client=http)) as client:
                lock = (await client.call_tool("acquire_lock", {"name": "shop"})).structured_content
                written = await client.call_tool(
                    "write_value", {"name": "shop", "token": lock["token"], "value": "open"})
                again = await client.call_tool("acquire_lock", {"name": "shop", "wait_seconds": 0})
                print(client.protocol_version, written.structured_content["written"], again.is_error)
                await client.call_tool("release_lock", {"name": "shop", "token": lock["token"]})

        asyncio.run(main())
        """,
        """
        import asyncio, sys
        from mcp import ClientSession
        from mcp.client.streamable_http import streamablehttp_client

        async def main():
            headers = {"Authorization": "Bearer \(token)"}
            async with streamablehttp_client(sys.argv[1], headers) as streams, ClientSession(*streams[:2]) as session:
                version = (await session.initialize()).protocolVersion
                lock = (await session.call_tool("acquire_lock", {"name": "shop"})).structuredContent
                written = await session.call_tool(
                    "write_value", {"name": "shop", "token": lock["token"], "value": "open"})
                again = await session.call_tool("acquire_lock", {"name": "shop", "wait_seconds": 0})
                print(version, written.structuredContent["written"], again.isError)
                # The end of the session releases the lock.

        asyncio.run(main())
        """,
    ]

    @Test(.enabled(if: PythonMCP.isInstalled, "run `make setup` and scripts/venv.sh rq"))
    func pythonClientsOfBothProtocolsTakeLocks() async throws {
        try await serving { url, locks in
            for (peer, (script, version)) in zip(PythonMCP.all, zip(Self.clients, ["2026-07-28", "2025-11-25"])) {
                #expect(try await peer.run(script, [url + "/mcp"]) == "\(version) True True\n", "\(peer)")
                await locks.release(try await locks.acquire("shop"))
            }
        }
    }

    private func post(
        _ http: HTTPClient, _ url: String, _ message: JSONValue, _ headers: [String: String] = [:]
    ) async throws -> HoldfastHTTP.HTTPResponse {
        var fields = HTTPHeaders(headers.map { .init(name: $0.key, value: $0.value) })
        fields["Content-Type"] = "application/json"
        fields["Authorization"] = "Bearer \(Self.token)"
        fields["Accept"] = "application/json, text/event-stream"
        return try await http.send(HTTPRequest(.post, url, headers: fields, body: Array(message.text.utf8)))
    }

    private static func call(_ tool: String, _ arguments: JSONValue, meta: JSONValue? = nil) -> JSONValue {
        var parameters: [String: JSONValue] = ["name": .string(tool), "arguments": arguments]
        parameters["_meta"] = meta
        return ["jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": .object(parameters)]
    }

    @Test func sessionsHaveLocksOfTheirOwnAndStrangersDoNotShareTokens() async throws {
        try await serving { url, _ in
            let (http, url) = (HTTPClient(), url + "/mcp")
            let hello: JSONValue = [
                "jsonrpc": "2.0", "id": 0, "method": "initialize", "params": ["protocolVersion": "2025-11-25"],
            ]
            let take = Self.call("acquire_lock", ["name": "shop", "wait_seconds": 0])
            #expect(try await post(http, url, take).status == 400, "a session must begin first")
            var sessions: [[String: String]] = []
            for _ in 0..<2 {
                let begun = try await post(http, url, hello)
                sessions.append(["Mcp-Session-Id": try #require(begun.headers["Mcp-Session-Id"])])
            }
            func result(_ answer: HoldfastHTTP.HTTPResponse) throws -> JSONValue {
                try #require(try JSONValue(bytes: answer.body)["result"])
            }
            #expect(try result(try await post(http, url, take, sessions[0]))["isError"] == false)
            #expect(try result(try await post(http, url, take, sessions[1]))["isError"] == true)

            // Clients without a session do not know each other: the refusal does not tell the token.
            let meta: JSONValue = [
                "io.modelcontextprotocol/protocolVersion": "2026-07-28",
                "io.modelcontextprotocol/clientCapabilities": [:],
            ]
            let stateless = Self.call("acquire_lock", ["name": "till", "wait_seconds": 0], meta: meta)
            #expect(try result(try await post(http, url, stateless))["structuredContent"]?["token"] != nil)
            let second = try await post(http, url, stateless)
            #expect(try result(second)["isError"] == true)
            #expect(!String(decoding: second.body, as: UTF8.self).contains("the token"))
            let mismatch = try await post(http, url, stateless, ["Mcp-Name": "release_lock"])
            #expect(mismatch.status == 400)

            // The end of a session frees its locks, and the session is gone.
            var end = HTTPRequest(.delete, url, headers: ["Authorization": "Bearer \(Self.token)"])
            end.headers["Mcp-Session-Id"] = sessions[0]["Mcp-Session-Id"]
            #expect(try await http.send(end).status == 204)
            #expect(try result(try await post(http, url, take, sessions[1]))["isError"] == false)
            #expect(try await post(http, url, take, sessions[0]).status == 404)
            await http.close()
        }
    }
}
