import HoldfastAgents

extension Form {
    /// The form as JSON Schema, for editors.
    var schema: JSONValue {
        switch self {
        case .text, .prose: ["type": ["string", "number", "boolean"]]
        case .integer(let range):
            ["type": "integer", "minimum": .integer(range.lowerBound), "maximum": .integer(range.upperBound)]
        case .number(let range):
            ["type": "number", "minimum": .number(range.lowerBound), "maximum": .number(range.upperBound)]
        case .boolean: ["type": "boolean"]
        case .span: ["type": ["string", "number"], "pattern": #"^([0-9.]+ *[a-zA-Z]* *)+$"#]
        case .choice(let words): ["enum": .array(words.map { .string($0) })]
        case .list(let element): ["anyOf": [element.schema, ["type": "array", "items": element.schema]]]
        case .map(let form): ["type": "object", "additionalProperties": form.schema]
        case .record(let record): record.schema
        case .kinds(let kinds): ["anyOf": .array(kinds.map { $0.schema })]
        case .either(let scalar, let structure): ["anyOf": [scalar.schema, structure.schema]]
        case .named(let name, _): ["$ref": .string("#/definitions/\(name)")]
        case .anything: [:]
        }
    }
}

extension Form.Record {
    fileprivate var schema: JSONValue {
        let properties = fields.map { field -> (String, JSONValue) in
            var members = field.form.schema.object ?? [:]
            members["description"] = .string(field.summary)
            return (field.name, .object(members))
        }
        return [
            "type": "object", "properties": .object(Dictionary(properties) { first, _ in first }),
            "required": .array(fields.filter(\.isRequired).map { .string($0.name) }), "additionalProperties": false,
        ]
    }
}

extension Form.Kind {
    fileprivate var schema: JSONValue {
        var members = record.schema.object ?? [:]
        let required = record.fields.filter(\.isRequired).map(\.name)
        members["required"] = .array((required.contains(mark) ? required : [mark] + required).map { .string($0) })
        return .object(members)
    }
}
