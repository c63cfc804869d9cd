/// The text of a JSON value as its author wrote it. ``JSONValue`` must have accepted the text before.
package struct JSONSource: Sendable {
    private let bytes: ArraySlice<UInt8>

    package init(_ bytes: [UInt8]) { self.bytes = bytes[...] }
    package init(_ text: String) { self.init(Array(text.utf8)) }
    private init(part: ArraySlice<UInt8>) { bytes = part }

    /// The text without the white space between its tokens.
    package var text: String { String(decoding: Array(tokens.joined()), as: UTF8.self) }

    package subscript(name: String) -> JSONSource? {
        let parts = parts(inside: "{")
        return stride(from: 1, to: parts.count, by: 2).first { Self.name(parts[$0 - 1].bytes) == name }
            .map { parts[$0] }
    }

    package var elements: [JSONSource] { parts(inside: "[") }

    /// The elements of an array, or the names and the values of an object in turn.
    private func parts(inside bracket: Unicode.Scalar) -> [JSONSource] {
        var parts: [JSONSource] = []
        var depth = 0
        var start = bytes.startIndex
        for token in tokens {
            let sign = Unicode.Scalar(token[token.startIndex])
            if depth == 0, sign != bracket { break }
            if depth == 1 { start = token.startIndex }
            switch sign {
            case "{", "[":
                depth += 1
                continue
            case ",", ":": continue
            case "}", "]": depth -= 1
            default: break
            }
            if depth == 1 { parts.append(JSONSource(part: bytes[start..<token.endIndex])) }
        }
        return parts
    }

    /// Each string, number, word and sign.
    var tokens: some Sequence<ArraySlice<UInt8>> {
        sequence(state: bytes.startIndex) { [bytes] place -> ArraySlice<UInt8>? in
            let end = bytes.endIndex
            while place < end, bytes[place] <= 0x20 { place += 1 }
            guard place < end else { return nil }
            let start = place
            place += 1
            if bytes[start] == 0x22 {
                while place < end, bytes[place] != 0x22 { place += bytes[place] == 0x5C ? 2 : 1 }
                place = min(place + 1, end)
            } else if !Self.isSign(bytes[start]) {
                while place < end, bytes[place] > 0x20, !Self.isSign(bytes[place]) { place += 1 }
            }
            return bytes[start..<place]
        }
    }

    static func name(_ token: ArraySlice<UInt8>) -> String { (try? JSONValue(bytes: Array(token)))?.string ?? "" }

    private static func isSign(_ byte: UInt8) -> Bool { "{}[],:".utf8.contains(byte) }
}
