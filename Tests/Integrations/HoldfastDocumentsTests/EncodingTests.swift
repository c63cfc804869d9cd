import Foundation
import HoldfastHTTP
import Testing

@testable import HoldfastDocuments

/// Texts whose encoding is missing, wrong or far from their beginning.
@Suite("Encodings", .timeLimit(.minutes(1))) struct EncodingTests {
    private static let russian = "Привет, это руководство по насосам и клапанам."

    private func read(_ text: String, _ encoding: String.Encoding, _ name: String) async throws -> (String?, String?) {
        let (blocks, summary) = try await parse(Array(try #require(text.data(using: encoding))), name)
        return (blocks.last?.text, summary.remark)
    }

    @Test func dutchIsNoRareEncoding() async throws {
        let text = String(repeating: "De cliënt uit België heeft de reünie in Italië beëindigd. ", count: 4) + "Groet"
        let (read, remark) = try await read(text, .windowsCP1252, "a.txt")
        #expect(read == text && remark == nil)
    }

    @Test(
        arguments: [
            "", "№\n", "Sent <?xml encoding='utf-8'?>\n", "Got <html><head><meta charset=utf-8>\n",

            "From: a@example.com\nSubject: log\n\n",
        ])
    func aGuessIsReported(_ start: String) async throws {
        let log = start + String(repeating: "a line of a log\n", count: 9000) + "\n" + Self.russian
        let (read, remark) = try await read(log, .windowsCP1251, start.hasPrefix("From") ? "a.eml" : "a.txt")
        #expect(read == Self.russian && remark?.contains("guessed to be WINDOWS-1251") == true)
    }

    @Test(arguments: [0, 200_000]) func onlyThePagesOwnDeclarationCounts(_ picture: Int) async throws {
        let head = #"Warning<html><script charset="utf-8"></script><!-- <meta charset=koi8-r> --><meta charset=cp1251>"#
        let page = head + "<img src='\(String(repeating: "A", count: picture))'><p>Насос"
        let (read, remark) = try await read(page, .windowsCP1251, "a.html")
        #expect(read == "Насос" && remark == nil)
    }

    @Test func aDeclarationInASCIIIsNotUTF16() async throws {
        let text = #"<?xml version="1.0" encoding="utf-16"?><name>Müller</name>"#
        #expect(try await read(text, .windowsCP1252, "a.xml").0?.contains("Müller") == true)
    }

    @Test func namesHaveSeveralSpellings() {
        #expect(TextEncoding(declared: "Shift-JIS")?.name == "CP932" && TextEncoding(declared: "ISO8859-1") == .western)
    }

    @Test(arguments: [("\u{1B}$BJV6b\u{1B}(B", "返金"), ("\u{1B}[38:5:196mfull\u{1B}(B\u{1B}[m disk", "full disk")])
    func escapesAreRead(_ text: String, _ shown: String) async throws {
        #expect(try await read(text, .ascii, "a.txt").0 == shown)
    }

    @Test func romanianIsNotWestern() async throws {
        let text = String(repeating: "Bună ziua şi vă mulţumim pentru această comandă în ţară. ", count: 4) + "Salut"
        #expect(try await read(text, .windowsCP1250, "a.txt").0 == text)
    }

    @Test func onlyTextsWithoutACharsetNeedAGuess() async throws {
        let body = Array(try #require(String(repeating: Self.russian, count: 4).data(using: .windowsCP1251)))
        let mail = Array("Subject: a\nContent-Type: text/plain; charset=windows-1251\n\n".utf8) + body
        let (blocks, summary) = try await parse(mail, "a.eml")
        #expect(blocks.last?.text.hasPrefix(Self.russian) == true && summary.remark == nil)
        #expect(try await parse(body, "a.txt").1.remark?.contains("guessed") == true)
    }

    @Test(arguments: [
        (#"{\rtf1\ansicpg1251{\fonttbl{\f0\fcharset0 A;}}\f0 M\'fcller}"#, "Müller"),
        (#"{\rtf1\ansicpg10000 M\'9fller}"#, "Müller"), (#"{\rtf1{\fonttbl{\f0\cpg1251 A;}}\f0 \'c4\'e0}"#, "Да"),
        (#"{\rtf1\ansicpg1252 wei\'df\'85}"#, "weiß…"), (#"{\rtf1\ansicpg65001 \'ce\'bc}"#, "μ"),
        ("Subject: b\nTo: a@example.com\nFrom: =?Windows-1252?Q?Spa=DF=85?=\n\n", "From: Spaß…\nTo: a@example.com"),
        ("Subject: b\nTo: a@example.com\nFrom: =?iso-8859-1?Q?=C5=A0koda?=\n\n", "From: Škoda\nTo: a@example.com"),
        (#"{\rtf1 12\column 34}"#, "12\n34"), ("From: a@example.com\r\r\nSubject: b\r\r\n\r\r\nText\r\r\n", "Text"),
    ])
    func filesFromWindows(_ file: String, _ text: String) async throws {
        #expect(try await read(file, .ascii, "file").0 == text)
    }

    @Test(arguments: [
        ("text/html; charset=ISO-8859-2", "Łó"), ("application/json;charset=ISO-8859-1", "£ó"), ("text/plain", "£ó"),
        ("application/csv; charset='cp1250'", "Łó"),
    ])
    func aServerNamesTheCharset(_ type: String, _ text: String) {
        let response = HTTPResponse(
            head: HTTPHead(status: 200, headers: ["Content-Type": type]), body: [0xA3, 0xF3, 0x20])
        #expect(response.decodedText == text + " ")
    }

    @Test(arguments: [String.Encoding.utf16, .windowsCP1251, .utf8]) func anAnswerNamesItsOwnEncoding(
        _ encoding: String.Encoding
    ) throws {
        let text = #"<?xml version="1.0" encoding="windows-1251"?><a>Доллар</a>"#
        let body = Array(try #require(text.data(using: encoding)))
        #expect(HTTPResponse(head: HTTPHead(status: 200), body: body).decodedText == text)
    }

    @Test(arguments: [
        "«\u{A0}payé\u{A0}»", "„groß“, weiß… schön", "Genève NESTLÉ®", "QUANTITÉ\u{A0}: été", "“SÍ” o «SÌ»",
        "gemäß\u{A0}Artikel", "Até AMANHÃ…", "»weiß« ›Süß‹",
        "à\u{A0}«\u{A0}créé\u{A0}»",
    ])
    func westernLettersAreNoUTF8ByChance(_ text: String) async throws {
        #expect(try await read(text, .windowsCP1252, "a.txt").0 == text)
    }

    @Test(arguments: ["ID为5 в доме", "Müller 返金 € 🙂 5 μg, kΩ, Məmmədov, я в доме"])
    func realUTF8StaysBesideAStrayByte(_ text: String) async throws {
        #expect(try await parse(Array(text.utf8) + [0x20, 0xE9]).0.map(\.text) == [text + " é"])
    }

    @Test func aTableForExcelKeepsItsDeclaration() async throws {
        let table = "<meta charset=windows-1250><table><tr><td>Łódź</table>"
        #expect(try await read(table, .windowsCP1250, "a.xls").0 == "Łódź")
    }

    @Test(arguments: ["", "Content-Type: multipart/mixed; boundary=b\n\n--b\n"])
    func rawHeadersHaveTheCharsetOfTheText(_ outer: String) async throws {
        let mail = "Subject: Возврат\n\(outer)Content-Type: text/plain; charset=windows-1251\n\nСпасибо\n"
        let (blocks, summary) = try await parse(Array(try #require(mail.data(using: .windowsCP1251))), "a.eml")
        #expect(summary.title == "Возврат" && blocks.last?.text == "Спасибо")
    }

    @Test func aRawHeaderLeavesThoseInUTF8Alone() async throws {
        let mail = Array("Subject: Возврат\nContent-Type: text/plain; charset=windows-1251\nX-Report: ".utf8)
        #expect(try await parse(mail + [0xC4, 0xE0, 0x0A, 0x0A, 0xC4], "a.eml").1.title == "Возврат")
    }
}
