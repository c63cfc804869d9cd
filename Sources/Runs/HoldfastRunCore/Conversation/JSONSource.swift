/// The text of a JSON value as its author wrote it. ``JSONValue`` must have accepted the text before.
package struct JSONSource: Sendable {
    private let bytes: ArraySlice<UInt8>

    package init(_ bytes: [UInt8]) { self.bytes = bytes[...] }
    package init(_ text: String) { self.init(Array(text.utf8)) }
    private init(part: ArraySlice<UInt8>) { bytes = part }

    /// The text without the white space between its tokens.
    package var text: String { String(decoding: Array(tokens.joined()), as: UTF8.self) }

    package subscript(name: String) -> JSONSource? {
        parts(inside: "{").lazy.compactMap(JSONParts.member).first { $0.name == name }.map {
            JSONSource(part: $0.value)
        }
    }

    package var elements: [JSONSource] { parts(inside: "[").map(JSONSource.init(part:)) }

    private func parts(inside bracket: Unicode.Scalar) -> [ArraySlice<UInt8>] {
        bytes.first { $0 > 0x20 } == UInt8(ascii: bracket) ? JSONParts.elements(bytes) ?? [] : []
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

    private static func isSign(_ byte: UInt8) -> Bool { "{}[],:".utf8.contains(byte) }
}
