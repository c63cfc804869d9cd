import TestTags
import TestWorld
import Testing

@testable import HoldfastDocuments

/// No text gets lost, wherever in the document its author has put it.
@Suite("Office files", .timeLimit(.minutes(1))) struct OfficeFileTests {
    private func texts(_ bytes: [UInt8]) async throws -> [String] { try await parse(bytes).0.map(\.text) }

    private func openDocument(_ text: String, manifest: String = "") -> [UInt8] {
        SampleFiles.archive([
            ("mimetype", "application/vnd.oasis.opendocument.text"), ("META-INF/manifest.xml", manifest),
            ("content.xml", "<?xml version=\"1.0\"?><office:text>\(text)</office:text>"),
        ])
    }

    @Test func openDocumentText() async throws {
        let (blocks, _) = try await parse(
            openDocument(
                """
                <text:tracked-changes><text:deletion><text:p>old</text:p></text:deletion></text:tracked-changes>
                <text:h text:outline-level="2">Care &amp; <text:span>cleaning</text:span></text:h>
                <text:section text:name="columns">
                <text:p>Oil<text:s/>it<text:note><text:note-citation>1</text:note-citation><text:note-body>
                <text:p>Not too much.</text:p></text:note-body></text:note> weekly.</text:p>
                </text:section>
                <text:p>See <draw:frame><draw:text-box><text:p>12 kg</text:p></draw:text-box></draw:frame>it.</text:p>
                <text:list><text:list-item><text:p>one</text:p></text:list-item></text:list>
                <table:table>
                <table:table-header-rows><table:table-row>
                <table:table-cell><text:p>Part</text:p></table:table-cell>
                <table:table-cell><text:p>Price</text:p></table:table-cell>
                </table:table-row></table:table-header-rows>
                <table:table-row>
                <table:table-cell><text:p>Seal</text:p></table:table-cell>
                <table:table-cell><text:p>5</text:p><text:p>euros</text:p></table:table-cell>
                </table:table-row>
                </table:table>
                """))
        #expect(
            blocks.map(\.text) == [
                "Care & cleaning", "Oil it weekly.", "Not too much.", "See it.", "12 kg", "- one", "Part | Price",
                "Seal | 5 euros",
            ])
        #expect(blocks.map(\.level) == [2] + Array(repeating: nil, count: 7))
    }

    @Test func aPasswordIsNamed() async throws {
        let file = openDocument("", manifest: "<manifest:encryption-data/>")
        let error = await #expect(throws: DocumentError.self) { try await parse(file) }
        #expect(error?.message.contains("a password protects it") == true)
    }

    @Test(arguments: [
        ("<!DOCTYPE t [<!ENTITY a SYSTEM 'mimetype'>]><p>&a;</p>", "declares entities"),
        ("<!DOCTYPE t [<!ENTITY a 'b'><!ENTITY c '&a;&a;'>]><p>&c;</p>", "declares entities"),
        (String(repeating: "<p>", count: 1001) + String(repeating: "</p>", count: 1001), "deeper than 1000"),
        ("<t><p>One</p>\n<p>Two", "at line 2"),
    ])
    func unreadableXMLIsNamed(_ xml: String, _ reason: String) async throws {
        let file = SampleFiles.archive([("mimetype", "application/vnd.oasis.opendocument.text"), ("content.xml", xml)])
        #expect(await refusal(file)?.contains(reason) == true)
    }

    @Test func aLongDocumentIsReadToItsEnd() async throws {
        let lines = (1...1000).map { "\($0) & more" }
        let xml = lines.map { "<text:p>\($0.replacing("&", with: "<text:s/>&amp;"))</text:p>" }.joined()
        #expect(try await texts(openDocument(xml)) == lines)
    }

    @Test func anArchiveIsChecked() async throws {
        var file = openDocument("<text:p>5 kg</text:p>")
        #expect(await refusal(file.replacing("5 kg".utf8, with: "6 kg".utf8))?.contains("damaged") == true)
        // The highest byte of the size stands 19 bytes before the name in the list of files.
        file[try #require(file.ranges(of: "content.xml".utf8).last).lowerBound - 19] = 0x10
        #expect(await refusal(file)?.contains("larger than 256 MiB") == true)
    }

    private func refusal(_ file: [UInt8]) async -> String? {
        await #expect(throws: DocumentError.self) {
            try await parse(file, programs: ReadingPrograms(libreOffice: "missing"))
        }?.message
    }

    private static let styles = """
        <w:styles><w:style w:styleId="Titel"><w:name w:val="Title"/></w:style>
        <w:style w:styleId="berschrift2"><w:name w:val="heading 2"/><w:pPr><w:outlineLvl w:val="1"/></w:pPr></w:style>
        <w:style w:styleId="Ours"><w:name w:val="Ours"/><w:basedOn w:val="berschrift2"/></w:style>
        <w:style w:styleId="TOC1"><w:name w:val="toc 1"/></w:style></w:styles>
        """

    @Test func wordText() async throws {
        func paragraph(_ text: String, _ properties: String = "") -> String {
            "<w:p><w:pPr>\(properties)</w:pPr><w:r><w:t xml:space=\"preserve\">\(text)</w:t></w:r></w:p>"
        }
        let box = "<w:txbxContent>\(paragraph("12 kg"))</w:txbxContent>"
        let body = """
            \(paragraph("The pump", "<w:pStyle w:val=\"Titel\"/>"))
            \(paragraph("Care 3", "<w:pStyle w:val=\"TOC1\"/>"))
            \(paragraph("Care", "<w:pStyle w:val='Ours'/>"))
            <w:p><w:r><w:t>Oil</w:t><w:tab/></w:r><w:del><w:r><w:delText>or leave </w:delText></w:r></w:del>
            <w:r><w:t>it</w:t><w:footnoteReference w:id="2"/></w:r>
            <w:hyperlink><w:r><w:t xml:space="preserve"> weekly</w:t></w:r></w:hyperlink>
            <mc:AlternateContent><mc:Choice>\(box)</mc:Choice><mc:Fallback>\(box)</mc:Fallback>
            </mc:AlternateContent><w:r><w:t>.</w:t></w:r></w:p>
            \(paragraph("one", "<w:numPr><w:ilvl w:val=\"0\"/><w:numId w:val=\"3\"/></w:numPr>"))
            <w:tbl><w:tr><w:tc>\(paragraph("Part"))</w:tc><w:tc>\(paragraph("Price"))</w:tc></w:tr></w:tbl>
            """
        // SharePoint numbers the files.
        let (blocks, _) = try await parse(
            SampleFiles.archive([
                ("_rels/.rels", "<R><Relationship Type=\"x/officeDocument\" Target=\"/word/document2.xml\"/></R>"),
                ("word/document2.xml", "<w:document><w:body>\(body)</w:body></w:document>"),
                (
                    "word/_rels/document2.xml.rels",
                    "<R><Relationship Target=\"styles2.xml\" Type=\"x/styles\"/>"
                        + "<Relationship Target=\"footnotes.xml\" Type=\"x/footnotes\"/></R>"
                ),
                ("word/styles2.xml", Self.styles),
                ("word/footnotes.xml", "<w:f><w:footnote w:id=\"2\">\(paragraph("Not too much."))</w:footnote></w:f>"),
            ]))
        #expect(
            blocks.map(\.text) == [
                "The pump", "Care", "Oil it weekly.", "Not too much.", "12 kg", "- one", "Part | Price",
            ])
        #expect(blocks.map(\.level) == [1, 2] + Array(repeating: nil, count: 5))
    }

    @Test(arguments: [
        (#"l\u228?uft, l\uc0\u228 uft\uc1 , l\'e4uft, l\u228\'e4uft"#, ["läuft, läuft, läuft, läuft"]),
        (#"a\b0, b\b0. \u-10179?\u-8704? {\*\unknown x}c\emdash d"#, ["a, b. 😀 c—d"]),
        (#"{\fonttbl{\f0\fcharset0 Arial;}{\f1\fcharset204 Arial;}}\f1\'cf\'f0\f0\'e4 \\ \{\}"#, [#"Прä \ {}"#]),
        (#"See{\super\chftn}{\*\footnote\chftn A note.} it.\par Next{\v hidden}."#, ["See it.", "A note.", "Next."]),
        (#"{\field{\*\fldinst HYPERLINK "https://a.example"}{\fldrslt a link}} here"#, ["a link here"]),
        (
            #"{\stylesheet{\s1\outlinelevel0 heading 1;}}\pard\s1 Top\par"#
                + #"\pard\trowd\intbl A\par B\cell C\cell\row\pard D"#,
            ["Top", "A B | C", "D"]
        ),
        (#"a{\shp{\*\shpinst\shpright40{\sp{\sn x}{\sv 202}}{\shptxt 12 kg\par}}}b"#, ["ab", "12 kg"]),
        (#"{\info{\title x}}{\header x\par}{\pict 0102}a{\pntext 1.\tab}b\bin3 {}}c"#, ["abc"]),
        (#"a\bin9223372036854775807 b"#, ["a"]),
        (#"10{\super 6} or 10\super 3\nosupersub  l"#, ["10^6 or 10^3 l"]),
        (#"\deff1{\fonttbl{\f1\fcharset204 A;}{\f2\fcharset0 B;}}\'cf{\f2\'e4}\'f0\f2\plain\'e8"#, ["Пäри"]),
    ])
    func richText(_ text: String, _ expected: [String]) async throws {
        #expect(try await texts(Array(#"{\rtf1\ansi\ansicpg1252 \#(text)}"#.utf8)) == expected)
    }

    @Test func chaptersOfABook() async throws {
        let book = SampleFiles.archive([
            ("mimetype", "application/epub+zip"),
            ("META-INF/container.xml", "<c><rootfile full-path=\"EPUB/book.opf\"/></c>"),
            (
                "EPUB/book.opf",
                "<package><dc:title>Pumps &amp; valves</dc:title><item id=\"n\" href=\"nav.xhtml\" properties=\"nav\"/>"
                    + "<item id=\"b\" href=\"b.xhtml\"/><item id=\"a\" href=\"../text/a%20b.xhtml\"/>"
                    + "<itemref idref=\"n\"/><itemref idref=\"a\"/><itemref idref=\"b\"/></package>"
            ),
            ("EPUB/nav.xhtml", "<p>Contents</p>"), ("EPUB/b.xhtml", "<p>Second</p>"),
            ("text/a b.xhtml", "<html><head><title>a</title></head><body><h1>First</h1></body></html>"),
        ])
        let (blocks, summary) = try await parse(book)
        #expect(blocks.map(\.text) == ["First", "Second"])
        #expect(summary.title == "Pumps & valves")
    }

    @Test(.lane(.slow), arguments: ["docx", "odt", "rtf"]) func exponentsStayApart(_ format: String) async throws {
        let bytes = try await withTemporaryDirectory {
            try await SampleFiles.office("10^6^ litres", format: format, in: $0)
        }
        #expect(try await texts(bytes).last == "10^6 litres")
    }

    @Test(
        .lane(.slow),
        arguments: [
            ("docx", "(1)/(2)+√(x^(3))+√[3](y)+(n) over (k)"), ("odt", "(1)/(2)+√(x^(3))+(y)^(1/3)+((n) over (k))"),
        ])
    func equationsKeepTheirParts(_ format: String, _ line: String) async throws {
        let bytes = try await withTemporaryDirectory {
            try await SampleFiles.office(
                #"$\frac{1}{2} + \sqrt{x^3} + \sqrt[3]{y} + \binom{n}{k}$"#, format: format, in: $0)
        }
        #expect(try await texts(bytes).last == line)
    }

    @Test func textInAShapeEndsNoParagraph() async throws {
        let shape = "<draw:custom-shape><text:p>12 kg</text:p></draw:custom-shape>"
        #expect(try await texts(openDocument("<text:p>See \(shape)it.</text:p>")) == ["See it.", "12 kg"])
    }

    @Test func anInsertedFileIsNamed() async throws {
        let file = SampleFiles.archive([
            ("word/document.xml", "<w:document><w:p><w:t>Report</w:t></w:p><w:altChunk/></w:document>"),
            ("word/_rels/document.xml.rels", #"<R><Relationship Target="a.html" Type="x/aFChunk"/></R>"#),
        ])
        #expect(try await parse(file).1.remark?.contains("altChunk") == true)
    }

    @Test func symbolsAreWhatTheirFontShows() async throws {
        let word = """
            <w:document><w:p><w:r><w:t>5 </w:t><w:sym w:font="Symbol" w:char="F06D"/><w:t>g </w:t></w:r>
            <w:r><w:rPr><w:rFonts w:ascii="Symbol"/></w:rPr><w:t>&#xF0B3; a &lt; \u{F0E5} ≠</w:t></w:r>
            <w:r><w:t> a </w:t><w:sym w:font="Wingdings" w:char="F0FE"/></w:r></w:p></w:document>
            """
        #expect(try await texts(SampleFiles.archive([("word/document.xml", word)])) == ["5 μg ≥ α < ∑ ≠ a ☑"])
        let open = """
            <style:style style:name="T1"><style:text-properties style:font-name="Symbol1"/></style:style>
            <text:p>5 <text:span text:style-name="T1">\u{F06D}</text:span>g</text:p>
            """
        #expect(try await texts(openDocument(open)) == ["5 μg"])
        let page = """
            <html><p>5 <span style='font-family:Symbol'><span lang=EN>m</span></span>g
            <font face="Symbol">&sup3;</font> 3
            <span style="mso-bidi-font-family:Symbol">a</span> <font face="Wingdings 2">P</font></p></html>
            """
        #expect(try await texts(Array(page.utf8)) == ["5 μg ≥ 3 a ✓"])
        let rich = #"""
            {\rtf1\ansi{\fonttbl{\f0 Segoe UI Symbol;}{\f3\fcharset2{\*\panose 05}Symbol{\*\falt Bookshelf};}}
            \f0 m {\f3 m}g {\f3\u-3917\'b3} {\field{\*\fldinst {SYMBOL 177 \\f "Symbol" \\s 12}}{\fldrslt\f3}}2
             {\field{\*\fldinst SYMBOL 97 \\f "Symbol"}{\fldrslt\f3 a}}\par}
            """#
        #expect(try await texts(Array(rich.utf8)) == ["m μg ≥ ±2 α"])
    }

    @Test func mergedCellsKeepValuesInTheirColumns() async throws {
        let page = """
            <html><table><tr><th colspan=4>Order<tr><td rowspan="2">Seal<td>S<td>40<td>48
            <tr><td>M<td>60<td>71<tr><td COLSPAN='2'>Total</td><td>100<td>119</table></html>
            """
        #expect(
            try await texts(Array(page.utf8)) == [
                "Order", "Seal | S | 40 | 48", "| M | 60 | 71", "Total | | 100 | 119",
            ])
        let word = """
            <w:document><w:tbl><w:tr><w:tc><w:tcPr><w:gridSpan w:val="2"/></w:tcPr><w:p><w:t>Total</w:t></w:p></w:tc>
            <w:tc><w:p><w:t>100</w:t></w:p></w:tc></w:tr></w:tbl></w:document>
            """
        #expect(try await texts(SampleFiles.archive([("word/document.xml", word)])) == ["Total | | 100"])
        let open = """
            <table:table><table:table-row>
            <table:table-cell table:number-columns-spanned="2"><text:p>Total</text:p></table:table-cell>
            <table:covered-table-cell/><table:table-cell><text:p>100</text:p></table:table-cell></table:table-row>
            </table:table>
            """
        #expect(try await texts(openDocument(open)) == ["Total | | 100"])
    }

    @Test func stylesHaveFontsAndSuperscripts() async throws {
        let word = SampleFiles.archive([
            ("word/_rels/document.xml.rels", #"<R><Relationship Target="styles.xml" Type="x/styles"/></R>"#),
            (
                "word/styles.xml",
                #"<s><w:style w:styleId="G"><w:rFonts w:ascii="Symbol"/></w:style>"#
                    + #"<w:style w:styleId="U"><w:vertAlign w:val="superscript"/></w:style>"#
                    + #"<w:style w:styleId="Old"><w:strike/></w:style></s>"#
            ),
            (
                "word/document.xml",
                #"<w:document><w:p><w:r><w:t>10</w:t></w:r><w:r><w:rStyle w:val="U"/><w:t>6</w:t></w:r>"#
                    + #"<w:r><w:rStyle w:val="G"/><w:t> m</w:t></w:r><w:r><w:t>g</w:t></w:r></w:p>"#
                    + #"<w:p><w:pStyle w:val="Old"/><w:r><w:dstrike w:val="0"/><w:t>Void</w:t></w:r></w:p>"#
                    + "</w:document>"
            ),
        ])
        #expect(try await texts(word) == ["10^6 μg", "~~Void~~"])
        let open = """
            <style:style style:name="G"><style:text-properties style:font-name="Symbol"/></style:style>
            <style:style style:name="P" style:parent-style-name="G"/><style:style style:name="Bold"></style:style>
            <text:list-style><style:text-properties style:font-name="Symbol"/></text:list-style>
            <text:p text:style-name="P">a<text:span text:style-name="Bold">b</text:span></text:p>
            <text:p><text:span text:style-name="Bold">5 mg</text:span></text:p>
            """
        #expect(try await texts(openDocument(open)) == ["αβ", "5 mg"])
    }

    @Test func aListStaysInItsCell() async throws {
        let page = "<html><table><tr><td>Pump<td><ul><li>Dry<li>Oil</ul><td>40</table><ul><li>Next</ul></html>"
        #expect(try await texts(Array(page.utf8)) == ["Pump | - Dry - Oil | 40", "- Next"])
    }

    @Test func outlooksCellsStayInTheirRow() async throws {
        let cells = ["Bob", "", "<center>50</center>"].map { "<td><p>\($0)<o:p></o:p></p></td>" }.joined()
        #expect(try await texts(Array("<html><table><tr>\(cells)</tr></table></html>".utf8)) == ["Bob | | 50"])
    }

    @Test func struckTextIsMarked() async throws {
        let word = "<w:p><w:r><w:strike/><w:t>30</w:t></w:r><w:r><w:strike w:val=\"0\"/><w:t>14 days</w:t></w:r></w:p>"
        let open = """
            <style:style style:name="S"><style:text-properties style:text-line-through-style="solid"/></style:style>
            <text:p><text:span text:style-name="S">30</text:span>14 days</text:p>
            """
        for file in [
            Array("<html><p><del>3</del><s>0</s><ins>14</ins> days<s></s></p></html>".utf8),
            Array("<html><del><s>30</s></del>14 days</html>".utf8),
            Array("<html><span style='text-decoration: line-through'><span>3</span>0</span>14 days</html>".utf8),
            Array(#"{\rtf1 {\strike 30}14 days\par}"#.utf8), openDocument(open),
            SampleFiles.archive([("word/document.xml", "<w:document>\(word)</w:document>")]),
        ] {
            #expect(try await parse(file).0 == [Block(text: "~~30~~14 days", hasStruckText: true)])
        }
    }

    @Test(arguments: [
        ("<del><p>a</p><ul><li>b </ul></del><p>c", ["~~a~~", "- ~~b~~", "c"]),
        ("<table><tr><td><s>30<td>14</table><p><del><span>a</del> b", ["~~30~~ | 14", "~~a~~ b"]),
        ("<span style='text-decoration:underline;text-line-through:none'>14</span>", ["14"]),
        ("<s>a</s> <font face=Wingdings>&agrave;</font> b <s><font face=Wingdings>ü</font></s>", ["~~a~~ → b ~~✓~~"]),
        ("<ul><li><del>a<ul><li>b<li>c</ul></del><li>d</ul>", ["- ~~a~~", "- ~~b~~", "- ~~c~~", "- d"]),
        ("<p>a<h2>b</h2><del><p>c<table><tr><td>d<td>e</table></del>f", ["a", "b", "~~c~~", "~~d~~ | ~~e~~", "f"]),
        ("10<span style='vertical-align: super'>6</span> 7", ["10^6 7"]),
        ("Add <m:math><m:mn>1</m:mn><m:mn>2</m:mn></m:math> cup", ["Add", "cup"]),
    ])
    func pagesGetNoNumbersThatTheyDoNotShow(_ page: String, _ expected: [String]) async throws {
        #expect(try await texts(Array("<html>\(page)</html>".utf8)) == expected)
    }

    @Test func aLongParagraphIsCutBetweenWords() async throws {
        let parts = try await texts(Array("<html>\(String(repeating: "valves ", count: 12_000))</html>".utf8))
        #expect(parts.count > 1 && Set(parts.flatMap { $0.split(separator: " ") }) == ["valves"])
    }

    @Test func aTextBoxKeepsItsStyleToItself() async throws {
        let box = #"<w:txbxContent><w:p><w:pStyle w:val="Old"/><w:r><w:t>30</w:t></w:r></w:p></w:txbxContent>"#
        let file = SampleFiles.archive([
            ("word/document.xml", "<w:document><w:p>\(box)<w:r><w:t>14</w:t></w:r></w:p></w:document>"),
            ("word/_rels/document.xml.rels", #"<R><Relationship Target="styles.xml" Type="x/styles"/></R>"#),
            ("word/styles.xml", #"<w:styles><w:style w:styleId="Old"><w:strike/></w:style></w:styles>"#),
        ])
        #expect(try await texts(file) == ["14", "~~30~~"])
        #expect(try await texts(Array(#"{\rtf1 {\strike\striked0 30}14}"#.utf8)) == ["~~30~~14"])
    }
}
