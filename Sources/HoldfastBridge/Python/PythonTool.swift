package import HoldfastAgents
package import HoldfastLocks

/// A function with `@hf.tool` in the modules of a pool.
package struct PythonTool: Sendable {
    package let name: String
    package let timeLimit: Duration
    /// Names such as `order/{order}`.
    package let locks: [String]
    private let description: String
    private let parameters: JSONSchema
    private let effect: ToolEffect
    private let approval: ToolApproval
    private let pool: WarmPool

    /// Asks a process for its tools.
    /// - Throws: ``WarmPool/NotStarted``; ``BridgeError`` for a rule that cannot be used.
    package static func all(of pool: WarmPool) async throws -> [PythonTool] {
        try (await pool.greeting()["tools"]?.array ?? []).map { try PythonTool(Fields($0), pool) }
    }

    private init(_ fields: Fields, _ pool: WarmPool) throws(BridgeError) {
        let properties: [JSONSchema.Property] = (fields["parameters"]?.array ?? []).map { parameter in
            var schema: JSONSchema = .verbatim(parameter["schema"] ?? [:])
            // Rules of approval and names of locks must see the defaults too.
            schema.defaultValue = parameter["schema"]?["default"]
            let name: String = parameter["name"]?.string ?? ""
            return parameter["required"] == true ? .required(name, schema) : .optional(name, schema)
        }
        (name, description) = (try fields.text("name"), try fields.text("description"))
        (parameters, effect, locks) = (.object(properties), try fields.effect(), try fields.texts("locks"))
        timeLimit = try fields.span("timeout") ?? .seconds(60)
        approval = try ApprovalCondition.approval(fields["approve"])
        self.pool = pool
    }

    /// The tool with its rules.
    /// - Parameter body: Takes the locks, and passes the call to ``call(_:_:_:)``.
    package func tool(_ body: @escaping @Sendable (JSONValue, ToolContext) async throws -> JSONValue) -> AnyTool {
        var tool: AnyTool = AnyTool(
            name: name, description: description, parameters: parameters, effect: effect, timeLimit: timeLimit,
            body: body)
        tool.approval = approval
        return tool
    }

    package func call(_ arguments: JSONValue, _ context: ToolContext, _ lease: Lease?) async throws -> JSONValue {
        var event: [String: JSONValue] = context.fields(token: lease?.token.rawValue)
        (event["event"], event["tool"], event["arguments"]) = ("tool", .string(name), arguments)
        do {
            return try await pool.call(.object(event)) { _ in throw BridgeError(.invalid, "a tool has no job") }
                .result()
        } catch let error as WarmPool.NotStarted {
            throw ToolError.refused(error.description)
        }
    }
}
