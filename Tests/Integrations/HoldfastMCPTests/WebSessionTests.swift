import HoldfastAgents
import HoldfastMCP
import Testing

/// Who may use the sessions of a server with a URL, and how many there are.
@Suite struct WebSessionTests {
    private let server = MCPWebServer(version: "1", locks: nil, store: nil)

    private func send(_ method: String, by caller: String, in session: String? = nil) async -> MCPWebServer.Answer {
        let message: JSONValue = [
            "jsonrpc": "2.0", "id": 1, "method": .string(method), "params": ["protocolVersion": "2025-11-25"],
        ]
        return await server.answer(
            MCPWebServer.Request(caller: caller, body: Array(message.text.utf8)) { name in
                name == "Mcp-Session-Id" ? session : nil
            })
    }

    @Test func aSessionIsItsCallersAlone() async throws {
        let session = try #require(await send("initialize", by: "ann").session)
        #expect(await send("ping", by: "ann", in: session).status == 200)
        #expect(await send("ping", by: "bob", in: session).status == 404)
        #expect(await !server.end(session: session, of: "bob"))
        await server.sweep { $0 != "ann" }
        #expect(await send("ping", by: "ann", in: session).status == 404)
    }

    @Test func thereAreNotTooMany() async throws {
        var last: String?
        for _ in 0..<MCPWebServer.mostSessions { last = await send("initialize", by: "ann").session }
        #expect(await send("initialize", by: "bob").status == 503)
        #expect(await server.end(session: try #require(last), of: "ann"))
        #expect(await send("initialize", by: "bob").status == 200)
        await server.close()
    }
}
