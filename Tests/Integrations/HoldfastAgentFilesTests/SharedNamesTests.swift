import Foundation
import HoldfastAgents
import LocalHTTPServer
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastAgentFiles

@Suite("Agent files with reads and writes", .timeLimit(.minutes(3))) struct SharedNamesTests {
    private static let (get, put): (JSONValue, JSONValue) = (
        ["tool": "get", "arguments": ["id": "7"]], ["tool": "put", "arguments": ["id": "7"]]
    )

    private static func tools(_ url: String, get: String = "", put: String = "", at path: String = "") -> String {
        """
          - {name: get, description: It., http: "GET \(url)/orders/{id}", effect: pure, arguments: {id: string},
             reads: "o/{id}"\(get)}
          - {name: put, description: It., http: "PUT \(url)/orders/{id}\(path)", effect: idempotent,
             arguments: {id: string}, writes: "o/{id}"\(put)}
        """
    }

    private func causes(_ events: [RunEvent]) -> [Conflict.Cause] {
        events.compactMap { if case .conflicted(_, let conflict) = $0 { conflict.cause } else { nil } }
    }

    /// The server's tag grows with every request, and it refuses the first write.
    @Test(arguments: [
        ("\"", "", "", [#""1""#, #""3""#, #""4""#]), ("W/\"", "", "", ["", "", ""]),
        ("\"", "", "/refunds", ["", "", ""]), ("\"", ", if_match: false", "", ["", "", ""]),
        ("W/\"", ", if_match: true", "", [#"W/"1""#, #"W/"3""#, #"W/"4""#]),
    ])
    func aWriteSendsTheTagOfItsRead(opening: String, option: String, path: String, sent: [String]) async throws {
        let log = Log<LocalRequest>()
        try await LocalHTTPServer.run { request, responder in
            log.add(request)
            let isStale = log.all.count == 2 && request["if-match"] != nil
            try await responder.answer(isStale ? 412 : 200, [("etag", "\(opening)\(log.all.count)\"")], "{}")
        } _: { server in
            try await AgentFileWorld.run { world in
                let file = try world.agent(
                    Self.tools(server.url, put: option, at: path),
                    turns: [[Self.get], [Self.put], [Self.get], [Self.put], [Self.put]])
                #expect(causes(try await world.journal(file).1) == (sent[0].isEmpty ? [] : [.service]))
            }
        }
        #expect(log.all.filter { $0.method == "PUT" }.map { $0["if-match"] ?? "" } == sent)
    }

    /// - Parameter later: The answer to every read after the first. Nil stands for status 404.
    @Test(
        arguments: [
            (#"{"state": "paid", "seen": 1}"#, #"{"state": "paid", "seen": 2}"#, true),
            (#"{"state": "paid"}"#, #"{"state": "refunded"}"#, false), (nil, #"{"state": "paid"}"#, false),
            (#"{"state": "paid"}"#, nil, false), (nil, nil, true),
        ] as [(String?, String?, Bool)])
    func aRecheckComparesTheNamedFields(first: String?, later: String?, isWritten: Bool) async throws {
        let log = Log<String>()
        try await LocalHTTPServer.run { request, responder in
            log.add(request.method)
            let body = request.method == "PUT" ? "{}" : log.all.count == 1 ? first : later
            try await responder.answer(body == nil ? 404 : 200, [("content-type", "application/json")], body ?? "")
        } _: { server in
            try await AgentFileWorld.run { world in
                let file = try world.agent(
                    Self.tools(server.url, get: ", recheck: [state]"), turns: [[Self.get], [Self.put]])
                #expect(causes(try await world.journal(file).1) == (isWritten ? [] : [.recheck]))
            }
        }
        #expect(log.all.contains("PUT") == isWritten)
    }

    @Test(arguments: ["values", "command", "mcp", "openapi"])
    func aToolIsCheckedInTheNextRunOfAThread(kind: String) async throws {
        // No two reads give the same result.
        let answers = Counter()
        try await LocalHTTPServer.run { _, responder in
            try await responder.answer(200, [], "\(answers.increment())")
        } _: { server in
            try await AgentFileWorld.run { world in
                try world.writeServer(
                    of: "get", "put", properties: ["id": ["type": "string"]],
                    answer: "str(__import__('time').time_ns())")
                _ = try world.write(
                    "api.yml",
                    """
                    openapi: 3.0.3
                    paths:
                      /orders/{id}:
                        parameters: [{name: id, in: path, schema: {type: string}}]
                        get: {operationId: get}
                        put: {operationId: put}
                    """)
                let names = #"reads: {get: "o/{id}"}, writes: {put: "o/{id}"}"#
                let tools = [
                    "values": "  - {values: o/}",
                    "command": """
                      - {name: get, description: It., command: "date +%N", effect: pure, arguments: {id: string},
                         reads: "o/{id}"}
                      - {name: put, description: It., command: "true", arguments: {id: string}, writes: "o/{id}"}
                    """,
                    "mcp": "  - {mcp: ./server.py, effects: {get: pure}, \(names)}",
                    "openapi": "  - {openapi: api.yml, server: '\(server.url)', effects: {GET: pure}, \(names)}",
                ][kind]!
                let value: JSONValue = ["tool": "write_value", "arguments": ["name": "7", "value": "x"]]
                let get: JSONValue = kind == "values" ? ["tool": "read_value", "arguments": ["name": "7"]] : Self.get
                let put = kind == "values" ? value : Self.put
                // The script counts the answers of the whole thread, so the second run begins at its third turn.
                _ = try await world.journal(try world.agent(tools, turns: [[get]]), id: "reads", thread: "t")
                #expect(causes(try await world.journal(try world.agent(tools, turns: [[put]]), id: "other").1).isEmpty)
                let last = try world.agent(tools, turns: [[get], [get], [put]])
                #expect(causes(try await world.journal(last, id: "writes", thread: "t").1) == [.changed])
            }
        }
    }

    @Test(
        arguments: [
            ("", "", "add 'reads' to get and 'writes' to put"), ("", #", lock: "o/{id}""#, "add 'reads' to get,"),
            (#", reads: "o/{id}""#, "", "add 'writes' to put,"), (#", reads: "o/{id}""#, #", writes: "o/{id}""#, nil),
        ] as [(String, String, String?)])
    func theCheckPointsOutUndeclaredSharing(get: String, put: String, advice: String?) throws {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        try """
        name: clerk
        model: openai:gpt
        tools:
          - {name: get, description: It., http: "GET http://shop.test/orders/{id}", effect: pure, arguments: {id: string}\(get)}
          - {name: put, description: It., http: "POST http://shop.test/orders/{id}/refunds", arguments: {id: string}\(put)}
          - {name: mail, description: It., http: "POST http://shop.test/mails", arguments: {text: string}}
        """.write(toFile: folder.path + "/a.yml", atomically: true, encoding: .utf8)
        let found = try AgentFile(path: folder.path + "/a.yml").description.undeclaredSharing
        #expect(advice.map { found.count == 1 && found[0].contains($0) } ?? found.isEmpty, "\(found)")
    }
}
