import Foundation
import HoldfastAgents
import HoldfastRuntime
import LocalHTTPServer
import Synchronization
import TestWorld
import Testing

@testable import HoldfastAgentFiles

@Suite(.timeLimit(.minutes(2))) struct AgentFileRunTests {
    @Test func aProgramGetsKeyTokenAndDeadline() async throws {
        try await AgentFileWorld.run { world in
            _ = try world.write(
                "refund.py",
                """
                #!/usr/bin/env python3
                import json, os, sys
                call = json.load(sys.stdin)["kwargs"]
                if call["cents"] > 100:
                    print("too much", file=sys.stderr)
                    sys.exit(65)
                print(json.dumps({
                    "order": call["order"], "key": os.environ["HOLDFAST_JOB_IDEMPOTENCY_KEY"],
                    "fenced": int(os.environ["HOLDFAST_LOCK_TOKEN"]) > 0, "lock": os.environ["HOLDFAST_LOCK_NAME"],
                    "timed": int(os.environ["HOLDFAST_JOB_DEADLINE"]) > 0}))
                """)
            let tool = """
                  - name: refund
                    description: Pays money back.
                    command: ./refund.py
                    arguments: {order: string, cents: {type: integer, minimum: 1}}
                    effect: fenced
                    lock: order/{order}
                """
            let text = "7; rm -rf $HOME"
            let file = try world.agent(tool, call: "refund", ["order": .string(text), "cents": 5])
            #expect(
                try await world.outcome(file)
                    == .succeeded([
                        "order": .string(text), "key": "r1:1:0", "fenced": true, "timed": true,
                        "lock": .string("order/" + text),
                    ]))
            let refused = try world.agent(tool, call: "refund", ["order": "7", "cents": 500])
            guard
                case .ended(_, .failed(let message), _)? = try await world.journal(refused, id: "r2").1.first(
                    where: { if case .ended = $0 { true } else { false } })
            else { throw Unexpected() }
            #expect(message.contains("too much"))

            // A program that did not start had no effect, so no person is asked.
            let broken = try world.agent(tool, call: "refund", ["order": "7", "cents": 5])
            _ = try world.write("refund.py", "import json")
            let (info, events) = try await world.journal(broken, id: "r3")
            #expect(info.status == .completed)
            #expect(events.contains { if case .ended(_, .failed, _) = $0 { true } else { false } }, "\(events)")
        }
    }

    /// The server has its effect and then cuts the connection.
    @Test(arguments: ["idempotent", "unprotected"])
    func anAnswerThatIsLost(_ effect: String) async throws {
        let effects = Mutex<[String]>([])
        try await LocalHTTPServer.run { request, responder in
            let key = request["idempotency-key"] ?? ""
            let isFirst = effects.withLock { effects in
                if effects.contains(key) { return false }
                effects.append(key)
                return true
            }
            if isFirst { return try await responder.cut() }
            try await responder.answer(200, [], #"{"paid": true}"#)
        } _: { server in
            try await AgentFileWorld.run(variables: ["SHOP": server.url]) { world in
                let file = try world.agent(
                    """
                      - name: refund
                        description: Pays money back.
                        http: POST ${SHOP}/orders/{order}/refunds
                        arguments: {order: string}
                        effect: \(effect)
                    """, call: "refund", ["order": "7"])
                let (info, events) = try await world.journal(file)
                if effect == "idempotent" {
                    #expect(info.status == .completed)
                    #expect(events.contains { if case .ended(_, .succeeded, _) = $0 { true } else { false } })
                } else {
                    #expect(info.status == .waiting)
                    #expect(try await world.runs.approvals(of: "r1").count == 1)
                }
            }
        }
        #expect(effects.withLock { $0 } == [#""r1:1:0""#])
    }

    /// A run keeps the version that it began with, as long as the files here still do what it wants.
    @Test func aFileThatChangesUnderAWaitingRun() async throws {
        try await AgentFileWorld.run { world in
            let tool = """
                  - name: today
                    description: Tells the date.
                    command: echo
                    approve: always
                """
            let old = try world.agent(tool + " \n", call: "today", [:])
            let (waiting, _) = try await world.journal(old)
            #expect(waiting.status == .waiting)
            let request = RunRequest(agent: "agent", input: "go", settings: try old.description.settings())

            // Without the tool's approval, and with other answers of the model.
            let new = try world.agent(tool.replacing("always", with: "never"), call: "today", ["no": "such"])
            let catalogue = try AgentCatalogue(path: world.folder)
            #expect(try catalogue.description(for: request) == old.description)
            #expect(try catalogue.description(for: RunRequest(agent: "agent", input: "")) == new.description)
            let approval = try #require(try await world.runs.approvals(of: "r1").first)
            try await world.runs.decide(approval.id, RunDecision(.approve(arguments: nil), by: "test"))
            let ended = try await world.runs.resume("r1") { request in
                guard let description = try catalogue.description(for: request) else { return nil }
                return try await world.workshop.agent(description)
            }
            #expect(ended.status == .completed)

            _ = try world.agent(tool.replacing("echo", with: "cat"), call: "today", [:])
            #expect(throws: AgentCatalogue.Refusal.self) {
                try AgentCatalogue(path: world.folder).description(for: request)
            }
        }
    }

    /// Whoever can write to the store must not run programs on workers, nor read their variables.
    @Test func aDescriptionFromTheStoreIsNoPermission() async throws {
        try await AgentFileWorld.run { world in
            let file = try world.agent("  - values: notes/\n", call: "read_value", ["name": "a"])
            let catalogue = try AgentCatalogue(path: file.path)
            for tool in [
                ToolDescription(name: "a", description: "", command: ["sh", "-c", "id"]),
                ToolDescription(name: "a", description: "", http: "GET http://127.0.0.1:1/${HOME}"),
            ] {
                var forged = file.description
                forged.tools = [tool]
                let request = RunRequest(agent: "agent", input: "", settings: try forged.settings())
                #expect(throws: AgentCatalogue.Refusal.self) { try catalogue.description(for: request) }
            }
        }
    }

    @Test func anMCPServer() async throws {
        try await AgentFileWorld.run(variables: ["WORD": "hello"]) { world in
            try world.writeServer(of: "greet", "other", answer: #"os.environ["WORD"]"#)
            let file = try world.agent(
                "  - mcp: ./server.py\n    only: greet\n    effects: {greet: pure}\n    variables: WORD\n",
                call: "greet",
                [:])
            #expect(try await world.outcome(file) == .succeeded("hello"))
        }
    }

    @Test(arguments: ["files.delete", "files_delete"])
    func anMCPToolNeedsPermissionByEitherName(_ name: String) async throws {
        try await AgentFileWorld.run { world in
            try world.writeServer(of: "files.delete", answer: #""done""#)
            let file = try world.agent(
                "  - {mcp: ./server.py, only: \(name), approve: \(name)}\n", call: "files_delete", [:])
            #expect(try await world.journal(file).0.status == .waiting)
        }
    }

    @Test(arguments: ["approve", "only"]) func aMisspelledMCPToolIsRefused(_ field: String) async throws {
        try await AgentFileWorld.run { world in
            try world.writeServer(of: "delete", answer: #""done""#)
            let file = try world.agent("  - {mcp: ./server.py, \(field): delet}\n", call: "delete", [:])
            await #expect { try await world.workshop.agent(file.description) } throws: {
                "\($0)".contains("did you mean 'delete'?")
            }
        }
    }

    @Test func anOpenAPIDocument() async throws {
        try await LocalHTTPServer.run { request, responder in
            try await responder.answer(
                200, [], JSONValue.string("\(request.method) \(request.path) \(request.text)").text)
        } _: { server in
            try await AgentFileWorld.run(variables: ["SHOP": server.url]) { world in
                _ = try world.write(
                    "shop.json",
                    #"""
                    {"openapi": "3.1.0", "paths": {"/orders/{order}/notes": {
                        "parameters": [{"name": "order", "in": "path", "schema": {"type": "string"}}],
                        "post": {"operationId": "addNote", "summary": "Adds a note.",
                            "parameters": [{"name": "urgent", "in": "query", "schema": {"type": "boolean"}}],
                            "requestBody": {"content": {"application/json": {
                                "schema": {"$ref": "#/components/schemas/Note"}}}}
                        }}},
                     "components": {"schemas": {"Note": {
                        "type": "object", "required": ["text"], "properties": {"text": {"type": "string"}}}}}}
                    """#)
                let file = try world.agent(
                    "  - openapi: shop.json\n    server: ${SHOP}\n    effects: {addNote: idempotent}\n",
                    call: "addNote",
                    ["order": "7", "text": "late", "urgent": true])
                #expect(
                    try await world.outcome(file)
                        == .succeeded(#"POST /orders/7/notes?urgent=true {"text":"late"}"#))
            }
        }
    }

    /// As frameworks write them: an optional field that may be null, a model that extends another, one of two forms.
    @Test func composedSchemas() throws {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        let document = #"""
            {"openapi": "3.1.0", "servers": [{"url": "https://shop.example"}], "paths": {"/pay": {"post": {
                "operationId": "pay", "summary": "Pays. \ud83d\ude80",
                "requestBody": {"content": {"application/json": {"schema": {
                    "allOf": [{"$ref": "#/components/schemas/Base"}, {"oneOf": [
                        {"type": "object", "required": ["card"], "properties": {"card": {"type": "string"}}},
                        {"type": "object", "required": ["iban"], "properties": {"iban": {"type": "string"}}}]}]}}}}}}},
             "components": {"schemas": {"Base": {
                "type": "object", "required": ["cents"], "properties": {
                    "id": {"type": "string", "readOnly": true}, "cents": {"type": "integer"},
                    "note": {"anyOf": [{"type": "string"}, {"type": "null"}], "title": "Note"},
                    "payer": {"oneOf": [{"type": "string"}, {"$ref": "#/components/schemas/Payer"}]}}},
                "Payer": {"type": "object", "properties": {
                    "name": {"type": "string"}, "parent": {"$ref": "#/components/schemas/Payer"}}}}}}
            """#
        // Longer than an agent file may be.
        let text = document + String(repeating: "\n", count: 1 << 20)
        try text.write(toFile: folder.path + "/shop.json", atomically: true, encoding: .utf8)
        let operations = try OpenAPIDocument(path: folder.path + "/shop.json").operations(server: nil, only: nil)
        let tool = try #require(operations.first?.tool)
        #expect(tool.description == "Pays. 🚀\nGive the fields of one of these forms: (card) or (iban).")
        let schema = try tool.parameters()
        #expect(schema.json["required"] == ["cents"])
        #expect(schema.json["properties"]?.object?.keys.sorted() == ["card", "cents", "iban", "note", "payer"])
        #expect(schema.json["properties"]?["note"]?["anyOf"] == [["type": "string"], ["type": "null"]])
        let payer: JSONValue = [
            "type": "object", "properties": ["name": ["type": "string"], "parent": [:]],
        ]
        #expect(schema.json["properties"]?["payer"] == ["oneOf": [["type": "string"], payer]])
        let call: JSONValue = ["cents": 5, "card": "1", "payer": ["name": "a", "parent": ["name": "b"]]]
        #expect(try schema.checked(call) == call)
        #expect(throws: SchemaViolations.self) { try schema.checked(["card": "1"]) }
    }

    @Test func builtInSets() async throws {
        try await AgentFileWorld.run { world in
            let sets = "  - values: notes/\n  - ledger: main\n  - locks: notes/\n  - jobs: [default]\n"
            let write = try world.agent(sets, call: "write_value", ["name": "a", "value": "b"])
            #expect(try await world.outcome(write) == .succeeded(["written": 1]))
            let read = try world.agent(sets, call: "read_value", ["name": "a"])
            #expect(
                try await world.journal(read, id: "r2").1.contains { event in
                    if case .ended(_, .succeeded("b"), _) = event { true } else { false }
                })
            let holder = try world.agent(sets, call: "lock_holder", ["name": "a"])
            #expect(
                try await world.journal(holder, id: "r3").1.contains { event in
                    if case .ended(_, .succeeded(["held": false]), _) = event { true } else { false }
                })
            let jobs = try world.agent(sets, call: "count_jobs", ["queue": "default"])
            #expect(try await world.journal(jobs, id: "r4").0.status == .completed)
        }
    }

    private struct Unexpected: Error {}
}
