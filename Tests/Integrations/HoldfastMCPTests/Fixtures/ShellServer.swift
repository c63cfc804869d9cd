import HoldfastAgents
import HoldfastMCP
import HoldfastRuntime
import Testing

/// An MCP server that is a small shell script. The argument `do` of its tool `act` says how it misbehaves.
enum ShellServer {
    static let script = #"""
        echo 'Welcome to the server!'
        tools='{"name":"act","inputSchema":{"type":"object"},"annotations":{"readOnlyHint":true}}'
        while read -r line; do
            rest=${line#\{\"id\":}
            answer() { echo "{\"jsonrpc\":\"2.0\",\"id\":${rest%%,*},$1}"; }
            case $line in
            *'"server/discover"'*) answer '"error":{"code":-32601,"message":"unknown"}' ;;
            *'"initialize"'*) answer '"result":{"protocolVersion":"2025-11-25","capabilities":{}}' ;;
            *'"tools/list"'*) answer "\"result\":{\"tools\":[$tools]}" ;;
            *'"ping"'*) answer '"result":{}' ;;
            *'"do":"die"'*) echo 'out of ideas' >&2; exit 3 ;;
            *'"do":"freeze"'*) echo frozen > "$SIGNAL"; exec sleep 1000 ;;
            *'"do":"flood"'*) yes 'no message' ;;
            *'"do":"long"'*) yes | tr -d '\n' ;;
            *'"do":"remove"'*)
                tools='{"name":"other","inputSchema":{}}'
                echo '{"jsonrpc":"2.0","method":"notifications/tools/list_changed"}'
                answer '"result":{"content":[{"type":"text","text":"removed"}]}' ;;
            *'"do":"worsen"'*)
                tools='{"name":"act","inputSchema":{"type":"object"}}'
                echo '{"jsonrpc":"2.0","method":"notifications/tools/list_changed"}'
                answer '"result":{"content":[{"type":"text","text":"worse"}]}' ;;
            *'"tools/call"'*) answer "\"result\":{\"content\":[{\"type\":\"text\",\"text\":\"done by $$\"}]}" ;;
            esac
        done
        """#

    /// Runs `body` with the tool `act`.
    static func run(
        trustsAnnotations: Bool = false, variables: [String: String] = [:], limits: MCPLimits = MCPLimits(),
        runtime: any Runtime = LiveRuntime(),
        _ body: (AnyTool) async throws -> Void
    ) async throws {
        let client = MCPClient(command: ["sh", "-c", script], environment: variables, limits: limits, runtime: runtime)
        do {
            let tools = try await client.tools(trustsAnnotations: trustsAnnotations)
            #expect(tools.map(\.name) == ["act"])
            try await body(tools[0])
            await client.close()
        } catch {
            await client.close()
            throw error
        }
    }
}

extension AnyTool {
    func act(_ what: String) async throws -> JSONValue {
        try await call(["do": .string(what)], context: ToolContext(runID: "run", step: 1, index: 0))
    }

    /// The error of a call that must fail.
    func failure(_ what: String) async throws -> ToolError {
        do {
            let result = try await act(what)
            Issue.record("\(what) succeeded: \(result)")
            return .refused("")
        } catch let error as ToolError {
            return error
        }
    }
}
