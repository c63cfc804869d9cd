package import HoldfastAgents
import HoldfastLocks
import HoldfastWorkflows

/// A function with `@hf.tool` in the modules of a pool.
package struct PythonTool: Sendable {
    package let name: String
    private let timeLimit: Duration
    private let description: String
    private let parameters: JSONSchema
    private let layout: JSONLayout
    private let rules: ToolRules
    private let pool: WarmPool

    /// Asks a process for its tools.
    /// - Throws: ``WarmPool/NotStarted``; ``BridgeError`` for a rule that cannot be used.
    package static func all(of pool: WarmPool) async throws -> [PythonTool] {
        let greeting = try await pool.greeting()
        return try zip(greeting["tools"]?.array ?? [], greeting.source?["tools"]?.elements ?? []).map {
            try PythonTool(Fields($0), JSONLayout($1), pool)
        }
    }

    private init(_ fields: Fields, _ layout: JSONLayout, _ pool: WarmPool) throws(BridgeError) {
        self.layout = layout
        let properties: [JSONSchema.Property] = (fields["parameters"]?.array ?? []).map { parameter in
            var schema: JSONSchema = .verbatim(parameter["schema"] ?? [:])
            // Rules of approval and names of locks must see the defaults too.
            schema.defaultValue = parameter["schema"]?["default"]
            let name: String = parameter["name"]?.string ?? ""
            return parameter["required"] == true ? .required(name, schema) : .optional(name, schema)
        }
        (name, description) = (try fields.text("name"), try fields.text("description"))
        parameters = .object(properties)
        var rules: ToolRules = try fields.rules { [name] in
            try await Self.call(name, in: pool, $0, $1, isLookUp: true).result()
        }
        for property in properties { rules.names.given.formats[property.name] = property.schema.json["format"]?.string }
        if fields.flag("repeats") {
            rules.repeater = { [name] tags, explains, context in
                let event = context.fields(token: nil, repeating: tags, explains: explains)
                return RepeatedRead.all(try await Self.send(event, to: name, in: pool, context).result())
            }
        }
        self.rules = rules
        timeLimit = try fields.span("timeout") ?? .seconds(60)
        self.pool = pool
    }

    package var tool: AnyTool {
        var tool = AnyTool(
            name: name, description: description, parameters: parameters, effect: rules.effect, timeLimit: timeLimit
        ) { [name, pool, isPure = rules.effect == .pure] in
            let answer = try await Self.call(name, in: pool, $0, $1, isLookUp: false)
            ResultSource.note(answer.source?["ok"])
            return try answer.result(for: $1, isPure: isPure)
        }.with(rules: rules)
        tool.parameterLayout = layout
        return tool
    }

    private static func call(
        _ name: String, in pool: WarmPool, _ arguments: JSONValue, _ context: ToolContext, isLookUp: Bool
    ) async throws -> Fields {
        var event: [String: JSONValue] = context.fields(token: context.token?.rawValue)
        event["arguments"] = arguments
        if isLookUp { event["look_up"] = true }
        return try await send(event, to: name, in: pool, context)
    }

    private static func send(
        _ fields: [String: JSONValue], to name: String, in pool: WarmPool, _ context: ToolContext
    ) async throws -> Fields {
        let event = fields.merging(["event": "tool", "tool": .string(name)]) { $1 }
        do {
            return try await pool.call(.object(event)) { request in
                if request["op"] == "call.check" { return context.answer(toCheck: request.json) }
                guard request["op"] == "emit" else { throw BridgeError(.invalid, "a tool has no job") }
                context.output?.emit(request)
                return .null
            }
        } catch let error as WarmPool.NotStarted {
            throw ToolError.notMade(error.description)
        }
    }
}
