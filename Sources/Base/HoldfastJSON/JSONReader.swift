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

    private let orders: MemberOrders? = MemberOrders.current
    private let keepsDigits: Bool
    /// Whether the reader follows the grammar alone: no comma behind the last element, but any escape of four digits.
    private let isStrict: Bool
    private var mistake: (place: Int, Mistake)?

    enum Mistake {
        case expected(String)
        case other(String)
    }

    private init(_ bytes: UnsafeBufferPointer<UInt8>, keepsDigits: Bool = false, isStrict: Bool = false) {
        self.bytes = bytes
        self.keepsDigits = keepsDigits
        self.isStrict = isStrict
    }

    /// - Parameters:
    ///   - bytes: UTF-8 without a byte-order mark.
    ///   - keepsDigits: Whether whole numbers beyond `Int64` become strings instead of being rounded.
    /// - Returns: the value, and the last whole number that was rounded. Nil if this is not JSON, or holds what a value
    ///   cannot: a number beyond `Double`, or half of a surrogate pair.
    static func read(_ bytes: [UInt8], keepsDigits: Bool = false) -> (value: JSONValue, rounded: String?)? {
        bytes.withUnsafeBufferPointer { buffer in
            var reader = JSONReader(buffer, keepsDigits: keepsDigits)
            return reader.document().map { ($0, reader.rounded) }
        }
    }

    /// The first mistake against the grammar, and its offset.
    static func mistake(in bytes: [UInt8]) -> (place: Int, Mistake)? {
        bytes.withUnsafeBufferPointer { buffer in
            var reader: JSONReader = JSONReader(buffer, isStrict: true)
            _ = reader.document()
            return reader.mistake
        }
    }

    private mutating func document() -> JSONValue? {
        guard let value = value(level: 1) else { return nil }
        return next() == nil ? .some(value) : fail(.expected("the end of the text"))
    }

    /// Notes the mistake, unless an earlier one has caused it.
    /// - Returns: nil.
    private mutating func fail<Value>(_ found: Mistake, at start: Int? = nil) -> Value? {
        mistake = mistake ?? (start ?? place, found)
        return nil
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
        let first: UInt8? = next()
        let start: Int = place
        let literal: JSONValue?
        switch first {
        case UInt8(ascii: "{") where level > Self.deepest, UInt8(ascii: "[") where level > Self.deepest:
            return fail(.other("more than \(Self.deepest) nested levels"))
        case UInt8(ascii: "{"): return object(level)
        case UInt8(ascii: "["): return array(level)
        case UInt8(ascii: "\""): return string().map { .string($0) }
        case UInt8(ascii: "t"): literal = word("true", .bool(true))
        case UInt8(ascii: "f"): literal = word("false", .bool(false))
        case UInt8(ascii: "n"): literal = word("null", .null)
        case nil: literal = .none
        default: literal = number()
        }
        // The mistake in `0x1` is the whole word, and not a missing comma.
        guard let literal, !isStrict || !isInWord else { return fail(.expected("a value"), at: start) }
        return literal
    }

    private var isInWord: Bool {
        guard place < bytes.count else { return false }
        let next: Character = Character(Unicode.Scalar(bytes[place]))
        return next.isASCII && (next.isLetter || next.isNumber || "+-._".contains(next))
    }

    private mutating func array(_ level: Int) -> JSONValue? {
        place += 1
        var elements: [JSONValue] = []
        while !take("]") {
            guard elements.isEmpty || take(",") else { return fail(.expected("',' or ']'")) }
            if !elements.isEmpty, !isStrict, take("]") { break }
            guard let element = value(level: level + 1) else { return nil }
            elements.append(element)
        }
        return .array(elements)
    }

    private mutating func object(_ level: Int) -> JSONValue? {
        place += 1
        var members: [String: JSONValue] = [:]
        var names: [String] = []
        while !take("}") {
            guard members.isEmpty || take(",") else { return fail(.expected("',' or '}'")) }
            if !members.isEmpty, !isStrict, take("}") { break }
            guard next() == UInt8(ascii: "\""), let name = string() else {
                return fail(.expected("a name in double quotes"))
            }
            guard take(":"), let value = value(level: level + 1) else { return fail(.expected("':'")) }
            // Growing member by member would hash the names of an ordinary object three times.
            if members.count == 1 { members.reserveCapacity(level == 1 ? 12 : 3) }
            if members[name] == nil { members[name] = value }
            if orders != nil { names.append(name) }
        }
        orders?.note(names)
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
        let quote: Int = place
        place += 1
        var start = place
        var text: [UInt8] = []
        while place < bytes.count, bytes[place] >= 0x20 {
            switch bytes[place] {
            case UInt8(ascii: "\""):
                defer { place += 1 }
                if text.isEmpty { return Self.text(bytes.part(start..<place)) }
                text += bytes.part(start..<place)
                return String(validating: text, as: UTF8.self)
            case UInt8(ascii: "\\"):
                text += bytes.part(start..<place)
                let backslash: Int = place
                guard let scalar = escape() else {
                    return fail(.other("a backslash that begins no escape; write \\\\ for a backslash"), at: backslash)
                }
                text += Character(scalar).utf8
                start = place
            default: place = bytes.endOfPlainText(from: place)
            }
        }
        if place == bytes.count { return fail(.other("a string without an end"), at: quote) }
        return fail(.other("a line end or a tab in a string; write \\n or \\t"))
    }

    /// Most names and texts are short and in ASCII, where the general validation costs more than the copy.
    private static func text(_ bytes: UnsafeBufferPointer<UInt8>) -> String? {
        let isShortASCII: Bool = bytes.count <= 128 && bytes.allSatisfy { $0 < 0x80 }
        return isShortASCII ? String(decoding: bytes, as: UTF8.self) : String(validating: bytes, as: UTF8.self)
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
            if isStrict { return Unicode.Scalar(unit) ?? "\u{FFFD}" }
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
        guard let number = Double(text), number.isFinite else {
            return fail(.other("a number beyond 1.8e308"), at: start)
        }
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
