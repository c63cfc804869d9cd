extension JSONSchema {
    /// Asks a model in words for a last answer that fits.
    package var order: String {
        "Your last answer must be JSON that fits this schema, and nothing else, not even Markdown: \(text())"
    }

    /// The schema for a model, which writes the fields in the order in which it reads them.
    /// - Parameter layout: That of the parts which are ``verbatim(_:)``. Without one, they follow their `required`.
    package func text(_ layout: JSONLayout? = nil) -> String {
        let json = json
        return JSONLayout(orders: orders + (layout?.orders ?? []) + Self.requiredNames(in: json)).text(of: json)
    }

    /// The same schema with the properties of each object in the writer's order.
    package func ordered(by writer: JSONWriter) -> JSONSchema {
        var schema = self
        switch shape {
        case .array(let element, let count): schema.shape = .array(of: element.ordered(by: writer), count: count)
        case .object(var properties):
            for index in properties.indices { properties[index].schema = properties[index].schema.ordered(by: writer) }
            let named = Dictionary(grouping: properties, by: \.name)
            schema.shape = .object(writer.ordered(named.keys).flatMap { named[$0] ?? [] })
        default: break
        }
        return schema
    }

    private var orders: [[String]] {
        switch shape {
        case .object(let properties): [properties.map(\.name)] + properties.flatMap(\.schema.orders)
        case .array(let element, _): element.orders
        default: []
        }
    }

    private static func requiredNames(in json: JSONValue) -> [[String]] {
        guard let members = json.object else { return (json.array ?? []).flatMap(requiredNames) }
        return [json.texts("required")] + members.sorted { $0.key < $1.key }.flatMap { requiredNames(in: $0.value) }
    }
}
