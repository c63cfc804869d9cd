import FoundationEssentials

/// Writes what `JSONEncoder` writes, with two differences. A number that JSON's readers would round becomes a text, and
/// sets and dictionaries are sorted, so that equal values have equal JSON in every process.
final class ValueEncoder: Encoder {
    let codingPath: [any CodingKey]
    let userInfo: [CodingUserInfoKey: Any] = [:]
    private var single: JSONValue?
    private var elements: [ValueEncoder]?
    private var members: [String: ValueEncoder] = [:]
    private var names: [String] = []

    init(path: [any CodingKey] = []) { codingPath = path }

    var json: JSONValue {
        if let single { return single }
        if let elements { return .array(elements.map(\.json)) }
        return .object(members.mapValues(\.json))
    }

    func write<Value: Encodable>(_ value: Value) throws {
        if let leaf = try leaf(value) { return single = leaf }
        try value.encode(to: self)
        if let orders = MemberOrders.current, !(Value.self is any Unordered.Type) { orders.note(names) }
        guard let elements, let width = (Value.self as? any Unordered.Type)?.entryWidth else { return }
        let entries = stride(from: 0, to: elements.count, by: width).map {
            (order: elements[$0].json.text, parts: elements[$0..<$0 + width])
        }
        self.elements = entries.sorted { $0.order < $1.order }.flatMap(\.parts)
    }

    private func leaf(_ value: some Encodable) throws -> JSONValue? {
        switch value {
        case let text as String: .string(text)
        case let flag as Bool: .bool(flag)
        case let json as JSONValue: json
        case let number as any FixedWidthInteger: Int64(exactly: number).map(JSONValue.integer) ?? .string("\(number)")
        case let number as Double: try finite(number)
        case let number as Float: try finite(number)
        case let number as Decimal:
            try Decimal(string: finite(number).text) == number ? finite(number) : .string("\(number)")
        case let data as Data: .string(data.base64EncodedString())
        case let url as URL: .string(url.absoluteString)
        default: .none
        }
    }

    private func finite(_ number: some CustomStringConvertible) throws -> JSONValue {
        do { return try JSONValue(text: number.description) } catch {
            throw EncodingError.invalidValue(
                number, .init(codingPath: codingPath, debugDescription: "JSON has no number \(number)"))
        }
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
        KeyedEncodingContainer(Members(encoder: self))
    }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        elements = elements ?? []
        return Elements(encoder: self)
    }

    func singleValueContainer() -> any SingleValueEncodingContainer { Single(encoder: self) }

    private func addMember(_ key: any CodingKey) -> ValueEncoder {
        let member = ValueEncoder(path: codingPath + [key])
        members[key.stringValue] = member
        names.append(key.stringValue)
        return member
    }

    private struct Members<Key: CodingKey>: KeyedEncodingContainerProtocol {
        let encoder: ValueEncoder

        var codingPath: [any CodingKey] { encoder.codingPath }

        func encodeNil(forKey key: Key) { encoder.addMember(key).single = .null }
        func encode(_ value: some Encodable, forKey key: Key) throws { try encoder.addMember(key).write(value) }
        func encode(_ value: Int128, forKey key: Key) throws { try encoder.addMember(key).write(value) }
        func encode(_ value: UInt128, forKey key: Key) throws { try encoder.addMember(key).write(value) }
        func superEncoder() -> any Encoder { encoder.addMember("super".codingKey) }
        func superEncoder(forKey key: Key) -> any Encoder { encoder.members[key.stringValue] ?? encoder.addMember(key) }

        func nestedContainer<Nested>(keyedBy type: Nested.Type, forKey key: Key) -> KeyedEncodingContainer<Nested> {
            superEncoder(forKey: key).container(keyedBy: type)
        }

        func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
            superEncoder(forKey: key).unkeyedContainer()
        }
    }

    private struct Elements: UnkeyedEncodingContainer {
        let encoder: ValueEncoder

        var codingPath: [any CodingKey] { encoder.codingPath }
        var count: Int { encoder.elements?.count ?? 0 }

        func encodeNil() { add().single = .null }
        func encode(_ value: some Encodable) throws { try add().write(value) }
        func superEncoder() -> any Encoder { add() }
        func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { add().unkeyedContainer() }

        func nestedContainer<Nested>(keyedBy type: Nested.Type) -> KeyedEncodingContainer<Nested> {
            add().container(keyedBy: type)
        }

        private func add() -> ValueEncoder {
            let element = ValueEncoder(path: codingPath)
            encoder.elements?.append(element)
            return element
        }
    }

    private struct Single: SingleValueEncodingContainer {
        let encoder: ValueEncoder

        var codingPath: [any CodingKey] { encoder.codingPath }

        func encodeNil() { encoder.single = .null }
        func encode(_ value: some Encodable) throws { try encoder.write(value) }
    }
}

/// A collection that encodes itself as a list in an arbitrary order.
private protocol Unordered {
    /// The number of the list's elements that make one entry.
    static var entryWidth: Int { get }
}

extension Set: Unordered {
    fileprivate static var entryWidth: Int { 1 }
}

extension Dictionary: Unordered {
    fileprivate static var entryWidth: Int { 2 }
}
