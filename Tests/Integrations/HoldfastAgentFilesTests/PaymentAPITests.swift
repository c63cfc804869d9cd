import Foundation
import HoldfastAgents
import LocalHTTPServer
import TestWorld
import Testing

@testable import HoldfastAgentFiles

/// Requests as payment services and their OpenAPI documents want them.
@Suite(.timeLimit(.minutes(2))) struct PaymentAPITests {
    private static let document = """
        openapi: 3.0.3
        paths:
          /refunds:
            post:
              operationId: refund
              parameters:
                - {name: PayPal-Request-Id, in: header, schema: {type: string, maxLength: 24}}
                - {name: Region, in: header, required: true, schema: {type: string}}
                - {name: On-Behalf-Of, in: header, schema: {type: string}}
              requestBody:
                content:
                  application/x-www-form-urlencoded:
                    encoding: {metadata: {style: deepObject, explode: true}}
                    schema:
                      properties:
                        amount: {type: number, minimum: 0, exclusiveMinimum: true}
                        day: {type: string, format: date}
                        events: {type: array, items: {type: string}}
                        metadata: {properties: {order: {type: string}}}
          /users/{id}:
            put:
              operationId: rename
              parameters: [{name: id, in: path, schema: {type: string}}]
              requestBody: {content: {application/json: {schema: {properties: {id: {type: string}}}}}}
            patch:
              operationId: patch
              parameters: [{name: id, in: path, schema: {type: string}}]
              requestBody: {content: {application/json: {schema: {type: array, items: {type: integer}}}}}
          /payouts:
            post:
              operationId: payOut
              parameters: [{name: idempotency_key, in: query, schema: {type: string}}]
              requestBody: {content: {application/json: {schema: {properties: {cents: {type: integer}}}}}}
          /balance:
            get:
              operationId: balance
              requestBody: {content: {application/x-www-form-urlencoded: {schema: {type: object, properties: {}}}}}
        """

    /// Makes the calls one after the other. The server fails the first request after it has read it.
    private func requests(
        _ tools: @escaping @Sendable (String) -> String, _ calls: [(String, JSONValue)], run: String = "r1"
    ) async throws -> [LocalRequest] {
        let log = Log<LocalRequest>()
        try await LocalHTTPServer.run { request, responder in
            log.add(request)
            try await responder.answer(log.all.count == 1 ? 504 : 200, [], "{}")
        } _: { server in
            try await AgentFileWorld.run { world in
                _ = try world.write("api.yml", Self.document)
                let turns: [[JSONValue]] = calls.map { [["tool": .string($0), "arguments": $1]] }
                let file = try world.agent(tools(server.url), turns: turns)
                #expect(try await world.journal(file, id: run).0.status == .completed)
            }
        }
        return log.all
    }

    @Test func aFormHasNestedFieldsAndTheKeyInAField() async throws {
        let sent = try await requests(
            {
                """
                  - name: pay
                    description: Pays.
                    http: POST \($0)/charges
                    headers: {Content-Type: application/x-www-form-urlencoded}
                    arguments: {items: {type: array, items: {properties: {price: string}}}}
                    idempotency_key: {field: key}
                    effect: idempotent
                """
            }, [("pay", ["items": [["price": "a&b c"]]])])
        #expect(sent.map(\.text) == Array(repeating: "items%5B0%5D%5Bprice%5D=a%26b%20c&key=r1%3A1%3A0", count: 2))
    }

    @Test func operationsAreSentAsTheirDocumentSays() async throws {
        let refund: JSONValue = ["Region": "eu", "amount": 5, "events": ["a", "b"], "metadata": ["order": "7"]]
        let sent = try await requests(
            { "  - {openapi: api.yml, server: '\($0)', effects: {refund: idempotent}}" },
            [
                ("refund", refund), ("rename", ["id": "old", "body_id": "new"]), ("patch", ["id": "a", "body": [1]]),
                ("balance", [:]),
            ], run: String(repeating: "long", count: 20))
        #expect(
            sent.dropFirst().map { "\($0.method) \($0.path) \($0.text)" } == [
                "POST /refunds amount=5&events=a&events=b&metadata%5Border%5D=7", #"PUT /users/old {"id":"new"}"#,
                "PATCH /users/a [1]", "GET /balance ",
            ])
        #expect(
            sent[0]["paypal-request-id"]?.count == 24 && sent[0]["paypal-request-id"] == sent[1]["paypal-request-id"])
        #expect(sent[1]["region"] == "eu")
    }

    @Test func aLengthAloneLeavesTheKeyWhereTheDocumentWantsIt() async throws {
        let fields = "effects: {refund: idempotent, payOut: idempotent}, idempotency_key: {max_length: 45}"
        let sent = try await requests(
            { "  - {openapi: api.yml, server: '\($0)', \(fields)}" },
            [("refund", ["Region": "eu"]), ("payOut", ["cents": 5])])
        #expect(sent.map { $0["paypal-request-id"] } == ["r1:1:0", "r1:1:0", nil])
        #expect(sent.last?.text == #"{"cents":5}"#)
        #expect(sent.last?.path.hasPrefix("/payouts?idempotency_key=r1") == true)
    }

    private func file(_ fields: String) throws -> AgentFile {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        try Self.document.write(toFile: folder.path + "/api.yml", atomically: false, encoding: .utf8)
        try "name: a\nmodel: openai:m\ntools: [{openapi: api.yml, server: 'https://a.example', \(fields)}]"
            .write(toFile: folder.path + "/a.yml", atomically: false, encoding: .utf8)
        return try AgentFile(path: folder.path + "/a.yml")
    }

    @Test func theModelGetsJSONSchemaAndNoOptionalHeader() throws {
        let properties = try file("only: [refund]").description.tools?.first?.parameters().json["properties"]
        #expect(properties?["amount"] == ["type": "number", "exclusiveMinimum": 0])
        #expect(properties?["day"] == ["type": "string", "format": "date"])
        #expect(properties?["On-Behalf-Of"] == nil && properties?["PayPal-Request-Id"] == nil)
    }

    @Test(arguments: ["effects: {patch: idempotent}", "effects: {refund: idempotent}, idempotency_key: {field: key}"])
    func idempotentIsRefusedIfTheKeyCannotBeSent(_ fields: String) {
        let error = #expect(throws: AgentFileError.self) { try file(fields) }
        #expect(error?.description.contains("cannot be idempotent") == true)
    }
}
