import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import TestWorld

/// The clients of a gateway with tokens, by the names of their tokens.
struct Callers: Sendable {
    let anyone: GatewayClient
    let secrets: [String: String]

    subscript(name: String) -> GatewayClient { anyone.with("Authorization", "Bearer \(secrets[name] ?? "")") }
}

extension GatewayFixture {
    typealias Rights = (scopes: Set<AccessScope>, limits: TokenLimits)

    /// Runs a gateway with a token for each of these names.
    func serving(
        to rights: [String: Rights], _ configuration: GatewayConfiguration = GatewayConfiguration(),
        agents: (@Sendable () -> AgentOffer)? = nil, _ body: @escaping @Sendable (Callers) async throws -> Void
    ) async throws {
        let made = try rights.map { try AccessToken.create($0.key, $0.value.scopes, limits: $0.value.limits) }
        let secrets = Dictionary(uniqueKeysWithValues: made.map { ($0.token.name, $0.secret) })
        var configuration = configuration
        configuration.tokens = AccessTokens(made.map(\.token))
        try await serving(configuration, agents: agents) { try await body(Callers(anyone: $0, secrets: secrets)) }
    }

    /// Starts a run of the clerk, and waits for its question.
    func ask(_ id: String, by: String = "") async throws {
        let runs = AgentRuns(store)
        try await runs.start("clerk", "Pay.", id: id, by: by)
        try await eventually { try await runs.info(id)?.status == .waiting }
    }
}

extension GatewayClient {
    /// Calls a tool over MCP, in a new session.
    /// - Returns: why it was refused, or nil.
    func refusal(ofTool name: String, _ arguments: JSONValue) async throws -> String? {
        let begun = try await post(
            "/mcp",
            ["jsonrpc": "2.0", "id": 1, "method": "initialize", "params": ["protocolVersion": "2025-06-18"]])
        let call: JSONValue = [
            "jsonrpc": "2.0", "id": 2, "method": "tools/call",
            "params": ["name": .string(name), "arguments": arguments],
        ]
        let answer = try await with("Mcp-Session-Id", begun.headers["Mcp-Session-Id"] ?? "").post("/mcp", call)
        guard let result = answer.json["result"] else { return answer.text }
        return result["isError"] == true ? result.text : nil
    }

    func form(_ path: String, _ fields: String) async throws -> Answer {
        try await http.send(HTTPRequest(.post, url + path, headers: headers, body: Array(fields.utf8)))
    }

    /// The ids in a list of runs or of approvals.
    func ids(_ path: String) async throws -> [String] {
        let page = try await get(path).json
        return ((page["runs"] ?? page["approvals"])?.array ?? [page]).map { $0["id"]?.string ?? $0.text }
    }
}

extension Agent {
    /// Wants to pay once, under this rule.
    static func payer(_ approval: ToolApproval, _ arguments: JSONValue = ["cents": 12000]) throws -> Agent {
        var pay = AnyTool(
            name: "pay", description: "Pays a supplier.",
            parameters: .object([.required("cents", .integer(1...10_000_000)), .optional("to", .string())]),
            effect: .idempotent
        ) { _, _ in "receipt of /srv/bank" }
        pay.approval = approval
        return Agent(
            model: ScriptedModel(turns: [.init(calls: [.init("pay", arguments)]), .init(say: "Paid.")]),
            tools: try ToolSet([pay]), instructions: "A trade secret.")
    }
}
