import Foundation
import HoldfastAgents
import HoldfastWorkflows

/// Converts a value in PostgreSQL's text format to the type that its reader wants.
struct ColumnSource: ValueSource {
    private enum Kind {
        case boolean, number, json, bytes, date, localTime, other
    }

    /// By the OIDs of `pg_type`.
    private static let kinds: [UInt32: Kind] = [
        16: .boolean, 17: .bytes, 20: .number, 21: .number, 23: .number, 114: .json, 700: .number, 701: .number,
        1082: .date, 1114: .localTime, 1700: .number, 3802: .json,
    ]
    /// The types of the elements of those types' arrays.
    private static let elementTypes: [UInt32: UInt32] = [
        1000: 16, 1001: 17, 1016: 20, 1005: 21, 1007: 23, 199: 114, 1021: 700, 1022: 701, 1182: 1082, 1115: 1114,
        1231: 1700, 3807: 3802,
    ]

    private let oid: UInt32
    private let text: String?

    init(_ column: SQLRow.Column) { self.init(oid: column.type, text: column.text) }

    private init(oid: UInt32, text: String?) {
        self.oid = oid
        self.text = text
    }

    private var kind: Kind { Self.kinds[oid] ?? .other }

    var json: JSONValue {
        guard let text else { return .null }
        switch kind {
        case .boolean: return .bool(text == "t")
        // JSON has no numbers for NaN and Infinity.
        case .number, .json: return (try? JSONValue(text: text)) ?? .string(text)
        default: return .string(text)
        }
    }

    var isNull: Bool { text == nil || kind == .json && text == "null" }
    var memberNames: [String]? { nil }

    var elements: [any ValueSource]? {
        text.flatMap(ArrayText.elements)?.map {
            ColumnSource(oid: $0.isArray ? oid : Self.elementTypes[oid] ?? 0, text: $0.text)
        }
    }

    func member(_ name: String) -> (any ValueSource)? { nil }

    func leaf<Value: Decodable>(as type: Value.Type) throws -> Value? {
        guard let text else { return try json.leaf(as: type) }
        switch kind {
        case .json: return .some(try JSONValue.restore(text, as: type))
        case .number where type == Decimal.self: return try JSONValue.string(text).leaf(as: type)
        case .number where type == Double.self: return try required(Double(text))
        case .number where type is any FixedWidthInteger.Type:
            let parts = text.split(separator: ".")
            guard parts.dropFirst().joined().allSatisfy({ $0 == "0" }) || text.contains("e") else {
                throw ValueMismatch(found: "a fraction")
            }
            let whole = text.contains("e") ? text[...] : parts.first ?? ""
            return try (JSONValue(keepingDigits: Array(whole.utf8)) ?? json).leaf(as: type)
        case .bytes where type == Data.self: return try required(Self.data(text))
        case .date where type == Date.self: return try JSONValue.string(text + " 00:00:00Z").leaf(as: type)
        case .localTime where type == Date.self: return try JSONValue.string(text + "Z").leaf(as: type)
        default: return try json.leaf(as: type)
        }
    }

    private func required<Value>(_ value: Any?) throws -> Value? {
        guard let value = value as? Value else { throw ValueMismatch(found: "a column in an unknown format") }
        return value
    }

    private static func data(_ text: String) -> Data? {
        let digits = text.dropFirst(2).compactMap(\.hexDigitValue)
        guard text.hasPrefix("\\x"), digits.count == text.utf8.count - 2, digits.count.isMultiple(of: 2) else {
            return nil
        }
        return Data(stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) })
    }
}
