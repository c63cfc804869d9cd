/// A stored value that ``ValueDecoder`` can read: JSON, a row, or one of its columns.
package protocol ValueSource {
    var isNull: Bool { get }
    /// Nil unless this is a list.
    var elements: [any ValueSource]? { get }
    /// Nil unless this has members.
    var memberNames: [String]? { get }

    func member(_ name: String) -> (any ValueSource)?

    /// Converts the value to a type that needs no decoder, such as a number. Nil lets the type decode itself.
    /// - Throws: ``ValueMismatch``, or `DecodingError`.
    func leaf<Value: Decodable>(as type: Value.Type) throws -> Value?
}

/// A stored value is not of the wanted type, or that type cannot hold it.
package struct ValueMismatch: Error {
    let found: String

    package init(found: String) { self.found = found }
}

extension ValueSource {
    /// - Throws: `DecodingError`
    package func restored<Value: Decodable>(as type: Value.Type = Value.self) throws -> Value {
        try ValueDecoder(source: self, codingPath: []).decode(type)
    }
}

private struct ValueDecoder: Decoder, SingleValueDecodingContainer {
    let source: any ValueSource
    let codingPath: [any CodingKey]

    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func decodeNil() -> Bool { source.isNull }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        do {
            if let value = try source.leaf(as: type) { return value }
        } catch let error as ValueMismatch { throw mismatch(type, "found \(error.found)") }
        return try Value(from: self)
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        guard let names = source.memberNames else { throw mismatch([String: Any].self, "found no object") }
        return KeyedDecodingContainer(Members(source: source, names: names, codingPath: codingPath))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        guard let elements = source.elements else { throw mismatch([Any].self, "found no list") }
        return Elements(elements: elements, codingPath: codingPath)
    }

    func singleValueContainer() -> any SingleValueDecodingContainer { self }

    private func mismatch(_ type: Any.Type, _ reason: String) -> DecodingError {
        let context = DecodingError.Context(codingPath: codingPath, debugDescription: reason)
        return source.isNull ? .valueNotFound(type, context) : .typeMismatch(type, context)
    }
}

private struct Members<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let source: any ValueSource
    let names: [String]
    let codingPath: [any CodingKey]

    var allKeys: [Key] { names.compactMap { Key(stringValue: $0) } }

    func contains(_ key: Key) -> Bool { source.member(key.stringValue) != nil }
    func decodeNil(forKey key: Key) throws -> Bool { try member(key).decodeNil() }
    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value { try member(key).decode(type) }
    func decode(_ type: Int128.Type, forKey key: Key) throws -> Int128 { try member(key).source.restored() }
    func decode(_ type: UInt128.Type, forKey key: Key) throws -> UInt128 { try member(key).source.restored() }
    func superDecoder() -> any Decoder { memberOrNull("super".codingKey) }
    func superDecoder(forKey key: Key) -> any Decoder { memberOrNull(key) }

    func nestedContainer<Nested>(keyedBy type: Nested.Type, forKey key: Key) throws -> KeyedDecodingContainer<Nested> {
        try member(key).container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
        try member(key).unkeyedContainer()
    }

    private func member(_ key: any CodingKey) throws -> ValueDecoder {
        guard let member = source.member(key.stringValue) else {
            throw DecodingError.keyNotFound(
                key, .init(codingPath: codingPath, debugDescription: "there is no \(key.stringValue)"))
        }
        return ValueDecoder(source: member, codingPath: codingPath + [key])
    }

    private func memberOrNull(_ key: any CodingKey) -> ValueDecoder {
        (try? member(key)) ?? ValueDecoder(source: JSONValue.null, codingPath: codingPath + [key])
    }
}

private struct Elements: UnkeyedDecodingContainer {
    let elements: [any ValueSource]
    let codingPath: [any CodingKey]
    var currentIndex: Int = 0

    var count: Int? { elements.count }
    var isAtEnd: Bool { currentIndex == elements.count }

    mutating func decodeNil() -> Bool {
        let isNull = !isAtEnd && elements[currentIndex].isNull
        if isNull { currentIndex += 1 }
        return isNull
    }

    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try next { try $0.decode(type) } }
    mutating func superDecoder() throws -> any Decoder { try next { $0 } }

    mutating func nestedContainer<Nested>(keyedBy type: Nested.Type) throws -> KeyedDecodingContainer<Nested> {
        try next { try $0.container(keyedBy: type) }
    }

    mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
        try next { try $0.unkeyedContainer() }
    }

    /// An element that fails stays the next one, so that its reader can try another type.
    private mutating func next<Value>(_ read: (ValueDecoder) throws -> Value) throws -> Value {
        if isAtEnd {
            throw DecodingError.valueNotFound(
                Value.self, .init(codingPath: codingPath, debugDescription: "the list has ended"))
        }
        let path = codingPath + [currentIndex.codingKey]
        let value = try read(ValueDecoder(source: elements[currentIndex], codingPath: path))
        currentIndex += 1
        return value
    }
}
