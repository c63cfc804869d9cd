import HoldfastAgents
import HoldfastHTTP

/// The parts of an MCP server that a client needs before it calls a tool, over streamable HTTP and without sessions.
enum StandInMCP {
    /// - Parameters:
    ///   - tools: The names of the server's tools.
    ///   - script: Its calls show which arguments the tools have.
    static func answer(_ message: JSONValue, tools: [String], script: ScriptedModel?) -> Answer {
        guard let id = message["id"], let method = message["method"]?.string else {
            return Answer(status: 202, headers: [:], body: [])
        }
        switch method {
        case "initialize":
            let result: JSONValue = [
                "protocolVersion": message["params"]?["protocolVersion"] ?? "2025-06-18",
                "capabilities": ["tools": [:]], "serverInfo": ["name": "holdfast-stand-in", "version": "1"],
            ]
            return reply(id, ["result": result])
        case "ping": return reply(id, ["result": [:]])
        case "tools/list": return reply(id, ["result": ["tools": .array(tools.map { describe($0, script) })]])
        case "tools/call": return reply(id, ["error": ["code": -32602, "message": "Unknown tool"]])
        default: return reply(id, ["error": ["code": -32601, "message": "Method not found"]])
        }
    }

    static func result(_ value: JSONValue, isError: Bool, id: JSONValue) -> Answer {
        let text: JSONValue = ["type": "text", "text": .string(value.string ?? value.text)]
        var result: [String: JSONValue] = ["content": [text], "isError": .bool(isError)]
        if value.object != nil { result["structuredContent"] = value }
        return reply(id, ["result": .object(result)])
    }

    private static func reply(_ id: JSONValue, _ members: [String: JSONValue]) -> Answer {
        Answer(json: JSONValue.object(members).with(["jsonrpc": "2.0", "id": id]))
    }

    private static func describe(_ tool: String, _ script: ScriptedModel?) -> JSONValue {
        let calls: [ScriptedModel.Turn.Call] = (script?.turns ?? []).flatMap(\.calls).filter { $0.tool == tool }
        var properties: [String: JSONValue] = [:]
        for call in calls { for name in (call.arguments.object ?? [:]).keys { properties[name] = [:] } }
        let schema: JSONValue = ["type": "object", "properties": .object(properties)]
        return ["name": .string(tool), "description": .string("The tool \(tool)."), "inputSchema": schema]
    }
}
