/// Reads JSON (RFC 8259) in one pass. Like Foundation's decoder, it accepts a comma behind the last element, which
/// models often write, and of members with the same name the first one counts.
///
/// That decoder tries every type for every value, and describes each failure with the whole path to the value: 40 KB of
/// numbers within 500 lists took it a minute. So nothing is left to it.
struct JSONReader {
    private static let deepest = 512

    private let bytes: UnsafeBufferPointer<UInt8>
    private var place = 0
    /// A whole number that the value does not hold exactly.
    private var rounded: String?

    private let keepsDigits: Bool

    private init(_ bytes: UnsafeBufferPointer<UInt8>, keepsDigits: Bool) {
        self.bytes = bytes
        self.keepsDigits = keepsDigits
    }

    /// - Parameters:
    ///   - bytes: UTF-8 without a byte-order mark.
    ///   - keepsDigits: Whether whole numbers beyond `Int64` become strings instead of being rounded.
    /// - Returns: the value, and the last whole number that was rounded. Nil if this is not JSON, or holds what a value
    ///   cannot: a number beyond `Double`, or half of a surrogate pair.
    static func read(_ bytes: [UInt8], keepsDigits: Bool = false) -> (value: JSONValue, rounded: String?)? {
        bytes.withUnsafeBufferPointer { buffer in
            var reader = JSONReader(buffer, keepsDigits: keepsDigits)
            guard let value = reader.value(level: 1), reader.next() == nil else { return nil }
            return (value, reader.rounded)
        }
    }

    /// The next byte that is not white space.
    private mutating func next() -> UInt8? {
        while place < bytes.count {
            let byte = bytes[place]
            if byte != 0x20, byte != 0x0A, byte != 0x0D, byte != 0x09 { return byte }
            place += 1
        }
        return nil
    }

    private mutating func take(_ sign: Unicode.Scalar) -> Bool {
        guard next() == UInt8(ascii: sign) else { return false }
        place += 1
        return true
    }

    private mutating func value(level: Int) -> JSONValue? {
        switch next() {
        case UInt8(ascii: "{"): level > Self.deepest ? nil : object(level)
        case UInt8(ascii: "["): level > Self.deepest ? nil : array(level)
        case UInt8(ascii: "\""): string().map { .string($0) }
        case UInt8(ascii: "t"): word("true", .bool(true))
        case UInt8(ascii: "f"): word("false", .bool(false))
        case UInt8(ascii: "n"): word("null", .null)
        case nil: nil
        default: number()
        }
    }

    private mutating func array(_ level: Int) -> JSONValue? {
        place += 1
        var elements: [JSONValue] = []
        while !take("]") {
            guard elements.isEmpty || take(",") else { return nil }
            if !elements.isEmpty, take("]") { break }
            guard let element = value(level: level + 1) else { return nil }
            elements.append(element)
        }
        return .array(elements)
    }

    private mutating func object(_ level: Int) -> JSONValue? {
        place += 1
        var members: [String: JSONValue] = [:]
        while !take("}") {
            guard members.isEmpty || take(",") else { return nil }
            if !members.isEmpty, take("}") { break }
            guard next() == UInt8(ascii: "\""), let name = string(), take(":"), let value = value(level: level + 1)
            else { return nil }
            if members[name] == nil { members[name] = value }
        }
        return .object(members)
    }

    private mutating func word(_ word: StaticString, _ value: JSONValue) -> JSONValue? {
        let end = place + word.utf8CodeUnitCount
        guard end <= bytes.count, bytes[place..<end].elementsEqual(UnsafeBufferPointer(word)) else { return nil }
        place = end
        return value
    }

    // MARK: - Strings

    private mutating func string() -> String? {
        place += 1
        var start = place
        var text: [UInt8] = []
        while place < bytes.count, bytes[place] >= 0x20 {
            switch bytes[place] {
            case UInt8(ascii: "\""):
                defer { place += 1 }
                if text.isEmpty { return String(validating: bytes[start..<place], as: UTF8.self) }
                text += bytes[start..<place]
                return String(validating: text, as: UTF8.self)
            case UInt8(ascii: "\\"):
                text += bytes[start..<place]
                guard let scalar = escape() else { return nil }
                text += Character(scalar).utf8
                start = place
            default: place += 1
            }
        }
        return nil
    }

    private mutating func escape() -> Unicode.Scalar? {
        guard place + 1 < bytes.count else { return nil }
        place += 2
        switch bytes[place - 1] {
        case UInt8(ascii: "\""): return "\""
        case UInt8(ascii: "\\"): return "\\"
        case UInt8(ascii: "/"): return "/"
        case UInt8(ascii: "b"): return "\u{8}"
        case UInt8(ascii: "f"): return "\u{C}"
        case UInt8(ascii: "n"): return "\n"
        case UInt8(ascii: "r"): return "\r"
        case UInt8(ascii: "t"): return "\t"
        case UInt8(ascii: "u"):
            guard let unit = unit() else { return nil }
            guard UTF16.isLeadSurrogate(unit) else { return Unicode.Scalar(unit) }
            guard place + 1 < bytes.count, bytes[place] == UInt8(ascii: "\\"), bytes[place + 1] == UInt8(ascii: "u")
            else { return nil }
            place += 2
            guard let second = self.unit(), UTF16.isTrailSurrogate(second) else { return nil }
            return Unicode.Scalar(0x10000 + (UInt32(unit) & 0x3FF) << 10 + UInt32(second) & 0x3FF)
        default: return nil
        }
    }

    /// The four digits behind `\u`.
    private mutating func unit() -> UInt16? {
        guard place + 4 <= bytes.count else { return nil }
        var unit: UInt16 = 0
        for byte in bytes[place..<(place + 4)] {
            guard let digit = Character(Unicode.Scalar(byte)).hexDigitValue else { return nil }
            unit = unit << 4 | UInt16(digit)
        }
        place += 4
        return unit
    }

    // MARK: - Numbers

    private mutating func number() -> JSONValue? {
        let start = place
        if bytes[place] == UInt8(ascii: "-") { place += 1 }
        let first = place
        guard let digits = skipDigits(), digits == 1 || bytes[first] != UInt8(ascii: "0") else { return nil }
        let isWhole = place == bytes.count || !".eE".utf8.contains(bytes[place])
        if place < bytes.count, bytes[place] == UInt8(ascii: ".") {
            place += 1
            guard skipDigits() != nil else { return nil }
        }
        if place < bytes.count, bytes[place] | 0x20 == UInt8(ascii: "e") {
            place += 1
            if place < bytes.count, "+-".utf8.contains(bytes[place]) { place += 1 }
            guard skipDigits() != nil else { return nil }
        }
        let text = String(decoding: bytes[start..<place], as: UTF8.self)
        if isWhole, let number = Int64(text) { return .integer(number) }
        if isWhole, keepsDigits { return .string(text) }
        guard let number = Double(text), number.isFinite else { return nil }
        if isWhole, Int128(exactly: number) != Int128(text) ?? .min { rounded = text }
        if number == number.rounded(), let whole = Self.whole(text) ?? Int64(exactly: number) { return .integer(whole) }
        return .number(number)
    }

    /// The exact value of a whole number with a point or an exponent, such as `1.0` or `25e3`. Nil if it is not whole,
    /// or beyond `Int64`.
    private static func whole(_ text: String) -> Int64? {
        let parts = text.split { $0 == "e" || $0 == "E" }
        let halves = parts[0].split(separator: ".")
        var digits = halves.joined()
        guard var power = parts.count > 1 ? Int(parts[1]) : 0 else { return nil }
        power -= halves.count > 1 ? halves[1].count : 0
        while power < 0, digits.last == "0" {
            digits.removeLast()
            power += 1
        }
        return (0..<20).contains(power) ? Int64(digits + String(repeating: "0", count: power)) : nil
    }

    /// - Returns: How many there were; nil for none.
    private mutating func skipDigits() -> Int? {
        let start = place
        while place < bytes.count, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(bytes[place]) { place += 1 }
        return place > start ? place - start : nil
    }
}

extension UnsafeBufferPointer<UInt8> {
    fileprivate init(_ text: StaticString) { self.init(start: text.utf8Start, count: text.utf8CodeUnitCount) }
}
