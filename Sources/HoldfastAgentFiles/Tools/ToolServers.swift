import HoldfastAgents
import HoldfastMCP
import HoldfastRuntime
import Synchronization

/// The MCP servers that agents of this process use. Each is started once, and ends with the workshop.
final class ToolServers: Sendable {
    private let clients = Mutex<[Address: MCPClient]>([:])

    /// Agents with equal addresses share a server.
    private struct Address: Hashable {
        var words: [String]
        var variables: [String: String]
        var headers: [String: String]
        var directory: String
        var timeLimit: Duration?
    }

    /// The tools of the server that a file names, with permission where the file wants it.
    func tools(
        _ tool: ToolDescription, in directory: String, _ runtime: any Runtime, _ variable: (String) -> String?
    ) async throws -> [AnyTool] {
        var words = tool.mcp ?? []
        if tool.mcpURL == nil, let program = words.first {
            words[0] = FileReview.resolve(program: program, in: directory)
        }
        let variables = (tool.variables ?? []).map { ($0, variable($0) ?? "") }
        let headers = try (tool.headers ?? [:]).mapValues { text in
            try Template(text).filled { _ in
                ""
            } variable: {
                variable($0) ?? ""
            }
        }
        let address = Address(
            words: words, variables: Dictionary(variables) { first, _ in first }, headers: headers,
            directory: directory, timeLimit: tool.timeLimit?.duration)
        let tools = try await client(address, runtime).namedTools(
            effects: (tool.effects ?? [:]).mapValues { ToolDescription(effect: $0).toolEffect },
            trustsAnnotations: tool.trustsAnnotations ?? false)
        let asked = try Self.find(tool.askedNames, among: tools, field: "approve")
        let only = try tool.only.map { try Self.find($0, among: tools, field: "only") }
        return tools.filter { only?.contains($0.tool.name) ?? true }.map { name, found in
            // The effect of the set is for the tools about which nothing else is known.
            let isKnown: Bool = tool.effects?[name] != nil || found.effect != .unprotected(onUnknown: .askHuman)
            return found.with(effect: isKnown ? nil : tool.toolEffect).needingApproval(ifIn: asked)
        }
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

    private func client(_ address: Address, _ runtime: any Runtime) -> MCPClient {
        clients.withLock { clients in
            if let client = clients[address] { return client }
            let client: MCPClient
            var limits: MCPLimits = MCPLimits()
            limits.call = address.timeLimit ?? limits.call
            if let url = address.words.first, address.words.count == 1, url.contains("://") {
                client = MCPClient(url: url, headers: address.headers, limits: limits, runtime: runtime)
            } else {
                client = MCPClient(
                    command: address.words, environment: address.variables, directory: address.directory,
                    limits: limits, runtime: runtime)
            }
            clients[address] = client
            return client
        }
    }
}
