import HoldfastAgents
import HoldfastHTTP
import HoldfastProcess
import HoldfastRuntime
import Testing

@testable import HoldfastMCP

@Suite struct HandshakeTests {
    private let nobody = MCPError(RPCError(.unknownMethod, "what?"))
    private let silence = MCPError(.timedOut, "", mayHaveActed: true)

    private func step(after answers: Result<JSONValue, MCPError>...) throws -> Handshake.Step {
        var handshake = Handshake()
        for answer in answers { try handshake.receive(answer) }
        return handshake.step
    }

    @Test func aStatelessServerIsTakenAtItsWord() throws {
        let answer: JSONValue = [
            "supportedVersions": ["2026-07-28"], "capabilities": ["tools": ["listChanged": true]],
        ]
        #expect(
            try step(after: .success(answer)) == .agreed(Agreement(revision: "2026-07-28", announcesTools: true)))
    }

    @Test func anOlderServerIsInitialized() throws {
        #expect(try step(after: .failure(nobody)) == .initialize)
        #expect(try step(after: .failure(silence)) == .initialize)
        #expect(try step(after: .failure(MCPError(.ended, "", mayHaveActed: true))) == .initialize)
        #expect(
            try step(after: .failure(nobody), .success(["protocolVersion": "2025-06-18", "capabilities": [:]]))
                == .agreed(Agreement(revision: "2025-06-18", announcesTools: false)))
    }

    /// It was slow to start, and knows no `initialize`.
    @Test func aSlowServerIsAskedAgain() throws {
        #expect(try step(after: .failure(silence), .failure(nobody)) == .discover)
        #expect(throws: MCPError.self) { try step(after: .failure(silence), .failure(nobody), .failure(nobody)) }
        #expect(throws: MCPError.self) { try step(after: .failure(nobody), .failure(nobody)) }
    }

    @Test func aServerThatNamesItsRevisionsIsNotInitializedInVain() throws {
        func refusal(_ supported: JSONValue) -> Result<JSONValue, MCPError> {
            .failure(MCPError(RPCError(.unsupportedRevision, "", data: ["supported": supported])))
        }
        #expect(try step(after: refusal(["2031-01-01", "2025-11-25"])) == .initialize)
        #expect(throws: MCPError.self) { try step(after: refusal(["2031-01-01"])) }
        #expect(throws: MCPError.self) {
            try step(after: .failure(nobody), .success(["protocolVersion": "2031-01-01"]))
        }
    }
}

@Suite struct ErrorAnswerTests {
    @Test(arguments: [(-32602, false), (-32601, false), (-32603, true), (-32000, true), (-32001, true), (0, true)])
    func anErrorMayComeAfterTheEffect(_ code: Int64, _ mayHaveActed: Bool) {
        #expect(MCPError(RPCError(.init(rawValue: code), "no")).mayHaveActed == mayHaveActed)
    }
}

@Suite struct CallTableTests {
    private func line(_ json: JSONValue) -> [UInt8] { Array(json.text.utf8) }

    @Test func eachAnswerFindsItsRequest() {
        var table = CallTable()
        let (first, second) = (table.begin(), table.begin())
        #expect(
            table.receive(line(["jsonrpc": "2.0", "id": .integer(second), "result": 2]))
                == .answer(id: second, .success(2)))
        table.giveUp(first)
        #expect(table.receive(line(["jsonrpc": "2.0", "id": .integer(first), "result": 1])) == .nothing)
        let third = table.begin()
        #expect(
            table.receive(line(["jsonrpc": "2.0", "id": .integer(third), "result": 3, "error": nil]))
                == .answer(id: third, .success(3)))
    }

    @Test func onlyAServerThatSaysNothingIsSilent() {
        var table = CallTable()
        let first = table.begin()
        table.giveUp(first)
        #expect(table.isSilent)
        #expect(table.receive(line(["jsonrpc": "2.0", "method": "notifications/tools/list_changed"])) == .nothing)
        #expect(!table.isSilent)
        #expect(table.toolChanges == 1)
        let second = table.begin()
        _ = table.receive(line([:]))
        table.giveUp(second)
        #expect(!table.isSilent)
    }

    @Test func garbageIsBounded() {
        var table = CallTable()
        for _ in 0..<CallTable.garbageLimit { #expect(table.receive([65]) == .nothing) }
        #expect(table.receive([65]) == .flood)
    }
}

@Suite struct WireTests {
    /// However a stream is cut, its lines are the same.
    @Test(arguments: 0..<20 as Range<UInt64>) func linesSurviveEveryCut(_ seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let lines = (0..<20).map { _ in
            [UInt8](repeating: UInt8.random(in: 65...90, using: &random), count: Int.random(in: 1...9, using: &random))
        }
        var rest = lines.flatMap { line -> [UInt8] in line + (Bool.random(using: &random) ? [13, 10] : [10, 10]) }[...]
        var splitter = LineSplitter(limit: 10)
        var found: [[UInt8]] = []
        while !rest.isEmpty {
            let piece = rest.prefix(Int.random(in: 1...30, using: &random))
            found += try splitter.feed(Array(piece))
            rest = rest.dropFirst(piece.count)
        }
        #expect(found == lines)
        #expect(throws: LineSplitter.TooLong.self) { try splitter.feed([UInt8](repeating: 65, count: 11)) }
    }

    /// The examples of the specification.
    @Test(arguments: [
        ("us-west1", "us-west1"), ("Hello, 世界", "=?base64?SGVsbG8sIOS4lueVjA==?="),
        (" padded ", "=?base64?IHBhZGRlZCA=?="), ("line1\nline2", "=?base64?bGluZTEKbGluZTI=?="),
        ("=?base64?literal?=", "=?base64?PT9iYXNlNjQ/bGl0ZXJhbD89?="),
    ])
    func headersCarryEveryText(_ text: String, _ header: String) {
        #expect(ParameterHeaders.encoded(text) == header)
    }

    @Test func markedArgumentsBecomeHeaders() throws {
        let schema: JSONValue = [
            "properties": [
                "region": ["type": "string", "x-mcp-header": "Region"],
                "deep": ["properties": ["count": ["type": "integer", "x-mcp-header": "Count"]]],
            ]
        ]
        let headers = try #require(ParameterHeaders(schema: schema))
        let fields = headers.fields(for: ["region": "eu", "deep": ["count": 3]])
        #expect(fields.map { "\($0.name): \($0.value)" } == ["Mcp-Param-Count: 3", "Mcp-Param-Region: eu"])
        #expect(headers.fields(for: ["region": nil]).isEmpty)
    }

    @Test(
        arguments: [
            ["properties": ["a": ["type": "number", "x-mcp-header": "A"]]],
            ["properties": ["a": ["type": "string", "x-mcp-header": "A B"]]],
            ["properties": ["a": ["items": ["type": "string", "x-mcp-header": "A"]]]],
            [
                "properties": [
                    "a": ["type": "string", "x-mcp-header": "A"], "b": ["type": "string", "x-mcp-header": "a"],
                ]
            ],
        ] as [JSONValue])
    func wrongMarksAreRefused(_ schema: JSONValue) { #expect(ParameterHeaders(schema: schema) == nil) }
}

@Suite struct ToolRulesTests {
    private func tool(_ annotations: JSONValue) throws -> ToolDefinition {
        try ToolDefinition(["name": "t", "inputSchema": [:], "annotations": annotations])
    }

    @Test func aServersWordCountsOnlyIfItIsTrusted() throws {
        let reader = try tool(["readOnlyHint": true])
        let unprotected = ToolEffect.unprotected(onUnknown: .askHuman)
        #expect(EffectRules(effects: [:], trustsAnnotations: false).effect(of: reader) == unprotected)
        let trusting = EffectRules(effects: [:], trustsAnnotations: true)
        #expect(trusting.effect(of: reader) == .pure)
        #expect(trusting.effect(of: try tool(["idempotentHint": true])) == .idempotent)
        #expect(trusting.effect(of: try tool(["destructiveHint": false])) == unprotected)
        #expect(EffectRules(effects: ["t": .idempotent], trustsAnnotations: true).effect(of: reader) == .idempotent)
    }

    @Test func modelsGetNamesThatTheyAccept() {
        var names = ModelNames()
        #expect(["a.b", "a/b", "ok-1", "ü"].map { names.name(for: $0) } == ["a_b", "a_b_2", "ok-1", "_"])
        let long = String(repeating: "x", count: 100)
        let both = [names.name(for: long), names.name(for: long)]
        #expect(Set(both).count == 2 && both.allSatisfy { $0.count <= 64 })
    }

    /// The server checks the rest of its schema.
    @Test func aServersSchemaReachesTheModelAsItIs() throws {
        let original: JSONValue = ["type": "object", "anyOf": [["required": ["a"]]]]
        let schema = JSONSchema.verbatim(original)
        #expect(schema.json == original)
        #expect(try schema.checked(["b": 1]) == ["b": 1])
        #expect(throws: SchemaViolations.self) { try schema.checked([1]) }
    }

    /// Anthropic and OpenAI refuse a whole request with such a tool.
    @Test(
        arguments: [
            ([:], ["type": "object", "properties": [:]]),
            (["type": "object", "not": ["required": ["a"]]], ["type": "object", "properties": [:]]),
            (
                [
                    "type": "object", "required": ["a"],
                    "allOf": [["properties": ["a": ["type": "string"]]], ["required": ["b"]]],
                    "oneOf": [
                        ["properties": ["b": ["const": 1], "c": [:]], "required": ["c"]],
                        ["properties": ["b": ["const": 2]]],
                    ],
                ],
                [
                    "type": "object", "required": ["a", "b"],
                    "properties": [
                        "a": ["type": "string"], "b": ["anyOf": [["const": 1], ["const": 2]]], "c": [:],
                    ],
                ]
            ),
        ] as [(JSONValue, JSONValue)])
    func modelsGetSchemasThatTheyAccept(_ original: JSONValue, _ shown: JSONValue) throws {
        #expect(try ToolDefinition(["name": "t", "inputSchema": original]).modelParameters == shown)
    }

    @Test func answersAreReadable() throws {
        func read(_ result: JSONValue) throws(ToolError) -> JSONValue { try ToolAnswer.read(result, limit: 10) }
        #expect(try read(["content": [["type": "text", "text": "hi"]]]) == "hi")
        #expect(try read(["content": [], "structuredContent": ["a": 1]]) == ["a": 1])
        #expect(try read(["content": [["type": "text", "text": "hi"]], "structuredContent": nil]) == "hi")
        let image = try read(["content": [["type": "image", "data": "AAAA", "mimeType": "image/png"]]])
        #expect(image.string?.hasPrefix("{\"data\":\"") == true)
        let long = try read(["content": [["type": "text", "text": "0123456789abc"]]])
        #expect(long == "0123456789\n(The rest is not shown: the result has 13 bytes.)")
        #expect(throws: ToolError.refused("no")) {
            try read(["isError": true, "content": [["type": "text", "text": "no"]]])
        }
        #expect(throws: ToolError.self) { try read(["resultType": "input_required"]) }
    }
}
