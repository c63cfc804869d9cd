import HoldfastAgents

extension AnyTool {
    /// The same tool with these arguments set. They are taken out of the schema that the model sees, and they replace
    /// whatever the model sends under their names.
    func fixing(_ texts: [String: String]) -> AnyTool {
        guard !texts.isEmpty else { return self }
        var schema: [String: JSONValue] = parameters.json.object ?? [:]
        let properties: [String: JSONValue] = schema["properties"]?.object ?? [:]
        let fixed: [String: JSONValue] = Dictionary(
            uniqueKeysWithValues: texts.map { name, text in
                let isText: Bool = !["integer", "number", "boolean"].contains(properties[name]?["type"]?.string)
                return (name, isText ? .string(text) : (try? JSONValue(exactly: text)) ?? .string(text))
            })
        var shown: JSONSchema = parameters
        if case .object(let own) = parameters.shape, !own.isEmpty {
            shown.shape = .object(own.filter { fixed[$0.name] == nil })
        } else if !properties.isEmpty {
            schema["properties"] = .object(properties.filter { fixed[$0.key] == nil })
            schema["required"] = schema["required"]?.array.map { .array($0.filter { fixed[$0.string ?? ""] == nil }) }
            shown = .verbatim(.object(schema))
        }
        return with(parameters: shown, rules: rules.fixing(fixed)) { arguments, context in
            try await call(.object((arguments.object ?? [:]).merging(fixed) { $1 }), context: context)
        }
    }
}
