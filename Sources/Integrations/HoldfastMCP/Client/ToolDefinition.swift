import HoldfastAgents

/// A tool as its server describes it.
struct ToolDefinition: Sendable, Hashable {
    var name: String
    var description: String
    var parameters: JSONValue
    var layout: JSONLayout?
    /// What the server says about repeated calls.
    var annotations: JSONValue

    init(_ json: JSONValue) throws(MCPError) {
        guard let name = json["name"]?.string, !name.isEmpty, json["inputSchema"]?.object != nil else {
            throw MCPError(
                .notUnderstood, "the MCP server lists a tool without a name or a schema: \(json.excerpt)",
                mayHaveActed: false)
        }
        self.name = name
        let text = json["description"]?.string ?? json["title"]?.string ?? ""
        description = text.isEmpty ? name : text
        parameters = json["inputSchema"] ?? [:]
        annotations = json["annotations"] ?? [:]
    }

    /// The schema in a form that the APIs of models accept. They refuse all tools if one has no `properties`, or
    /// alternatives around them. The server checks what this form does not say.
    var modelParameters: JSONValue {
        var members = parameters.object ?? [:]
        var properties = members["properties"]?.object ?? [:]
        var required = members["required"]?.array ?? []
        for word in ["allOf", "anyOf", "oneOf"] {
            for form in members.removeValue(forKey: word)?.array ?? [] {
                properties.merge(form["properties"]?.object ?? [:]) { $0 == $1 ? $0 : ["anyOf": [$0, $1]] }
                if word == "allOf" { required += form["required"]?.array ?? [] }
            }
        }
        (members["not"], members["enum"]) = (nil, nil)
        if !required.isEmpty { members["required"] = .array(required) }
        members["type"] = "object"
        members["properties"] = .object(properties)
        return .object(members)
    }
}

/// Decides what happens when a call of a server's tool has no answer.
struct EffectRules: Sendable, Hashable {
    /// By the names of the server.
    var effects: [String: ToolEffect]
    var trustsAnnotations: Bool
    /// For the tools about which nothing else is known.
    var otherwise: ToolEffect = .unprotected(onUnknown: .askHuman)

    func effect(of tool: ToolDefinition) -> ToolEffect {
        if let declared = effects[tool.name] { return declared }
        if trustsAnnotations {
            if tool.annotations["readOnlyHint"]?.bool == true { return .pure }
            if tool.annotations["idempotentHint"]?.bool == true { return .idempotent }
        }
        return otherwise
    }

    /// Refuses effects for tools that the server does not have, since a misspelt name would protect nothing.
    func check(against tools: [ToolDefinition]) throws(MCPError) {
        let names = tools.map(\.name)
        let unknown = effects.keys.filter { !names.contains($0) }.sorted()
        guard !unknown.isEmpty else { return }
        throw MCPError(
            .invalid,
            "an effect is declared for \(unknown.joined(separator: ", ")), but the MCP server has only "
                + (names.isEmpty ? "no tools" : names.joined(separator: ", ")), mayHaveActed: false)
    }
}

/// Gives tools the names that models accept: 1 to 64 letters, digits, `_` and `-`.
struct ModelNames: Sendable {
    private var taken: Set<String> = []

    /// The name itself if it is acceptable. Otherwise other characters become `_`, and a number may follow.
    mutating func name(for original: String) -> String {
        let letters = original.unicodeScalars.map { scalar in
            scalar.isASCII
                && (scalar.properties.isAlphabetic || ("0"..."9").contains(scalar) || "_-".contains(Character(scalar)))
                ? Character(scalar) : "_"
        }
        let base = String(letters.prefix(64))
        var name = base
        var number = 2
        while !taken.insert(name).inserted {
            name = base.prefix(60) + "_\(number)"
            number += 1
        }
        return name
    }
}

extension JSONValue {
    /// The beginning of the text, for an error.
    var excerpt: String {
        let text = self.text
        return text.count > 200 ? text.prefix(200) + "…" : text
    }
}
