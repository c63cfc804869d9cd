import FoundationEssentials

/// A decoder that gives a type made-up values, and notes which ones the type asks for.
final class SchemaProbe: Decoder {
    /// A type whose JSON cannot be learnt in this way.
    struct Opaque: Error, CustomStringConvertible {
        let description: String
    }

    let codingPath: [any CodingKey]
    let userInfo: [CodingUserInfoKey: Any] = [:]
    /// The types that are being decoded around this value.
    private let enclosing: [ObjectIdentifier]
    fileprivate var schema: JSONSchema = .object()
    /// Whether the type has asked which keys there are, as one does whose form depends on the data.
    fileprivate var hasListedKeys: Bool = false

    init(path: [any CodingKey] = [], enclosing: [ObjectIdentifier] = []) {
        (codingPath, self.enclosing) = (path, enclosing)
    }

    /// - Parameter key: The property that has this type, if it is one.
    func examine<Value: Decodable>(
        _ type: Value.Type, at key: (any CodingKey)? = nil
    ) throws -> (value: Value, schema: JSONSchema) {
        let path: [any CodingKey] = codingPath + (key.map { [$0] } ?? [])
        func opaque(_ advice: String) -> Opaque {
            let place: String = (["arguments"] + path.map(\.stringValue)).joined(separator: ".")
            return Opaque(description: "\(place) has the type \(type), which has no schema: \(advice)")
        }
        if enclosing.contains(ObjectIdentifier(type)) { throw opaque("it contains itself; flatten it") }
        let inner: SchemaProbe = SchemaProbe(path: path, enclosing: enclosing + [ObjectIdentifier(type)])
        if let (sample, schema) = try Self.known(type, inner), let value = sample as? Value { return (value, schema) }
        let value: Value
        do { value = try Value(from: inner) } catch let error as Opaque where !inner.hasListedKeys {
            throw error
        } catch {
            throw opaque(type is any RawRepresentable.Type ? "make it CaseIterable" : "give it plain properties")
        }
        if inner.hasListedKeys { throw opaque("give it plain properties") }
        return (value, inner.schema)
    }

    /// A value and the schema of a type that needs no probing.
    private static func known(_ type: Any.Type, _ inner: SchemaProbe) throws -> (Any, JSONSchema)? {
        switch type {
        case is String.Type: return ("", .string())
        case is Bool.Type: return (false, .boolean())
        case is Double.Type: return (0.0, .number())
        case is Float.Type: return (Float(0), .number())
        case is Decimal.Type: return (Decimal(0), .decimal)
        case is Date.Type: return (Date.distantPast, .string(description: "a time in ISO 8601, with its zone"))
        case is Data.Type: return (Data(), .string(description: "base64"))
        case is URL.Type: return (URL(filePath: "/"), .string(description: "a URL"))
        case is UUID.Type:
            return UUID(uuidString: "00000000-0000-0000-0000-000000000000").map { ($0, .string(description: "a UUID")) }
        case is JSONValue.Type: return (JSONValue.null, .verbatim(inner.codingPath.isEmpty ? ["type": "object"] : [:]))
        case let integer as any FixedWidthInteger.Type: return sample(of: integer)
        case let dictionary as any TextKeyed.Type: return try dictionary.sample(inner)
        case let enumeration as any (CaseIterable & RawRepresentable).Type: return sample(among: enumeration)
        default: return nil
        }
    }

    private static func sample<Integer: FixedWidthInteger>(of type: Integer.Type) -> (Any, JSONSchema) {
        (Integer.zero, .integer(Int64(clamping: Integer.min)...Int64(clamping: Integer.max)))
    }

    private static func sample<Choice: CaseIterable & RawRepresentable>(among type: Choice.Type) -> (Any, JSONSchema)? {
        guard let first = Choice.allCases.first else { return nil }
        if let texts = Choice.allCases.map(\.rawValue) as? [String] { return (first, .choice(texts)) }
        guard let numbers = Choice.allCases.map(\.rawValue) as? [Int] else { return nil }
        return (first, .verbatim(["type": "integer", "enum": .array(numbers.map { .integer(Int64($0)) })]))
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
        KeyedDecodingContainer(Properties(probe: self))
    }

    func unkeyedContainer() -> any UnkeyedDecodingContainer { Elements(probe: self) }

    func singleValueContainer() -> any SingleValueDecodingContainer { SingleValue(probe: self) }

    fileprivate var nesting: Opaque {
        Opaque(description: "a type in the arguments decodes a nested container: give it plain properties")
    }
}

private protocol TextKeyed {
    static func sample(_ probe: SchemaProbe) throws -> (Any, JSONSchema)
}

extension Dictionary: TextKeyed where Key == String, Value: Decodable {
    fileprivate static func sample(_ probe: SchemaProbe) throws -> (Any, JSONSchema) {
        let values = try probe.examine(Value.self).schema
        var schema = JSONSchema.verbatim(["type": "object", "additionalProperties": values.json])
        schema.isDecimal = values.hasDecimals
        return (Self(), schema)
    }
}

private final class Properties<Key: CodingKey>: KeyedDecodingContainerProtocol {
    private let probe: SchemaProbe
    /// `decodeIfPresent` asks for these before it decodes them.
    private var optional: Set<String> = []

    init(probe: SchemaProbe) { self.probe = probe }

    var codingPath: [any CodingKey] { probe.codingPath }

    var allKeys: [Key] {
        probe.hasListedKeys = true
        return []
    }

    func contains(_ key: Key) -> Bool {
        optional.insert(key.stringValue)
        return true
    }

    func decodeNil(forKey key: Key) -> Bool { false }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
        let (value, schema): (Value, JSONSchema) = try probe.examine(type, at: key)
        let name: String = key.stringValue
        if case .object(let known) = probe.schema.shape {
            probe.schema.shape = .object(
                known + [optional.contains(name) ? .optional(name, schema) : .required(name, schema)])
        }
        return value
    }

    func nestedContainer<Nested: CodingKey>(
        keyedBy type: Nested.Type, forKey key: Key
    ) throws -> KeyedDecodingContainer<Nested> { throw probe.nesting }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer { throw probe.nesting }

    func superDecoder() throws -> any Decoder { throw probe.nesting }

    func superDecoder(forKey key: Key) throws -> any Decoder { throw probe.nesting }
}

/// A list with one element.
private struct Elements: UnkeyedDecodingContainer {
    let probe: SchemaProbe
    let count: Int? = 1
    private(set) var currentIndex: Int = 0

    init(probe: SchemaProbe) { self.probe = probe }

    var codingPath: [any CodingKey] { probe.codingPath }
    var isAtEnd: Bool { currentIndex > 0 }

    func decodeNil() -> Bool { false }

    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        // A range, for example, is a list of two values with different meanings.
        if isAtEnd { throw DecodingError.dataCorruptedError(in: self, debugDescription: "a tuple") }
        let (value, schema): (Value, JSONSchema) = try probe.examine(type)
        (probe.schema, currentIndex) = (.array(of: schema), 1)
        return value
    }

    func nestedContainer<Nested: CodingKey>(keyedBy type: Nested.Type) throws -> KeyedDecodingContainer<Nested> {
        throw probe.nesting
    }

    func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer { throw probe.nesting }

    func superDecoder() throws -> any Decoder { throw probe.nesting }
}

private struct SingleValue: SingleValueDecodingContainer {
    let probe: SchemaProbe

    var codingPath: [any CodingKey] { probe.codingPath }

    func decodeNil() -> Bool { false }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        let (value, schema): (Value, JSONSchema) = try probe.examine(type)
        probe.schema = schema
        return value
    }
}
