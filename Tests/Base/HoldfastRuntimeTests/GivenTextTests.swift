import HoldfastRuntime
import Testing

@Suite struct GivenTextTests {
    private static func utf16(_ text: String, mark: Bool, bigEndian: Bool) -> [UInt8] {
        ((mark ? "\u{FEFF}" : "") + text).utf16.flatMap { unit in
            let bytes = [UInt8(unit & 0xFF), UInt8(unit >> 8)]
            return bigEndian ? bytes.reversed() : bytes
        }
    }

    @Test func readsUnicodeWithAndWithoutAMark() throws {
        let text = "{\"name\": \"Zoë 🦊\"}\r\n"
        #expect(try String(given: text.utf8) == text)
        #expect(try String(given: "\u{FEFF}\(text)".utf8) == text)
        for mark in [true, false] {
            for bigEndian in [true, false] {
                #expect(try String(given: Self.utf16(text, mark: mark, bigEndian: bigEndian)) == text)
            }
        }
        #expect(try String(given: []) == "")
    }

    @Test func refusesOtherEncodingsAndNamesThePosition() {
        let windows = Array("a: 1\r\nname: Zo".utf8) + [0xEB, 0x0A]
        let error = #expect(throws: TextError.self) { try String(given: windows) }
        #expect(error?.description == "line 2, column 9: a character that is not UTF-8; save the text as UTF-8")

        let utf32: [UInt8] = [0xFF, 0xFE, 0, 0, 0x7B, 0, 0, 0]
        #expect(throws: TextError.self) { try String(given: utf32) }
        let cut = Self.utf16("abc", mark: true, bigEndian: false).dropLast()
        #expect(throws: TextError.self) { try String(given: cut) }
        let halfAPair: [UInt8] = [0xFF, 0xFE, 0x3E, 0xD8]
        #expect(throws: TextError.self) { try String(given: halfAPair) }
    }

    @Test(arguments: [
        ("15", 15_000), ("0.5", 500), ("250ms", 250), ("0.3s", 300), ("5min", 300_000), ("1h30m", 5_400_000),
        ("1h 30m", 5_400_000), ("2d", 172_800_000), ("2 days", 172_800_000), ("1.5h", 5_400_000),
        ("1H3M", 3_780_000), ("0", 0), (" 5\n", 5000), ("5\u{A0}min", 300_000),
    ])
    func durations(_ text: String, milliseconds: Int) {
        #expect(Duration(written: text) == .milliseconds(milliseconds))
    }

    @Test(arguments: [
        "", " ", "s", "-1s", "1h30", "5 parsecs", "1,5s", "nan", "inf", "99999999d", "1..2s", "1s,", "6M",
    ])
    func notDurations(_ text: String) {
        #expect(Duration(written: text) == nil)
    }
}
