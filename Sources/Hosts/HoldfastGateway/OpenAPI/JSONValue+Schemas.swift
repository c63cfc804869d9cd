import HoldfastAgents

extension JSONValue {
    /// The schema of an object that has one list.
    /// - Parameters:
    ///   - title: The name of the type in generated clients.
    ///   - others: The schemas of further members, which may be missing.
    static func list(
        _ title: String, _ name: String, of element: JSONValue, others: [String: JSONValue] = [:]
    ) -> JSONValue {
        var properties: [String: JSONValue] = others
        properties[name] = ["type": "array", "items": element]
        return [
            "title": .string(title), "type": "object", "required": [.string(name)], "properties": .object(properties),
        ]
    }

    /// Adds a reference to each schema that has a title, so that generated clients have one type for it. The schema
    /// stays beside it, as OpenAPI 3.1 allows, for readers of released documents that follow no references.
    /// - Parameter schemas: Gets these schemas, by their titles.
    func referring(to schemas: inout [String: JSONValue]) -> JSONValue {
        if let elements = array { return .array(elements.map { $0.referring(to: &schemas) }) }
        guard let members = object else { return self }
        var inner: [String: JSONValue] = members.mapValues { $0.referring(to: &schemas) }
        if let title = members["title"]?.string {
            schemas[title] = .object(inner)
            inner["$ref"] = .string("#/components/schemas/\(title)")
        }
        return .object(inner)
    }
}
