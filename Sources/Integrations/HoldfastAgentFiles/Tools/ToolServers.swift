import HoldfastAgents
import HoldfastMCP
import HoldfastRuntime

/// The tools of the MCP servers that agents of this process use.
struct ToolServers: Sendable {
    var sessions: ToolSessions = ToolSessions()

    /// The tools of the server that a file names, with permission where the file wants it.
    /// - Parameter addLookUp: Gives a tool the look-up that the file has for it.
    func tools(
        _ tool: ToolDescription, in directory: String, _ context: RunContext, _ runtime: any Runtime,
        _ variable: (String) -> String?,
        addLookUp: (AnyTool, LookUpDescription?) throws -> AnyTool = { tool, _ in tool }
    ) async throws -> [AnyTool] {
        var words = tool.mcp ?? []
        if tool.mcpURL == nil, let program = words.first {
            words[0] = FileReview.resolve(program: program, in: directory)
        }
        let variables = (tool.variables ?? []).map { ($0, variable($0) ?? "") }
        let headers = try (tool.headers ?? [:]).mapValues { text in
            try Template(text).bound(to: context).filled { _ in
                ""
            } variable: {
                variable($0) ?? ""
            }
        }
        let address = ToolSessions.Address(
            words: words, variables: Dictionary(variables) { first, _ in first }, headers: headers,
            directory: directory, timeLimit: tool.timeLimit?.duration)
        @Sendable func list(_ client: MCPClient) async throws -> [(name: String, tool: AnyTool)] {
            try await client.namedTools(
                effects: try (tool.effects ?? [:]).mapValues { try ToolDescription(effect: $0).rules().effect },
                trustsAnnotations: tool.trustsAnnotations ?? false,
                otherwise: try ToolDescription(effect: tool.effect).rules().effect, refusals: tool.refusals ?? [])
        }
        let usesContext: Bool = try (tool.headers ?? [:]).values.contains { try !Template($0).contextNames.isEmpty }
        let sharers: ToolSessions.Owner? = tool.shared == true ? (usesContext ? .equalHeaders : .everybody) : nil
        let tools = try await sessions.withClient(address, of: sharers ?? .nobody, runtime, list)
        let asked = try Self.find(tool.askedNames, among: tools, field: "approve")
        let only = try tool.only.map { try Self.find($0, among: tools, field: "only") }
        let chosen: [(name: String, tool: AnyTool)] = tools.filter { only?.contains($0.tool.name) ?? true }
        _ = try Self.find(
            tool.ruledNames, among: tools, field: tool.lookUps == nil ? "reads, writes or recheck" : "a rule")
        return try chosen.map { name, listed in
            let (effect, sessions): (ToolEffect, ToolSessions) = (listed.effect, sessions)
            let owned: AnyTool = listed.with { arguments, call in
                let owner: ToolSessions.Owner = sharers ?? ToolSessions.Owner(call)
                do {
                    return try await sessions.withClient(address, of: owner, runtime) { client in
                        let own: [(name: String, tool: AnyTool)]
                        do { own = try await list(client) } catch { throw ToolError.refused("\(error)") }
                        guard let tool = own.first(where: { $0.name == name })?.tool, tool.effect == effect else {
                            throw ToolError.refused("the MCP server no longer has the tool \(name) as it was")
                        }
                        return try await tool.call(arguments, context: call)
                    }
                } catch is ToolSessions.Full {
                    throw Postponement.of(
                        call, after: nil, because: "all MCP sessions of the worker are in use", runtime)
                }
            }
            let rules: ToolRules = try Self.rules(of: listed, tool.narrowed(to: name, listed.name))
            let ruled: AnyTool = (sharers == .everybody ? listed : owned).with(rules: rules)
            let lookUp: LookUpDescription? = tool.lookUps?[name] ?? tool.lookUps?[listed.name]
            return try addLookUp(ruled, lookUp).needingApproval(ifIn: asked)
        }
    }

    /// - Throws: `ToolSet.Mistake` if the rules do not fit the tool, or a name has an argument that the tool lacks.
    private static func rules(of tool: AnyTool, _ description: ToolDescription) throws(ToolSet.Mistake) -> ToolRules {
        var rules: ToolRules
        do { rules = try description.rules(effect: tool.effect) } catch {
            throw .badParameters(tool: tool.name, error.description)
        }
        // The policy of a set is for its tools with an effect.
        if tool.effect == .pure { rules.onRepeat = .allow }
        for name in rules.names.arguments where tool.parameters.json["properties"]?[name] == nil {
            throw .badParameters(
                tool: tool.name,
                "its lock needs the argument '\(name)'; list the server again with 'only' for each lock")
        }
        return rules
    }

    /// The names that the model sees. A file may use them or the server's: `files_delete` or `files.delete`.
    /// - Throws: For an unknown name, because a misspelled one in `approve` would protect nothing.
    private static func find(
        _ names: [String], among tools: [(name: String, tool: AnyTool)], field: String
    ) throws -> [String] {
        try names.map { name in
            if let found = tools.first(where: { $0.name == name }) ?? tools.first(where: { $0.tool.name == name }) {
                return found.tool.name
            }
            let advice = Spelling.advice(for: name, in: tools.map(\.name))
            throw MCPError(.invalid, "\(field): the MCP server has no tool '\(name)'; \(advice)", mayHaveActed: false)
        }
    }
}
