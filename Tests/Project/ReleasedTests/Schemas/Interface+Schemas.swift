import HoldfastAgents

/// Interfaces that are described in JSON Schema. Each object is a place, and its members are lines. So a new object may
/// have required members, but a released one may not get any.
extension Interface {
    /// The fields of agent files.
    init(agentFiles schema: JSONValue) {
        add(schema, named: "agent", at: "file", .input)
        for (name, definition) in schema["definitions"]?.object ?? [:] {
            add(definition, named: name, at: "definitions", .input)
        }
    }

    /// The routes of the gateway, with their scopes, parameters, bodies and answers.
    init(openAPI document: JSONValue) {
        for (path, operations) in document["paths"]?.object ?? [:] {
            for (method, operation) in operations.object ?? [:] {
                add(operation: operation, at: "\(method.uppercased()) \(path)")
            }
        }
        for (name, schema) in document["components"]?["schemas"]?.object ?? [:] {
            add(schema, named: name, at: "components", .output)
        }
    }

    private enum Direction {
        /// Users write the value, so a required member is a demand.
        case input
        /// Users read the value, so a required member is a promise.
        case output
    }

    private mutating func add(operation: JSONValue, at route: String) {
        let scope = operation["description"]?.string?.firstMatch(of: /scope `(\w+)`/)?.output.1
        add("scope: \(scope ?? "none")", at: route)
        for parameter in operation["parameters"]?.array ?? [] {
            let name = "\(parameter["in"]?.string ?? "") \(parameter["name"]?.string ?? "")"
            add((parameter["required"] == true ? Self.demand : "") + name, at: route)
            add(parameter["schema"] ?? [:], named: name, at: route, .input)
        }
        if let body = operation["requestBody"] {
            add((body["required"] == true ? Self.demand : "") + "body", at: route)
            add(content: body, named: "body", at: route, .input)
        }
        for (status, answer) in operation["responses"]?.object ?? [:] {
            add("answer \(status)", at: route)
            add(content: answer, named: "answer \(status)", at: route, .output)
        }
    }

    private mutating func add(content: JSONValue, named name: String, at route: String, _ direction: Direction) {
        for (type, media) in content["content"]?.object ?? [:] {
            add("\(name): as \(type)", at: route)
            add(media["schema"] ?? [:], named: name, at: route, direction)
        }
    }

    private mutating func add(_ schema: JSONValue, named name: String, at place: String, _ direction: Direction) {
        add(Self.promises(of: schema).map { "\(name): \($0)" }, at: place)
        for choice in schema["anyOf"]?.array ?? [] {
            // The first required member tells the kinds of an object apart, as `command` and `http` do for tools.
            let kind = choice["required"]?[0]?.string.map { " with \($0)" } ?? ""
            add(choice, named: name + kind, at: place, direction)
        }
        if let items = schema["items"] { add(items, named: "\(name)[]", at: place, direction) }
        if let values = schema["additionalProperties"], values.object != nil {
            add(values, named: "\(name).*", at: place, direction)
        }
        let object = "\(place) > \(name)"
        for (member, memberSchema) in schema["properties"]?.object ?? [:] {
            let isRequired = schema["required"]?.array?.contains(.string(member)) == true
            add((isRequired && direction == .input ? Self.demand : "") + member, at: object)
            if isRequired, direction == .output { add("\(member): is always there", at: object) }
            add(memberSchema, named: member, at: object, direction)
        }
    }

    private static func promises(of schema: JSONValue) -> [String] {
        let types = schema["type"].map { $0.array ?? [$0] } ?? []
        var lines = types.compactMap(\.string).map { "may be \($0)" }
        lines += (schema["enum"]?.array ?? []).map { "may be \($0.text)" }
        if let reference = schema["$ref"]?.string { lines.append("see \(reference)") }
        if let value = schema["default"] { lines.append("\(value.text) if not given") }
        return lines + (Bound.lower + Bound.upper).compactMap { word in schema[word].map { "\(word) \($0.text)" } }
    }
}
