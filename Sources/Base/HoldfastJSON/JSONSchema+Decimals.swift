import FoundationEssentials

extension JSONSchema {
    static var decimal: JSONSchema {
        var schema = number()
        schema.isDecimal = true
        return schema
    }

    /// Whether the type from which the schema was derived has a `Decimal`.
    package var hasDecimals: Bool {
        switch shape {
        case .object(let properties): isDecimal || properties.contains(where: \.schema.hasDecimals)
        case .array(let element, _): element.hasDecimals
        default: isDecimal
        }
    }
}

extension JSONValue {
    /// Whether a `Decimal` gets all digits of this number after it was parsed.
    package static func keepsDigits(of number: String) -> Bool {
        guard let written = Decimal(allDigitsOf: number) else { return false }
        return (try? JSONValue(text: number).restored(as: Decimal.self)) == written
    }
}
