extension JSONSchema {
    /// The schema of the JSON that a type decodes. It is found by letting the type decode made-up values.
    ///
    /// It knows structs, optionals, arrays, sets, dictionaries with text keys, text, numbers, `Bool`, `UUID`, `URL`,
    /// `Date`, `Data`, ``JSONValue``, and enumerations of text that are `CaseIterable`. A property is required unless
    /// it is optional. For any other type the schema has a mistake that names the property, and a tool set refuses it.
    public init(of type: (some Decodable).Type) {
        do { self = try SchemaProbe().examine(type).schema } catch {
            self = .object()
            flaw = "\(error), or write the tool's `parameters` yourself"
        }
    }

    /// The same schema of an object, with descriptions that help a model to fill in its properties.
    /// - Parameter descriptions: By the names of the properties. An unknown name is a mistake of the schema.
    public func describing(_ descriptions: [String: String]) -> JSONSchema {
        var schema: JSONSchema = self
        var properties: [Property] = if case .object(let properties) = shape { properties } else { [] }
        for (name, text) in descriptions.sorted(by: { $0.key < $1.key }) {
            guard let index = properties.firstIndex(where: { $0.name == name }) else {
                schema.flaw = flaw ?? "there is no property \(name) to describe"
                return schema
            }
            properties[index].schema = properties[index].schema.described(as: text)
        }
        if case .object = shape { schema.shape = .object(properties) }
        return schema
    }

    private func described(as text: String) -> JSONSchema {
        if let members = original?.object {
            return .verbatim(.object(members.merging(["description": .string(text)]) { $1 }))
        }
        var schema: JSONSchema = self
        schema.description = text
        return schema
    }
}
