/// Describes which JSON values are valid, with the part of JSON Schema that models understand and tools need.
public struct JSONSchema: Sendable, Hashable {
    public indirect enum Shape: Sendable, Hashable {
        /// An object with these properties and no others.
        case object([Property])
        case array(of: JSONSchema, count: ClosedRange<Int>)
        /// A string whose length is counted in characters.
        case string(length: ClosedRange<Int>)
        case choice([String])
        case integer(ClosedRange<Int64>)
        case number(ClosedRange<Double>)
        case boolean
    }

    public struct Property: Sendable, Hashable {
        public var name: String
        public var schema: JSONSchema
        public var isRequired: Bool

        public static func required(_ name: String, _ schema: JSONSchema) -> Property {
            Property(name: name, schema: schema, isRequired: true)
        }

        /// The property may be absent or null. Then it gets the default of the schema, if there is one.
        public static func optional(_ name: String, _ schema: JSONSchema) -> Property {
            Property(name: name, schema: schema, isRequired: false)
        }
    }

    public var shape: Shape
    public var description: String?
    public var defaultValue: JSONValue?
    /// See ``verbatim(_:)``.
    private(set) var original: JSONValue?
    /// Why the schema could not be derived from a type.
    var flaw: String?
    /// Whether every digit counts in this number, or in those of this dictionary.
    var isDecimal: Bool = false

    public init(_ shape: Shape, description: String? = nil, default defaultValue: JSONValue? = nil) {
        self.shape = shape
        self.description = description
        self.defaultValue = defaultValue
    }
}

extension JSONSchema {
    /// A schema that another program wrote in any part of JSON Schema. The model sees it as it is. Here only the `type`
    /// at its top is checked; the program that wrote it must check the rest.
    public static func verbatim(_ json: JSONValue) -> JSONSchema {
        var schema = JSONSchema(.object([]))
        schema.original = json
        return schema
    }

    public static let anyLength = 0...Int.max
    public static let anyInteger = Int64.min...Int64.max
    public static let anyNumber = -Double.greatestFiniteMagnitude...Double.greatestFiniteMagnitude

    public static func object(_ properties: [Property] = [], description: String? = nil) -> JSONSchema {
        JSONSchema(.object(properties), description: description)
    }

    public static func array(
        of element: JSONSchema, count: ClosedRange<Int> = anyLength, description: String? = nil,
        default defaultValue: JSONValue? = nil
    ) -> JSONSchema {
        JSONSchema(.array(of: element, count: count), description: description, default: defaultValue)
    }

    public static func string(
        length: ClosedRange<Int> = anyLength, description: String? = nil, default defaultValue: JSONValue? = nil
    ) -> JSONSchema {
        JSONSchema(.string(length: length), description: description, default: defaultValue)
    }

    /// A string that is one of these.
    public static func choice(
        _ choices: [String], description: String? = nil, default defaultValue: JSONValue? = nil
    ) -> JSONSchema {
        JSONSchema(.choice(choices), description: description, default: defaultValue)
    }

    public static func integer(
        _ bounds: ClosedRange<Int64> = anyInteger, description: String? = nil, default defaultValue: JSONValue? = nil
    ) -> JSONSchema {
        JSONSchema(.integer(bounds), description: description, default: defaultValue)
    }

    public static func number(
        _ bounds: ClosedRange<Double> = anyNumber, description: String? = nil, default defaultValue: JSONValue? = nil
    ) -> JSONSchema {
        JSONSchema(.number(bounds), description: description, default: defaultValue)
    }

    public static func boolean(description: String? = nil, default defaultValue: JSONValue? = nil) -> JSONSchema {
        JSONSchema(.boolean, description: description, default: defaultValue)
    }
}

extension JSONSchema {
    /// The schema as JSON Schema, for a model. Omits bounds that allow every value.
    public var json: JSONValue {
        if let original { return original }
        var members = shapeMembers
        if let description { members["description"] = .string(description) }
        if let defaultValue { members["default"] = defaultValue }
        return .object(members)
    }

    private var shapeMembers: [String: JSONValue] {
        switch shape {
        case .object(let properties):
            [
                "type": "object",
                "properties": .object(Dictionary(properties.map { ($0.name, $0.schema.json) }) { first, _ in first }),
                "required": .array(properties.filter(\.isRequired).map { .string($0.name) }),
                "additionalProperties": false,
            ]
        case .array(let element, let count):
            Self.bounded(
                ["type": "array", "items": element.json], ("minItems", "maxItems"), count, Self.anyLength,
                { .integer(Int64($0)) })
        case .string(let length):
            Self.bounded(
                ["type": "string"], ("minLength", "maxLength"), length, Self.anyLength, { .integer(Int64($0)) })
        case .choice(let choices): ["type": "string", "enum": .array(choices.map { .string($0) })]
        case .integer(let bounds):
            Self.bounded(
                ["type": "integer"], ("minimum", "maximum"), bounds, Self.anyInteger, { .integer($0) })
        case .number(let bounds):
            Self.bounded(["type": "number"], ("minimum", "maximum"), bounds, Self.anyNumber, { .number($0) })
        case .boolean: ["type": "boolean"]
        }
    }

    private static func bounded<Bound: Comparable>(
        _ members: [String: JSONValue], _ names: (String, String), _ bounds: ClosedRange<Bound>,
        _ everything: ClosedRange<Bound>, _ json: (Bound) -> JSONValue
    ) -> [String: JSONValue] {
        var members = members
        if bounds.lowerBound > everything.lowerBound { members[names.0] = json(bounds.lowerBound) }
        if bounds.upperBound < everything.upperBound { members[names.1] = json(bounds.upperBound) }
        return members
    }
}
