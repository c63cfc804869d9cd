import HoldfastAgents
import HoldfastHTTP
import HoldfastLocks
import HoldfastRuntime
import Testing

@testable import HoldfastAgentFiles

/// What models write stays text.
@Suite struct HTTPToolTests {
    private func withTool<Value: Sendable>(
        _ line: String, _ headers: [String: String] = [:], _ body: (HTTPTool) throws -> Value
    ) async throws -> Value {
        let client = HTTPClient()
        let tool = HTTPTool(
            request: try RequestLine(line), headers: try headers.mapValues { try Template($0) }, effect: .idempotent,
            timeLimit: .seconds(5), client: client, runtime: LiveRuntime()
        ) { $0 == "TOKEN" ? "secret" : nil }
        let result = Result { try body(tool) }
        await client.close()
        return try result.get()
    }

    private let context = ToolContext(runID: "r", step: 1, index: 2)

    @Test func argumentsArePercentEncoded() async throws {
        let request = try await withTool("GET https://shop.example/orders/{order}?q={q}") { tool in
            try tool.httpRequest(["order": "7/../8?x#y", "q": "a&b=ü\r\nX: 1", "limit": 5], context, nil)
        }
        #expect(
            request.url
                == "https://shop.example/orders/7%2F..%2F8%3Fx%23y?q=a%26b%3D%C3%BC%0D%0AX%3A%201&limit=5")
        #expect(request.headers["Idempotency-Key"] == #""r:1:2""#)
        #expect(request.body == nil)
    }

    @Test(arguments: ["", ".", ".."])
    func noArgumentLeadsElsewhere(_ order: String) async throws {
        await #expect(throws: ToolError.self) {
            try await withTool("DELETE https://shop.example/orders/{order}") { tool in
                try tool.httpRequest(["order": .string(order)], context, nil)
            }
        }
    }

    @Test func theRestIsTheBody() async throws {
        let request = try await withTool(
            "POST https://shop.example/orders/{order}/refunds", ["Authorization": "Bearer ${TOKEN}"]
        ) { tool in
            try tool.httpRequest(["order": "7", "cents": 5], context, FencingToken(rawValue: 9))
        }
        #expect(request.body.map { String(decoding: $0, as: UTF8.self) } == #"{"cents":5}"#)
        #expect(request.headers["Authorization"] == "Bearer secret")
        #expect(request.headers["Fencing-Token"] == "9")
    }

    @Test(
        arguments: [
            (200, [:], true, false, .succeeded), (404, [:], false, false, .refused), (500, [:], true, false, .unknown),
            (429, ["Retry-After": "7"], false, false, .later(.seconds(7))), (503, [:], true, false, .unknown),
            (503, ["Retry-After": "7"], true, false, .later(.seconds(7))),
            (503, ["Retry-After": "7"], false, false, .unknown), (409, [:], true, false, .refused),
            (409, [:], true, true, .unknown), (302, [:], false, false, .unknown),
        ] as [(Int, HTTPHeaders, Bool, Bool, HTTPVerdict)])
    func verdicts(
        _ status: Int, _ headers: HTTPHeaders, _ isRepeatable: Bool, _ isRepeated: Bool, _ expected: HTTPVerdict
    ) {
        let head = HTTPHead(status: status, headers: headers)
        let now = WallTime(microseconds: 0)
        #expect(
            HTTPVerdict(head, isRepeatable: isRepeatable, isRepeated: isRepeated, now: now) == expected)
    }

    @Test(arguments: [
        "GET https://{host}/a", "GET https://u:p@shop.example/", "GET shop.example", "https://shop.example",
    ])
    func refusedRequests(_ line: String) {
        #expect(throws: Template.Mistake.self) { try RequestLine(line) }
    }

    @Test func aDeclaredBodyIsSentWithAnyMethod() async throws {
        let request = try await withTool("DELETE https://shop.example/orders") { tool in
            var tool = tool
            (tool.bodyType, tool.query, tool.styles) = ("application/x+json", ["of", "to"], ["of": .commas])
            return try tool.httpRequest(["ids": [1, 2], "of": ["a", "b"], "to": .null], context, nil)
        }
        #expect(request.url == "https://shop.example/orders?of=a,b" && request.body == Array(#"{"ids":[1,2]}"#.utf8))
        #expect(request.headers["Content-Type"] == "application/x+json")
    }
}
