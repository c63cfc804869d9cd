import Foundation
import HoldfastJSON
import Testing

@Suite struct JSONTextTests {
    /// Texts are scanned eight bytes at a time.
    @Test func eachCharacterIsWrittenAndReadAtEachPlaceOfAWord() throws {
        for scalar in (0...0xFF).compactMap(Unicode.Scalar.init) {
            for (place, filler) in (0..<10).flatMap({ [($0, "x"), ($0, "¢")] }) {
                let text = String(repeating: filler, count: place) + String(scalar) + "#]! 0123456789"
                let written = JSONValue.string(text).text
                #expect(try JSONDecoder().decode(String.self, from: Data(written.utf8)) == text)
                #expect(try JSONValue(text: written) == .string(text))
                if scalar.value < 0x20 { #expect((try? JSONValue(text: "\"\(text)\"")) == nil) }
            }
        }
    }
}
