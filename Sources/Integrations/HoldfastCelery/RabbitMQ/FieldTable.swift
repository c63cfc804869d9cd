import HoldfastAgents

/// The headers of a message in AMQP's encoding, with the types that RabbitMQ and Python's amqp know.
enum FieldTable {
    static func encode(_ fields: [String: JSONValue]) -> [UInt8] {
        var entries: [UInt8] = []
        for (name, value) in fields.sorted(by: { $0.key < $1.key }) {
            let name = name.utf8.prefix(255)
            entries.append(UInt8(name.count))
            entries += name
            append(value, to: &entries)
        }
        return bytes(UInt32(entries.count)) + entries
    }

    private static func append(_ value: JSONValue, to entries: inout [UInt8]) {
        switch value {
        case .null: entries.append(UInt8(ascii: "V"))
        case .bool(let value): entries += [UInt8(ascii: "t"), value ? 1 : 0]
        case .integer(let value): entries += [UInt8(ascii: "l")] + bytes(value)
        case .number(let value): entries += [UInt8(ascii: "d")] + bytes(value.bitPattern)
        case .string(let text): entries += [UInt8(ascii: "S")] + bytes(UInt32(text.utf8.count)) + text.utf8
        case .array(let values):
            var elements: [UInt8] = []
            for value in values { append(value, to: &elements) }
            entries += [UInt8(ascii: "A")] + bytes(UInt32(elements.count)) + elements
        case .object(let fields): entries += [UInt8(ascii: "F")] + encode(fields)
        }
    }

    /// In network order.
    private static func bytes(_ number: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian) { Array($0) }
    }
}
