import HoldfastAgents
import LocalHTTPServer
import TestWorld
import Testing

@testable import HoldfastMCP

/// Answers and streams as real servers give them.
@Suite(.timeLimit(.minutes(1))) struct ServerHabitTests {
    private static let done: JSONValue = ["content": [["type": "text", "text": "ready"]]]

    @Test func textAndStructuredContentBothReachTheModelOnce() throws {
        func read(_ text: String, _ structured: JSONValue) throws -> JSONValue {
            try ToolAnswer.read(
                ["content": [["type": "text", "text": .string(text)]], "structuredContent": structured], limit: 99)
        }
        #expect(try read("Free.", ["revision": 1]) == ["content": "Free.", "structuredContent": ["revision": 1]])
        #expect(try read(#"{"a": 1}"#, ["a": 1]) == ["a": 1])
        #expect(try read("hi", ["result": "hi"]) == ["result": "hi"])
    }

    @Test(arguments: [("Error executing tool pay: Card declined", true), ("Gateway timeout", false)])
    func onlyANamedErrorSaysThatNothingHappened(text: String, isRefusal: Bool) {
        let result: JSONValue = ["isError": true, "content": [["type": "text", "text": .string(text)]]]
        let error = #expect(throws: ToolError.self) {
            try ToolAnswer.read(result, limit: 99, isPure: false, refusals: ["", "Card declined"])
        }
        #expect(error?.outcome == (isRefusal ? .notApplied : .unknown))
    }

    @Test func aFileThatTheResultRepeatsIsNoText() throws {
        let data = "iVBORw0KGgo" + String(repeating: "A", count: 200_001)
        let picture: JSONValue = ["type": "image", "mimeType": "image/png", "data": .string(data)]
        let sound: JSONValue = ["type": "audio", "mimeType": "audio/wav", "data": .string("UklGRg" + data)]
        let caption: JSONValue = ["type": "text", "text": "A warning."]
        let named: JSONValue = ["shot": .string("data:image/png;base64," + data), "title": "A warning."]
        let results: [(content: JSONValue, structured: JSONValue)] = [
            ([picture, caption], ["result": [picture, caption]]), ([picture, caption], ["result": picture]),
            ([picture, sound, caption], ["result": [picture, sound, caption]]),
            ([picture, ["type": "text", "text": .string(named.text)]], named),
        ]
        for (index, result) in results.enumerated() {
            let parts = try ToolAnswer.read(
                ["content": result.content, "structuredContent": result.structured], limit: 1000
            ).array
            let text = try #require(parts?.first).text
            #expect(parts?.count == 2 && parts?.last == picture, "\(index)")
            #expect(text.ranges(of: "A warning.").count == 1 && !text.contains("AAAA"), "\(index): \(text)")
        }
    }

    @Test func anErrorMayHaveComeAfterTheEffect() {
        func outcome(_ text: String, meta: JSONValue = [:], isPure: Bool = false) -> ToolError.Outcome? {
            let result: JSONValue = [
                "isError": true, "content": [["type": "text", "text": .string(text)]], "_meta": meta,
            ]
            return #expect(throws: ToolError.self) { try ToolAnswer.read(result, limit: 99, isPure: isPure) }?.outcome
        }
        #expect(outcome("timeout") == .unknown)
        #expect(outcome("timeout", isPure: true) == .notApplied)
        #expect(outcome("no such order", meta: ["holdfast/refused": true]) == .notApplied)
        #expect(outcome("Input validation error: 'a' is a required property") == .notApplied)
    }

    /// - Parameter answer: Serves a call, and requests that resume it.
    private func call(
        _ limits: MCPLimits = MCPLimits(),
        _ answer: @escaping @Sendable (LocalRequest, _ call: JSONValue, LocalResponder) async throws -> Void
    ) async throws -> JSONValue {
        let calls = Log<JSONValue>()
        return try await LocalHTTPServer.run { request, responder in
            let message = (try? JSONValue(bytes: request.body)) ?? .null
            var reply: [String: JSONValue] = ["jsonrpc": "2.0", "id": message["id"] ?? .null]
            switch message["method"]?.string {
            case "initialize": reply["result"] = ["protocolVersion": "2025-11-25", "capabilities": [:]]
            case "tools/list": reply["result"] = ["tools": [["name": "report", "inputSchema": ["type": "object"]]]]
            case "tools/call", nil:
                if message != .null { calls.add(message) }
                return try await answer(request, calls.all[0], responder)
            default: reply["error"] = ["code": -32601, "message": "no such method"]
            }
            try await responder.answer(200, [("content-type", "application/json")], JSONValue.object(reply).text)
        } _: { server in
            let client = MCPClient(url: server.url, limits: limits)
            return try await client.tools()[0].call([:], context: ToolContext(runID: "r", step: 1, index: 0))
        }
    }

    private static func event(_ members: [String: JSONValue]) -> String {
        "data: \(JSONValue.object(members.merging(["jsonrpc": "2.0"]) { $1 }).text)\n\n"
    }

    @Test func aClosedStreamIsResumed() async throws {
        let result = try await call { request, call, responder in
            try await responder.head(200, [("content-type", "text/event-stream")])
            let isResumed = request.method == "GET" && request["last-event-id"] == "e1"
            let last = Self.event(["id": call["id"] ?? .null, "result": Self.done])
            try await responder.chunk(isResumed ? last : "id: e1\nretry: 10\ndata: \n\n")
            try await responder.end()
        }
        #expect(result == "ready")
    }

    @Test func aCallWithoutProgressEnds() async throws {
        var limits = MCPLimits()
        (limits.call, limits.callWithProgress) = (.milliseconds(100), .seconds(3600))
        let error = await #expect(throws: ToolError.self) {
            try await call(limits) { _, _, responder in try await responder.hang() }
        }
        #expect(error?.outcome == .unknown && error?.message.contains("no progress") == true)
    }

    @Test func theTransportOf2024IsNamed() async throws {
        try await LocalHTTPServer.run { _, responder in
            try await responder.answer(405)
        } _: { server in
            let error = await #expect(throws: MCPError.self) { try await MCPClient(url: server.url + "/sse").tools() }
            #expect(error?.message.contains("HTTP+SSE") == true)
        }
    }
}
