import Foundation
import HoldfastRuntime
import TestTags
import TestWorld
import Testing

@testable import HoldfastDocuments

/// Files as people save them.
@Suite("Parsing documents", .timeLimit(.minutes(1))) struct ParserTests {
    private static let german = "Die Prüfgröße „Dichte“ kostet 5 €.\nZweite Zeile: déjà vu, naïve."

    private static func bytes(_ text: String, _ encoding: String.Encoding, mark: [UInt8] = []) -> [UInt8] {
        mark + Array(text.data(using: encoding) ?? Data())
    }

    private static let encodings: [(String, [UInt8])] = [
        ("UTF-8", bytes(german, .utf8)),
        ("UTF-8 with a mark", bytes(german, .utf8, mark: [0xEF, 0xBB, 0xBF])),
        ("UTF-16 as Windows saves it", bytes(german, .utf16LittleEndian, mark: [0xFF, 0xFE])),
        ("UTF-16, high byte first", bytes(german, .utf16BigEndian, mark: [0xFE, 0xFF])),
        ("UTF-16 without a mark", bytes(german, .utf16LittleEndian)),
        ("Windows-1252", bytes(german, .windowsCP1252)),
        ("UTF-32", bytes(german, .utf32LittleEndian, mark: [0xFF, 0xFE, 0, 0])),
    ]

    @Test(arguments: encodings)
    func anyEncodingIsRead(_ name: String, _ bytes: [UInt8]) async throws {
        let (blocks, _) = try await parse(bytes)
        #expect(blocks.map(\.text) == [Self.german], "\(name)")
        #expect(blocks.first?.line == 1)
    }

    @Test(
        arguments: [
            ("Привет, это руководство по насосам и клапанам.", String.Encoding.windowsCP1251),
            ("ポンプの圧力は四バールです。点検してください。", .shiftJIS), ("Η πίεση της αντλίας είναι τέσσερα.", .isoLatin1),
        ])
    func lettersOfOtherAlphabets(_ text: String, _ encoding: String.Encoding) async throws {
        let bytes =
            text.data(using: encoding).map { Array($0) }
            ?? text.unicodeScalars.map { $0.value < 0x80 ? UInt8($0.value) : UInt8(($0.value - 0x2D0) & 0xFF) }
        #expect(try await parse(bytes).0.map(\.text) == [text])
    }

    @Test func aLogOfAMachineThatHasCrashed() async throws {
        #expect(
            try await parse(Array("Pump started.\n\0\0Pump started again.".utf8)).0.map(\.text) == [
                "Pump started.\nPump started again."
            ])
    }

    /// A log to which two programs write.
    @Test func mixedEncodingsInOneFile() async throws {
        let bytes = Self.bytes("UTF-8: Prüfgröße\n", .utf8) + Self.bytes("Windows: Größe", .windowsCP1252)
        #expect(try await parse(bytes).0.map(\.text) == ["UTF-8: Prüfgröße\nWindows: Größe"])
    }

    @Test(arguments: ["\n", "\r\n", "\r"]) func anyLineEnd(_ end: String) async throws {
        let (blocks, _) = try await parse(Array("one\(end)two\(end)\(end)three".utf8))
        #expect(blocks.map(\.text) == ["one\ntwo", "three"])
        #expect(blocks.map(\.line) == [1, 4])
    }

    @Test func markdown() async throws {
        let text = """
            ---
            title: "The pump"
            ---
            Installation
            ============
            Text with `code`.
            ```sh
            # no heading

            make
            ```
            ## Power ##
            230 V
            ####### seven are none
            - - -
            """
        let (blocks, summary) = try await parse(Array(text.utf8), "a.md")
        #expect(summary.title == "The pump")
        #expect(blocks.compactMap { $0.level.map { [$0] } ?? nil } == [[1], [2]])
        #expect(blocks.filter { $0.level != nil }.map(\.text) == ["Installation", "Power"])
        #expect(blocks.contains { $0.text.contains("# no heading\n\nmake") })
        #expect(blocks.last?.text.hasPrefix("230 V\n####### seven") == true)
        #expect(blocks.first { $0.text == "Power" }?.line == 12)
    }

    @Test(arguments: ["page.html", "no-suffix"]) func webPage(_ name: String) async throws {
        let (blocks, summary) = try await parse(Array(SampleFiles.page.utf8), name)
        #expect(summary.title == "Pumps & valves")
        #expect(
            blocks.map(\.text) == [
                "Pump P‑7", "It delivers 3 m³/h if the pressure is < 4 bar, and a < b.", "Parts", "Part | Price",
                "Seal | 5 €", "- one", "- two", "line 1\n          line 2".replacing("          ", with: "  "),
            ])
        #expect(blocks.map(\.level) == [1, nil, 2, nil, nil, nil, nil, nil])
    }

    /// Pages on macOS and the tools of Kobo write chapters so.
    @Test(arguments: ["<script src=\"a.js\"/>", "<title/>", "<style type='text/css' />", "<h1/>"])
    func anElementWithoutContentEndsAtOnce(_ element: String) async throws {
        let chapter = "<html><head>\(element)</head><body><p>Open the valve.</p></body></html>"
        #expect(try await parse(Array(chapter.utf8), "chapter.xhtml").0 == [Block(text: "Open the valve.")])
    }

    @Test func webPagesNameTheirEncoding() async throws {
        let page = "<html><head><meta charset=\"windows-1251\"></head><body>Насос</body></html>"
        #expect(try await parse(Self.bytes(page, .windowsCP1251)).0.map(\.text) == ["Насос"])
    }

    /// Programs name encodings that nobody has.
    @Test(arguments: ["page.html", "mail.eml"]) func anUnknownEncodingIsGuessed(_ name: String) async throws {
        let text = "Content-Type: text/html; charset=x-unknown\n\n<meta charset=\"x-unknown\"><p>Prüfgröße</p>"
        #expect(try await parse(Array(text.utf8), name).0.last?.text == "Prüfgröße")
    }

    @Test(.lane(.slow)) func pagesOfAPDF() async throws {
        let (blocks, summary) = try await parse(SampleFiles.pdf(pages: ["First page", "", "Third page"]))
        #expect(blocks.map(\.text) == ["First page", "Third page"])
        #expect(blocks.map(\.page) == [1, 3])
        #expect(summary.remark == "no text on these pages, which may be scanned: 2")
    }

    @Test(.lane(.slow), arguments: ["docx", "odt", "epub", "rtf"]) func officeFiles(_ format: String) async throws {
        let bytes = try await withTemporaryDirectory { directory in
            try await SampleFiles.office("# Pump\n\nIt is *red*.\n\n## Care\n\nOil it.", format: format, in: directory)
        }
        let (blocks, _) = try await parse(bytes)
        let texts = blocks.map(\.text)
        for text in ["Pump", "It is red.", "Care", "Oil it."] { #expect(texts.contains(text), "\(texts)") }
        #expect(blocks.first { $0.text == "Care" }?.level != nil)
    }

    private static let unreadable: [(bytes: [UInt8], reason: String)] = [
        ([0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A, 0], "it is an image"),
        ([0x1F, 0x8B, 8, 0, 0, 0], "it is compressed"),
        ([0x50, 0x4B, 3, 4, 0, 0, 0], "it is an archive"),
        ([0x7F, 0x45, 0x4C, 0x46, 2, 1, 1, 0, 0, 0, 0, 0], "it is neither text nor"),
    ]

    @Test(arguments: unreadable)
    func theReasonIsNamed(_ bytes: [UInt8], _ reason: String) async throws {
        let error = await #expect(throws: DocumentError.self) { try await parse(bytes) }
        #expect(error?.code == .unreadable)
        #expect(error?.message.hasPrefix(reason) == true, "\(String(describing: error))")
    }

    @Test(
        .lane(.slow),
        arguments: [
            (SampleFiles.pdf(pages: ["", ""]), "its 2 pages have no text, and may be scanned"),
            (Array("%PDF-1.4\nnothing else".utf8), "pdftotext cannot read it"),
        ])
    func theReasonOfAPDFIsNamed(_ bytes: [UInt8], _ reason: String) async throws {
        try await theReasonIsNamed(bytes, reason)
    }

    @Test(arguments: ["", " \n\n\t", "\u{FEFF}"]) func emptyFiles(_ text: String) async throws {
        #expect(try await parse(Array(text.utf8), "notes.txt").0 == [])
    }

    /// Where the pieces of a file begin and end makes no difference.
    @Test(arguments: 1...6) func piecesDoNotMatter(_ seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let mixed = Array((Self.german + "\r\n\r\n" + SampleFiles.page).utf8) + [0xFC, 0x0A, 0xE4]
        func blocks(_ reader: some BlockReader, longest: Int?) throws -> [Block] {
            var (reader, blocks, rest) = (reader, [Block](), mixed[...])
            let decoder = try TextDecoder(.utf8)
            while !rest.isEmpty {
                let count = longest.map { Int.random(in: 1...$0, using: &generator) } ?? rest.count
                reader.read(decoder.decode(Array(rest.prefix(count))), into: &blocks)
                rest = rest.dropFirst(count)
            }
            reader.read(decoder.decode([], isLast: true), into: &blocks)
            reader.finish(into: &blocks)
            return blocks
        }
        #expect(try blocks(HTMLReader(), longest: 9) == blocks(HTMLReader(), longest: nil))
        #expect(try blocks(TextReader(.markdown), longest: 9) == blocks(TextReader(.markdown), longest: nil))
    }

    @Test(
        arguments: [
            ("a.html", Array("<meta charset=iso-8859-15>5 ".utf8) + [0xA4], "5 €"),
            ("a.html", Array("<style-guide>Be brief.</style-guide>".utf8), "Be brief."),
            ("a.md", Array("It begins with %PDF-1.7".utf8), "It begins with %PDF-1.7"),
            ("a.xls", Array("<table><tr><td>Seal<td>5</table>".utf8), "Seal | 5"),
            ("a.txt", Array("From: Ann\nTo: all\nSubject: Keys".utf8), "From: Ann\nTo: all\nSubject: Keys"),
            ("a.txt", bytes("Pump 一 runs.", .utf16LittleEndian), "Pump 一 runs."),
            ("a.log", Array("\u{1B}[1;31mERROR\u{1B}[0m in pump".utf8), "ERROR in pump"),
            ("a.html", Array("10<sup>6</sup> 2<sup>&minus;1</sup> 1<sup>st</sup>".utf8), "10^6 2^−1 1st"),
            ("a.html", Array("<ruby>東<rp>(<rt>とう<rp>)</ruby><ruby>京<rt>きょう</rt></ruby>都".utf8), "東京都"),
        ] as [(String, [UInt8], String)])
    func lookalikesAreReadAsWhatTheyAre(_ name: String, _ bytes: [UInt8], _ text: String) async throws {
        #expect(try await parse(bytes, name).0.map(\.text) == [text])
    }

    @Test func theMarkOfAFootnoteIsNoPartOfItsWord() async throws {
        let page = #"Ulm<a epub:type="noteref">1</a> Basel<sup>2</sup> 3 km<sup>2</sup> км<sup>2</sup>"#
        #expect(try await parse(Array(page.utf8), "a.html").0.map(\.text) == ["Ulm 1 Basel 2 3 km2 км2"])
    }

    @Test func anArchiveIsNotTakenForADocumentWithinIt() async throws {
        let archive = SampleFiles.archive([("password/a.pdf", "%PDF-1.4 endobj")])
        let error = await #expect(throws: DocumentError.self) { try await parse(archive, "a.zip") }
        #expect(error?.message.contains("unpack it") == true)
    }

    @Test(arguments: [
        ("<html><p>?a=1&lang=en&copy=2&sum 3 &copy 2026 &amp b &#65 &sum;", "?a=1&lang=en&copy=2&sum 3 © 2026 & b A ∑"),
        (#"<html xmlns="http://www.w3.org/1999/xhtml"><p>if <![CDATA[a[b[0]] > &c]]]>!"#, "if a[b[0]] > &c]!"),
    ])
    func signsInPagesStay(_ page: String, _ text: String) async throws {
        #expect(try await parse(Array(page.utf8), "a.html").0.map(\.text) == [text])
    }

    @Test(arguments: [
        "```make``` builds it.", "- ```sh\n  # no\n  ```", "1. Run:\n   ```\n   # no\n    ```", "    ```",
        "- Run:\n    ```\n    # no\n  ```", "````\n```\n# no\n````", "```\n    ```\n# no\n```",
    ])
    func headingsFollowCode(_ code: String) async throws {
        let (blocks, _) = try await parse(Array("# One\n\n\(code)\n\n# Two\n".utf8), "a.md")
        #expect(blocks.filter { $0.level != nil }.map(\.text) == ["One", "Two"])
    }
}
