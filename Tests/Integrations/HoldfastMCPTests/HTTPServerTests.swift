import HoldfastAgents
import HoldfastMCP
import LocalHTTPServer
import Synchronization
import Testing

/// Servers with a URL, each with its own way to answer.
@Suite(.timeLimit(.minutes(1))) struct HTTPServerTests {
    private static let tools = #"{"tools":[{"name":"greet","inputSchema":{"type":"object"}}]}"#
    private static let greeting = #"{"content":[{"type":"text","text":"hello"}]}"#

    private func greet(_ url: String) async throws -> JSONValue {
        let client = MCPClient(url: url, headers: ["Authorization": "Bearer t"])
        let tool = try #require(try await client.tools().first)
        let answer = try await tool.act("greet")
        let again = try await tool.act("greet")
        #expect(answer == again)
        await client.close()
        return answer
    }

    private static func answer(_ request: LocalRequest, _ member: String) throws -> String {
        let id = try JSONValue(bytes: request.body)["id"] ?? .null
        return "{\"jsonrpc\":\"2.0\",\"id\":\(id),\(member)}"
    }

    @Test func aStatelessServerGetsItsHeaders() async throws {
        let answer = try await LocalHTTPServer.run { request, responder in
            let fields = Dictionary(request.fields.map { ($0.name, $0.value) }) { first, _ in first }
            let message = try JSONValue(bytes: request.body)
            let method = message["method"]?.string ?? ""
            #expect(fields["mcp-protocol-version"] == "2026-07-28" && fields["authorization"] == "Bearer t")
            #expect(fields["mcp-method"] == method)
            #expect(message["params"]?["_meta"]?["io.modelcontextprotocol/protocolVersion"] == "2026-07-28")
            let result: String
            switch method {
            case "server/discover": result = #"{"supportedVersions":["2026-07-28"],"capabilities":{"tools":{}}}"#
            case "tools/list": result = Self.tools
            default:
                #expect(fields["mcp-name"] == "greet")
                result = Self.greeting
            }
            try await responder.answer(
                200, [("content-type", "application/json")], try Self.answer(request, "\"result\":\(result)"))
        } _: { server in
            try await greet(server.url)
        }
        #expect(answer == "hello")
    }

    /// What servers in TypeScript, Python and Rust say after they were started again.
    static let forgetting = [
        (404, "no session"),
        (404, #"{"jsonrpc":"2.0","error":{"code":-32001,"message":"Session not found"},"id":null}"#),
        (400, #"{"jsonrpc":"2.0","error":{"code":-32000,"message":"No valid session ID provided"},"id":null}"#),
        (401, "Unauthorized: Session not found"),
    ]

    /// It streams its answers, asks a question meanwhile, and forgets the session after the first call.
    @Test(arguments: forgetting)
    func aForgottenSessionIsOpenedAgain(_ status: Int, _ complaint: String) async throws {
        let sessions = Mutex(0)
        let forgotten = Mutex(false)
        let answer = try await LocalHTTPServer.run { request, responder in
            let fields = Dictionary(request.fields.map { ($0.name, $0.value) }) { first, _ in first }
            let message = try JSONValue(bytes: request.body)
            func stream(_ result: String) async throws {
                try await responder.head(200, [("content-type", "text/event-stream")])
                try await responder.chunk("data: {\"jsonrpc\":\"2.0\",\"id\":\"q\",\"method\":\"ping\"}\n\n")
                try await responder.chunk("data: \(try Self.answer(request, "\"result\":\(result)"))\n\n")
                try await responder.end()
            }
            switch message["method"]?.string {
            case "server/discover": try await responder.answer(400, [], "what?")
            case "initialize":
                let number = sessions.withLock { sessions in
                    sessions += 1
                    return sessions
                }
                try await responder.answer(
                    200, [("content-type", "application/json"), ("mcp-session-id", "s\(number)")],
                    try Self.answer(request, #""result":{"protocolVersion":"2025-11-25","capabilities":{}}"#))
            case "tools/list": try await stream(Self.tools)
            case "tools/call":
                if fields["mcp-session-id"] == "s1", forgotten.withLock({ $0 }) {
                    return try await responder.answer(status, [], complaint)
                }
                forgotten.withLock { $0 = true }
                try await stream(Self.greeting)
            default: try await responder.answer(202)
            }
        } _: { server in
            try await greet(server.url)
        }
        #expect(answer == "hello")
        #expect(sessions.withLock { $0 } == 2)
    }

    /// As servers in Python do with a path that lacks its last slash.
    @Test func aServerMayAnswerAtAnotherPath() async throws {
        let moves = Mutex(0)
        let answer = try await LocalHTTPServer.run { request, responder in
            if request.path == "/mcp" {
                moves.withLock { $0 += 1 }
                return try await responder.answer(307, [("location", "/mcp/")])
            }
            #expect(request.path == "/mcp/" && request["authorization"] == "Bearer t")
            let result =
                switch try JSONValue(bytes: request.body)["method"]?.string {
                case "server/discover": #"{"supportedVersions":["2026-07-28"],"capabilities":{"tools":{}}}"#
                case "tools/list": Self.tools
                default: Self.greeting
                }
            try await responder.answer(200, [], try Self.answer(request, "\"result\":\(result)"))
        } _: { server in
            try await greet(server.url + "/mcp")
        }
        #expect(answer == "hello" && moves.withLock { $0 } == 1)
    }

    @Test func aServerThatWantsAuthorizationSaysSo() async throws {
        try await LocalHTTPServer.run { _, responder in
            try await responder.answer(401)
        } _: { server in
            let client = MCPClient(url: server.url)
            let error = await #expect(throws: MCPError.self) { try await client.tools() }
            #expect(error?.message.contains("authorization") == true)
            await client.close()
        }
    }
}
