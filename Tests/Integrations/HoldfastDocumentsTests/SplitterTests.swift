import Foundation
import HoldfastRuntime
import Testing

@testable import HoldfastDocuments

@Suite("Splitting documents") struct SplitterTests {
    private func split(_ blocks: [Block], size: Int = 60) -> [Splitter.Part] {
        var (splitter, parts) = (Splitter(size: size), [Splitter.Part]())
        for block in blocks { splitter.add(block, into: &parts) }
        splitter.finish(into: &parts)
        return parts
    }

    @Test func aPartKnowsItsHeadings() {
        let parts = split([
            Block(level: 1, text: "Pump"), Block(text: "a"), Block(level: 2, text: "Care"), Block(text: "b"),
            Block(text: "c"), Block(level: 3, text: "Oil"), Block(level: 1, text: "Valve"), Block(text: "d"),
            Block(level: 2, text: "Last"),
        ])
        #expect(parts.map(\.heading) == ["Pump", "Pump > Care", "Pump > Care > Oil", "Valve", "Valve > Last"])
        // A heading without text is found too.
        #expect(parts.map(\.text) == ["a", "b\n\nc", "Oil", "d", "Last"])
    }

    @Test func itemsStayTogether() {
        let parts = split([
            Block(text: "Tools:"), Block(text: "- oil", isItem: true), Block(text: "- rag", isItem: true),
            Block(text: "End"),
        ])
        #expect(parts.map(\.text) == ["Tools:\n\n- oil\n- rag\n\nEnd"])
    }

    /// No word is lost or cut, and no part is too large.
    @Test(arguments: 1...10) func longTextsAreDivided(_ seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        let marks: [String] = ["", "", "", ".", "?", ",", "\n", "ä", "。"]
        var text = ""
        for number in 0..<400 { text += "w\(number)\(marks[Int.random(in: 0..<9, using: &generator)]) " }
        let parts = split([Block(text: text)])
        #expect(parts.allSatisfy { $0.text.utf8.count <= 60 })
        func words(_ text: String) -> [String] { text.split(whereSeparator: \.isWhitespace).map(String.init) }
        #expect(parts.flatMap { words($0.text) } == words(text))
    }

    @Test func aTextWithoutSpacesIsDividedBetweenCharacters() {
        let text = String(repeating: "ポンプ", count: 100)
        #expect(split([Block(text: text)]).map(\.text).joined() == text)
    }

    @Test(arguments: [
        ("how hot is it?", #""hot""#), ("the", #""the""#),
        (#"a "red pump" OR NEAR(x, 2) c* -d:"#, #""red pump" OR "near" OR "x" OR "2" OR "c" OR "d""#),
        ("„rote Pumpe“ «oil filter» “a b”", #""rote pumpe" OR "oil filter" OR "a b""#),
        ("水素燃料", #""水 素" OR "素 燃" OR "燃 料""#), ("?!", nil), (#"x" OR "y"#, #""x" OR "y""#),
    ])
    func questionsBecomeQueries(_ question: String, _ query: String?) {
        #expect(SearchText.query(question) == query)
    }

    /// PDF files have ligatures, web pages have soft hyphens, and macOS writes accents as characters of their own.
    @Test(arguments: [
        ("e\u{FB03}cient", "efficient"), ("Wirkungs\u{AD}grad", "Wirkungsgrad"), ("zero\u{200B}width", "zerowidth"),
        ("ＰＤＦ ２０２６", "PDF 2026"), ("\u{FF8A}\u{FF9F}ｿｺﾝ", "パソコン"), ("보고서".decomposedStringWithCanonicalMapping, "보고서"),
        ("می\u{200C}خواهم", "میخواهم"),
    ])
    func whatLooksTheSameIsTheSame(_ written: String, _ typed: String) {
        #expect(SearchText.indexed(written).unicodeScalars.elementsEqual(SearchText.indexed(typed).unicodeScalars))
        #expect(SearchText.query(written) == SearchText.query(typed))
    }

    @Test(arguments: ["-", "\u{AD}", "\u{2010}"]) func wordsThatALineEndDividesAreWholeToo(hyphen: String) {
        #expect(SearchText.indexed("Energie\(hyphen)\n  verbrauch").hasSuffix(" Energieverbrauch"))
    }

    @Test func eachPartOfAStruckTextIsMarked() {
        let text = "~~" + String(repeating: "void ", count: 40) + "void~~ valid"
        #expect(split([Block(text: text)]).map(\.text).joined(separator: " ") == text)
        let parts = split([Block(text: text, hasStruckText: true)]).map(\.text)
        #expect(parts.count > 2 && parts.dropLast().allSatisfy { $0.hasPrefix("~~void") && $0.hasSuffix("void~~") })
        #expect(parts.last?.hasPrefix("~~") == true && parts.last?.hasSuffix("~~ valid") == true)
    }
}
