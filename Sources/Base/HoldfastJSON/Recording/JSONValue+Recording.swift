import FoundationEssentials

extension JSONValue: ValueSource {
    /// The JSON from which `restored` gives an equal value; see ``ValueEncoder``.
    package init(recording value: some Encodable) throws {
        let encoder = ValueEncoder()
        try encoder.write(value)
        self = encoder.json
    }

    /// Decodes a JSON text that another program may have written.
    package static func restore<Value: Decodable>(_ text: String, as type: Value.Type) throws -> Value {
        // Only Foundation's parser keeps all digits of a number without quotes.
        do { return try JSONDecoder().decode(type, from: Data(text.utf8)) } catch {
            return try (JSONValue(keepingDigits: Array(text.utf8)) ?? JSONValue(text: text)).restored()
        }
    }

    package var isNull: Bool { self == .null }
    package var elements: [any ValueSource]? { array }
    package var memberNames: [String]? { object.map { Array($0.keys) } }

    package func member(_ name: String) -> (any ValueSource)? { object?[name] }

    package func leaf<Value: Decodable>(as type: Value.Type) throws -> Value? {
        let value: Any?
        switch type {
        case is String.Type: value = string
        case is Bool.Type: value = bool
        case is JSONValue.Type: value = self
        case let integer as any FixedWidthInteger.Type: value = whole(as: integer)
        case is Double.Type: value = digits.flatMap { Double($0) }
        case is Float.Type: value = digits.flatMap { Float($0) }.flatMap { $0.isFinite ? $0 : nil }
        case is Decimal.Type: value = (digits ?? string).flatMap(Decimal.init(allDigitsOf:))
        case is Data.Type: value = string.flatMap { Data(base64Encoded: $0) }
        case is URL.Type: value = string.flatMap { URL(string: $0) }
        case is Date.Type where string != nil: value = string.flatMap(Date.init(timestamp:))
        default: return nil
        }
        guard let value = value as? Value else { throw ValueMismatch(found: "\(kind) that is no exact \(type)") }
        return value
    }

    private var digits: String? {
        switch self {
        case .integer, .number: text
        default: nil
        }
    }

    private func whole<Integer: FixedWidthInteger>(as type: Integer.Type) -> Any? {
        switch self {
        case .integer(let number): Integer(exactly: number)
        case .number(let number): Integer(exactly: number)
        case .string(let text) where Int64(text) == nil: Integer(text)
        default: nil
        }
    }
}

extension Decimal {
    /// Nil unless the whole text is a number, and a `Decimal` has room for its digits.
    init?(allDigitsOf text: String) {
        func significant(_ number: String) -> String {
            var digits = number.prefix { $0 != "e" && $0 != "E" }.filter(\.isNumber).drop { $0 == "0" }
            while digits.last == "0" { digits.removeLast() }
            return String(digits)
        }
        guard Double(text)?.isFinite == true, let number = Decimal(string: text),
            significant(number.description) == significant(text)
        else { return nil }
        self = number
    }
}
