import HoldfastJSON
import HoldfastRuntime
import Testing

@Suite struct JSONSyntaxTests {
    @Test(arguments: [
        #"{"a": [1, -0.5e+3, true, null, "\u00e9\n\"é"], "b": {}}"#, " [] \r\n", "0", #""""#,
    ])
    func json(_ text: String) throws { try JSONSyntax.check(text) }

    @Test(arguments: [
        ("", 1, 1), ("{\n  'a': 1\n}", 2, 3), ("{\"a\": 1,\r\n}", 2, 1), ("[1,\r2 3]", 2, 3), ("[01]", 1, 2),
        ("{\"a\": True}", 1, 7), ("{\"a\"\n=1}", 2, 1), (#"["C:\dir"]"#, 1, 5), ("[\"a\nb\"]", 1, 4), ("[\"a]", 1, 2),
        ("{} {}", 1, 4), ("[1.]", 1, 2), ("[-]", 1, 2), ("[.5]", 1, 2),
        (#"["\u12"]"#, 1, 3), ("[0x1]", 1, 2), ("[+1]", 1, 2), (String(repeating: "[", count: 600), 1, 513),
    ])
    func notJSON(_ text: String, line: Int, column: Int) {
        let error = #expect(throws: TextError.self) { try JSONSyntax.check(text) }
        #expect(error?.line == line)
        #expect(error?.column == column)
    }
}
