internal import FoundationEssentials
import HoldfastRuntime

extension JSONValue {
    /// The error for a text that is not JSON.
    public struct NotJSON: Error, Sendable, Hashable, CustomStringConvertible {
        public let reason: String
        public var description: String { "not JSON: \(reason)" }
    }

    /// Parses a JSON text. Refuses more than 512 nested levels.
    public init(text: String) throws(NotJSON) { self = try Self.read(text).value }

    public init(bytes: [UInt8]) throws(NotJSON) { self = try Self.read(bytes).value }

    /// Parses JSON whose numbers are passed on. Refuses a whole number that would be rounded: it may be an id.
    package init(exactly text: String) throws(NotJSON) { self = try Self.exact(Self.read(text)) }

    package init(exactly bytes: [UInt8]) throws(NotJSON) { self = try Self.exact(Self.read(bytes)) }

    /// Parses JSON in which whole numbers beyond `Int64` become strings. Nil if it is not JSON in UTF-8.
    package init?(keepingDigits bytes: [UInt8]) {
        guard let reading = JSONReader.read(bytes, keepsDigits: true) else { return nil }
        self = reading.value
    }

    private typealias Reading = (value: JSONValue, rounded: String?)

    private static func read(_ bytes: [UInt8]) throws(NotJSON) -> Reading {
        if let reading = JSONReader.read(bytes) { return reading }
        // With a byte-order mark, or in UTF-16.
        let text: String
        do throws(TextError) { text = try String(given: bytes) } catch { throw NotJSON(reason: "\(error)") }
        return try read(text)
    }

    private static func read(_ text: String) throws(NotJSON) -> Reading {
        // The text of a file may still begin with its byte-order mark.
        let text = text.unicodeScalars.first == "\u{FEFF}" ? String(text.unicodeScalars.dropFirst()) : text
        if let reading = JSONReader.read(Array(text.utf8)) { return reading }
        do throws(TextError) { try JSONSyntax.check(text) } catch { throw NotJSON(reason: "\(error)") }
        throw NotJSON(reason: "a text has half of a surrogate pair, such as \\ud83d")
    }

    private static func exact(_ reading: Reading) throws(NotJSON) -> JSONValue {
        guard let number = reading.rounded else { return reading.value }
        throw NotJSON(reason: "\(number.prefix(40)) has more digits than a number keeps: write it in quotes")
    }

    /// The value as compact JSON. Members are sorted by name, so equal values have equal texts. Infinities and NaN
    /// become null, because JSON does not have them.
    public var text: String { String(decoding: bytes, as: UTF8.self) }

    /// ``text`` in UTF-8.
    package var bytes: [UInt8] {
        var output: [UInt8] = []
        output.reserveCapacity(256)
        write(to: &output)
        return output
    }

    /// Encodes any `Encodable`.
    public init(encoding value: some Encodable) throws {
        let bytes = Array(try JSONEncoder().encode(value))
        // Foundation writes members in a random order, so only our encoder can tell that of the type.
        if MemberOrders.current != nil { try? ValueEncoder().write(value) }
        self = try MemberOrders.$current.withValue(nil) { try JSONValue(bytes: bytes) }
    }

    /// Decodes the value.
    /// - Throws: `DecodingError`
    public func decoded<Value: Decodable>(as type: Value.Type = Value.self) throws -> Value {
        try JSONDecoder().decode(type, from: Data(bytes))
    }

    private func write(to output: inout [UInt8]) {
        switch self {
        case .null: output += "null".utf8
        case .bool(let value): output += (value ? "true" : "false").utf8
        case .integer(let value): output += String(value).utf8
        case .number(let value): output += (value.isFinite ? String(value) : "null").utf8
        case .string(let value): Self.write(value, to: &output)
        case .array(let elements):
            output.append(UInt8(ascii: "["))
            for (index, element) in elements.enumerated() {
                if index > 0 { output.append(UInt8(ascii: ",")) }
                element.write(to: &output)
            }
            output.append(UInt8(ascii: "]"))
        case .object(let members):
            output.append(UInt8(ascii: "{"))
            for (index, member) in members.sorted(by: { $0.key < $1.key }).enumerated() {
                if index > 0 { output.append(UInt8(ascii: ",")) }
                Self.write(member.key, to: &output)
                output.append(UInt8(ascii: ":"))
                member.value.write(to: &output)
            }
            output.append(UInt8(ascii: "}"))
        }
    }

    /// Appends a text in quotes.
    /// - Parameter hasAllShortEscapes: Whether to write `\b` and `\f`, as the payloads of jobs have them. The digests
    ///   of runs rest on the long forms.
    package static func write(_ text: String, to output: inout [UInt8], hasAllShortEscapes: Bool = false) {
        output.append(UInt8(ascii: "\""))
        defer { output.append(UInt8(ascii: "\"")) }
        var text = text
        text.withUTF8 { bytes in
            // Texts are copied in pieces, which end before a byte that needs an escape.
            var start: Int = 0
            while start < bytes.count {
                let end: Int = bytes.endOfPlainText(from: start)
                output += bytes.part(start..<end)
                if end < bytes.count { output += escape(bytes[end], hasAllShortEscapes).utf8 }
                start = end + 1
            }
        }
    }

    private static func escape(_ byte: UInt8, _ hasAllShortEscapes: Bool) -> String {
        switch byte {
        case 0x08 where hasAllShortEscapes: "\\b"
        case 0x0C where hasAllShortEscapes: "\\f"
        case UInt8(ascii: "\n"): "\\n"
        case UInt8(ascii: "\r"): "\\r"
        case UInt8(ascii: "\t"): "\\t"
        case ..<0x20: (byte < 0x10 ? "\\u000" : "\\u00") + String(byte, radix: 16)
        default: "\\" + String(UnicodeScalar(byte))
        }
    }
}

extension JSONValue: CustomStringConvertible {
    public var description: String { text }
}
