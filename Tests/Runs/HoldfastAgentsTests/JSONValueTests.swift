import HoldfastAgents
import Testing

@Suite struct JSONValueTests {
    @Test func integersAreExactUpToInt64() throws {
        let text = "[9223372036854775807,-9223372036854775808,9007199254740993,0.5,1e3]"
        let value = try JSONValue(text: text)
        #expect(value[0] == .integer(.max))
        #expect(value[1] == .integer(.min))
        #expect(value[2] == .integer(9_007_199_254_740_993))
        #expect(value[3] == .number(0.5))
        #expect(value[4] == .integer(1000))
        #expect(try JSONValue(text: "9223372036854775808") == .number(9_223_372_036_854_775_808))
        let written = try JSONValue(text: "[123456789012345e3,-1.20E+2,2500e-2,0e999,-0.0,15e-1,1e19]")
        #expect(written == [123_456_789_012_345_000, -120, 25, 0, 0, 1.5, .number(1e19)])
    }

    /// An id that changes on its way names something else.
    @Test func numbersThatArePassedOnKeepTheirDigits() throws {
        for text in ["18446744073709551615", "[-9223372036854775809]", #"{"id": 1000000000000000000000000000001}"#] {
            let error = #expect(throws: JSONValue.NotJSON.self) { try JSONValue(exactly: Array(text.utf8)) }
            #expect(error?.reason.contains("more digits than a number keeps: write it in quotes") == true)
            #expect(throws: Never.self) { try JSONValue(text: text) }
        }
        let marked: [UInt8] = [0xEF, 0xBB, 0xBF] + Array("18446744073709551615".utf8)
        #expect(throws: JSONValue.NotJSON.self) { try JSONValue(exactly: marked) }
        for text in ["9223372036854775808", "100000000000000000000", "1.1", "18446744073709551615.5", "1e300"] {
            #expect(try JSONValue(exactly: Array(text.utf8)) == JSONValue(text: text))
        }
    }

    @Test func textsComeBackEqual() throws {
        let value: JSONValue = [
            "b": [true, nil, 3, 1.25, "qu\"o\\te\n\u{1}é😀"], "a": ["x": []], "": ["y": [:]],
        ]
        #expect(try JSONValue(text: value.text) == value)
        #expect(value.text.hasPrefix(#"{"":{"y":{}},"a":{"x":[]},"b":[true,null,3,1.25,"qu\"o\\te\n\u0001"#))
        #expect(try JSONValue(encoding: value) == value)
        #expect(try value.decoded(as: JSONValue.self) == value)
        #expect(JSONValue.number(.infinity).text == "null")
    }

    @Test(
        arguments: [
            (#""\ud83d\ude00 \u00e9\/\b\f\r\t""#, .string("😀 é/\u{8}\u{C}\r\t")), (" [ 1 , 2 , ] ", [1, 2]),
            (#"{"a": 1, "\u0061": 2,}"#, ["a": 1]), ("[-0, 0.1e1, 1E-2, 1e-400]", [0, 1, 0.01, 0]),
            ("\u{FEFF}true", true),
        ] as [(String, JSONValue)])
    func allFormsAreRead(_ text: String, _ value: JSONValue) throws {
        #expect(try JSONValue(text: text) == value)
    }

    @Test func utf16IsRead() throws {
        #expect(try JSONValue(bytes: [0xFE, 0xFF, 0, 0x5B, 0, 0x31, 0, 0x5D]) == [1])
    }

    @Test(arguments: [
        "", "{", "[1", "nul", "{\"a\":}", "\"", "1 2", "{'a':1}", "\u{0}", "[,]", "[1,,]", "01", "+1", "1.", ".5", "-",
        "1e", "1e309", #""\ud83d""#, #""\ude00""#, #""\ud83dx""#, #""\u12""#, #""\x""#, "\"a\nb\"", "truefalse",
    ])
    func whatIsNotJSONIsRefused(_ text: String) {
        #expect(throws: JSONValue.NotJSON.self) { try JSONValue(text: text) }
    }

    @Test func deepNestingIsRefusedOrReadAndNeverCrashes() throws {
        #expect(try JSONValue(text: nested(200)).array != nil)
        #expect(throws: JSONValue.NotJSON.self) { try JSONValue(text: nested(100_000)) }
    }

    private func nested(_ depth: Int) -> String {
        String(repeating: "[", count: depth) + String(repeating: "]", count: depth)
    }
}
