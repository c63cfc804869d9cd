import HoldfastAgents

extension JSONValue {
    static let anyText: JSONValue = ["type": "string"]
    static let anyInteger: JSONValue = ["type": "integer"]
    static let anyFlag: JSONValue = ["type": "boolean"]
    static let anyObject: JSONValue = ["type": "object"]

    /// The schema of an object.
    /// - Parameter title: The name of the type in generated clients.
    static func record(_ title: String, _ required: [String: JSONValue], optional: [String: JSONValue] = [:])
        -> JSONValue
    {
        [
            "title": .string(title), "type": "object", "required": .texts(required.keys.sorted()),
            "properties": .object(required.merging(optional) { $1 }),
        ]
    }

    static func list(of element: JSONValue) -> JSONValue { ["type": "array", "items": element] }

    static func choice(_ words: [String]) -> JSONValue { ["type": "string", "enum": .texts(words)] }

    /// The schema of an object that has one list.
    static func list(_ title: String, _ name: String, of element: JSONValue, others: [String: JSONValue] = [:])
        -> JSONValue
    {
        record(title, [name: list(of: element)], optional: others)
    }

    /// This schema with a description.
    func described(_ text: String) -> JSONValue {
        .object((object ?? [:]).merging(["description": .string(text)]) { $1 })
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
