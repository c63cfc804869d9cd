import HoldfastYAML
import Testing

@Suite struct FileNodeTests {
    @Test func ownMembersWinOverMergedOnes() throws {
        let root = try FileNode.parse("- &a {x: a, y: a}\n- &b {y: b, z: b}\n- {<<: [*a, *b], x: own}\n- {'<<': text}")
        #expect(["x", "y", "z"].map { root?[2]?[$0]?.text } == ["own", "a", "b"])
        #expect(root?[2]?.names.count == 3 && root?[3]?["<<"]?.text == "text")
    }

    @Test(arguments: ["a: b", "---\na: b\n---\n", "---\n# nothing\n---\na: b\n...\n", "a: b\r\n"])
    func readsTheOnlyDocumentWithContent(_ text: String) throws {
        #expect(try FileNode.parse(text)?["a"]?.text == "b")
    }

    @Test(arguments: [
        ("a: b\n---\na: c", 3, "a second document"), ("a: b\r\nc: d\r\na: e", 3, "given twice: a"),
        ("a: b\nc: !include d.md", 2, "the tag !include"),
        ("a: b\n<<: c", 2, "<< merges mappings"), ("a: b\nc: \u{1B}[0m", 2, "control characters"),
        (String(repeating: "[", count: 900) + String(repeating: "]", count: 900), 1, "64 levels"),
    ])
    func namesTheLineOfAMistake(_ text: String, _ line: Int, _ message: String) throws {
        let mistake = try #require(#expect(throws: YAMLError.self) { try FileNode.parse(text) }).mistakes[0]
        #expect(mistake.line == line && mistake.message.contains(message), "\(mistake)")
    }
}
