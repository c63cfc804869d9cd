/// An argument of a ``PlainCall``. It decodes only its own type. For all others it throws an error, and then
/// Foundation's decoder converts the value or explains the error.
enum PlainArgument: Hashable {
    case text(String)
    case number(Int)
    case flag(Bool)
    case null

    private struct NotPlain: Error {}

    private func value<Value>() throws -> Value {
        let value: (any Sendable)? =
            switch self {
            case .text(let text): text
            case .number(let number): number
            case .flag(let flag): flag
            case .null: nil
            }
        guard let value = value as? Value else { throw NotPlain() }
        return value
    }
}

extension PlainArgument: Decoder, SingleValueDecodingContainer {
    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> { throw NotPlain() }
    func unkeyedContainer() throws -> any UnkeyedDecodingContainer { throw NotPlain() }
    func singleValueContainer() -> any SingleValueDecodingContainer { self }

    func decodeNil() -> Bool { self == .null }
    func decode(_ type: Bool.Type) throws -> Bool { try value() }
    func decode(_ type: String.Type) throws -> String { try value() }
    func decode(_ type: Double.Type) throws -> Double { try value() }
    func decode(_ type: Float.Type) throws -> Float { try value() }
    func decode(_ type: Int.Type) throws -> Int { try value() }
    func decode(_ type: Int8.Type) throws -> Int8 { try value() }
    func decode(_ type: Int16.Type) throws -> Int16 { try value() }
    func decode(_ type: Int32.Type) throws -> Int32 { try value() }
    func decode(_ type: Int64.Type) throws -> Int64 { try Int64(value() as Int) }
    func decode(_ type: UInt.Type) throws -> UInt { try value() }
    func decode(_ type: UInt8.Type) throws -> UInt8 { try value() }
    func decode(_ type: UInt16.Type) throws -> UInt16 { try value() }
    func decode(_ type: UInt32.Type) throws -> UInt32 { try value() }
    func decode(_ type: UInt64.Type) throws -> UInt64 { try value() }
    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try value() }
}
