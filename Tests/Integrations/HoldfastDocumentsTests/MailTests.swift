import TestTags
import Testing

@testable import HoldfastDocuments

/// Mails and mailboxes as mail programs and scripts write them.
@Suite("Mails", .timeLimit(.minutes(1))) struct MailTests {
    @Test(arguments: ["mail.eml", "no-suffix"], ["\r\n", "\r"]) func mail(_ name: String, lineEnd: String) async throws
    {
        let (blocks, summary) = try await parse(Array(SampleFiles.mail.replacing("\n", with: lineEnd).utf8), name)
        #expect(summary.title == "Angebot für Pumpen")
        #expect(
            blocks.map(\.text) == [
                "Angebot für Pumpen",
                "From: Ann Müller <ann@example.com>\nTo: bob@example.com\nDate: Tue, 3 Mar 2026 10:00:00 +0100",
                "Der Preis beträgt 120 Euro, und die Lieferung dauert vier Wochen.", "Attachment preise.csv",
                "Dichtung,5\nVentil,12", "Attachment bilder.zip",
            ])
        #expect(summary.remark?.contains("bilder.zip was left out: it is an archive") == true)
    }

    @Test func aBoundaryMayBeginLikeAnother() async throws {
        func part(_ type: String, _ body: String) -> String { "Content-Type: \(type)\n\n\(body)\n" }
        let inner = "--p1\n\(part("text/plain", "One"))--p1\n\(part("text/plain", "Two"))--p1--"
        let mail = part(
            "multipart/mixed; boundary=p",
            "--p\n\(part("multipart/mixed; boundary=p1", inner))--p \n\(part("text/plain", "Three"))--p--\nEnd")
        let (blocks, _) = try await parse(Array(mail.utf8), "a.eml")
        #expect(blocks.map(\.text) == ["A mail without a subject", "One", "Two", "Three"])
    }

    @Test(arguments: ["", "\r", " \r\n"]) func theOtherFormOfAMailCountsIfThePlainOneIsBlank(_ blank: String)
        async throws
    {
        let mail = """
            From: ann@example.com\r
            Subject: Pumps\r
            Date: Tue, 3 Mar 2026 10:00:00 +0100\r
            Content-Type: multipart/alternative; boundary=b\r
            \r
            --b\r
            Content-Type: text/plain\r
            \r
            \(blank)\r
            --b\r
            Content-Type: text/html\r
            \r
            <p>Open the valve.</p>\r
            --b--\r

            """
        #expect(try await parse(Array(mail.utf8), "mail.eml").0.last?.text == "Open the valve.")
    }

    @Test func mailbox() async throws {
        let mails = (1...3).map { "From a@b Tue Mar  3\nFrom: a@b\nSubject: Mail \($0)\nTo: c@d\n\nText \($0)\n\n" }
        let (blocks, _) = try await parse(Array(mails.joined().utf8), "archive.mbox")
        #expect(blocks.filter { $0.level == 1 }.map(\.text) == ["Mail 1", "Mail 2", "Mail 3"])
        #expect(blocks.map(\.text).filter { $0.hasPrefix("Text") } == ["Text 1", "Text 2", "Text 3"])
    }

    private static func multipart(_ kind: String, _ parts: String...) -> String {
        "Content-Type: multipart/\(kind); boundary=\(kind)\n\n" + parts.map { "--\(kind)\n\($0)\n" }.joined()
    }

    @Test func attachmentsOfAppleMailAreReadInTheirOwnEncoding() async throws {
        let file = """
            Content-Type: text/plain; charset=iso-8859-2
            Content-Disposition: attachment; filename*=iso-8859-1''K%FCndigung.txt
            Content-Transfer-Encoding: quoted-printable

            =A3=F3d=BC
            """
        let forms = Self.multipart(
            "alternative", "\nHello", Self.multipart("mixed", "Content-Type: text/html\n\nHello", file))
        let (blocks, _) = try await parse(Array("Subject: =?windows-1255?Q?=E0=FA?=\n\(forms)".utf8), "a.eml")
        #expect(blocks.map(\.text) == ["\u{5D0}\u{5EA}", "Hello", "Attachment Kündigung.txt", "Łódź"])
    }

    @Test func aDigestHasMailsAndMayBeSavedAsUTF16() async throws {
        let mail = "Subject: A\n" + Self.multipart("digest", "\nSubject: B\nContent-Transfer-Encoding: base64\n\nSGk=")
        let (blocks, _) = try await parse([0xFF, 0xFE] + mail.utf8.flatMap { [$0, 0] }, "a.eml")
        #expect(blocks.map(\.text) == ["A", "Attachment mail.eml", "B", "Hi"])
    }

    @Test(arguments: [7, 1024, 100_000]) func aSentenceWithFromBeginsNoMail(pieceSize: Int) {
        let mails = (0..<60).map { "Subject: \($0)\n\nFrom now on\nhttp://a.example/ counts.\n" }
        let bytes = Array(mails.map { "From a\n" + $0 }.joined().utf8)
        var mailbox = MailboxSplitter()
        var found = stride(from: 0, to: bytes.count, by: pieceSize).flatMap {
            mailbox.add(Array(bytes[$0...].prefix(pieceSize)))
        }
        found += mailbox.add([], isLast: true)
        #expect(found.map { String(decoding: $0, as: UTF8.self) } == mails)
    }

    @Test(arguments: [
        (multipart("alternative", "Content-Type: text/html\n\nLunch", "Content-Type: text/calendar\n\nBEGIN"), "Lunch"),
        ("Content-Type: text/plain; charset=iso-8859-2\n\nŁódź", "Łódź"),
        ("Content-Type: text/plain; charset=iso-8859-15\nContent-Disposition: attachment\n\nMärz", "März"),
        ("Content-Type: text/plain; format=flowed; delsp=yes\n\n会 \r\n議 a  \nb", "会議 a b"),
    ])
    func theTextOfAMailIsFound(_ mail: String, _ text: String) async throws {
        #expect(try await parse(Array(mail.utf8), "a.eml").0.last?.text == text)
    }

    private func texts(_ mail: String, _ name: String = "a.eml") async throws -> [String] {
        try await parse(Array(mail.utf8), name).0.dropFirst().map(\.text)
    }

    @Test(arguments: [
        ("Open your 2 items.", "Cable<p>2<p>Oil it.", ["Cable", "2", "Oil it."]),
        ("We are at 2 High Street for 30 days.", "Cable<p>2<p>We are at 2 High Street for 30 days.", ["Cable", "2"]),
    ])
    func thePlainFormHidesNoText(_ plain: String, _ html: String, _ added: [String]) async throws {
        let mail = Self.multipart("alternative", "\n\(plain)", "Content-Type: text/html\n\n\(html)")
        #expect(try await texts(mail) == [plain] + added)
    }

    @Test func anInvitationHasItsTimeAndPlace() async throws {
        let event = "DTSTART:1601\nBEGIN:VEVENT\nDTSTART:20260303T1000\nLOCATION:Ro\n om 4\nUID:7"
        let mail = Self.multipart("alternative", "\nLunch", "Content-Type: text/calendar\n\n\(event)")
        #expect(try await texts(mail) == ["Lunch", "DTSTART:20260303T1000\nLOCATION:Room 4"])
    }

    @Test func textBehindAnAttachmentIsNoPartOfIt() async throws {
        let mail = Self.multipart("mixed", "\nOne", "Content-Disposition: attachment; filename=a.txt\n\nFile", "\nTwo")
        #expect(try await texts(mail) == ["One", "Two", "Attachment a.txt", "File"])
    }

    @Test func headersAsProgramsWriteThem() async throws {
        let mail = "Subject: =?utf-8?Q?Gr=C3?= =?UTF-8?B?tsOfZQ?= 4\nTo: a@b\nTo: c@d\nBcc: e@f\n\n"
        #expect(try await parse(Array(mail.utf8), "a.eml").0.map(\.text) == ["Größe 4", "To: a@b\nTo: c@d\nBcc: e@f"])
    }

    @Test(arguments: [
        ("Content-Transfer-Encoding: base64\n\nSGk", "a.eml", "Hi"),
        ("Content-Type: text/plain; charset=iso-2022-jp\n\n\u{1B}$B-!2q5D\u{1B}(B", "a.eml", "①会議"),
        ("From: a\nTo: b\nSubject: =?utf-8?Q?a?=\n\nHi", "mail", "Hi"),
        (multipart("alternative", "\nHi", "Content-Type: text/markdown\n\n*Hi*"), "a.eml", "Hi"),
        (multipart("alternative", "\n点検して\nください", "Content-Type: text/html\n\n点検してください"), "a.eml", "点検して\nください"),
        ("Content-Type: text/plain; charset=utf-8\n\nGrüße\0 an alle", "a.eml", "Grüße an alle"),
        ("Content-Type: text/plain; charset=utf-8\n\nThank you\0", "a.eml", "Thank you"),
        ("Content-Type: multipart/mixed; boundary=lost\n\nHi", "a.eml", "Hi"),
        ("14   \nSubject: A\n\nHi<plist>notes</plist>", "1.emlx", "Hi"),
        ("MIME-Version: 1.0\nContent-Type: text/html\n\n<p>Hi", "page", "Hi"),
    ])
    func theBodyIsAllTheText(_ mail: String, _ name: String, _ text: String) async throws {
        #expect(try await texts(mail, name).filter { !$0.hasPrefix("From: ") } == [text])
    }

    @Test(.lane(.slow)) func aMailWithAnUnencodedPDFIsNoPDF() async throws {
        let mail = "MIME-Version: 1.0\n" + Self.multipart("mixed", "\nHi", "Content-Type: application/pdf\n\n")
        let bytes = Array(mail.utf8.dropLast()) + SampleFiles.pdf(pages: ["Wear gloves"])
        #expect(
            try await parse(bytes).0.dropFirst().map(\.text) == ["Hi", "Attachment application/pdf", "Wear gloves"])
    }

    @Test func aDeletedMailIsLeftOut() async throws {
        let mails = ["0009", "0001"].map { "From - Tue Mar  3\nX-Mozilla-Status: \($0)\nSubject: \($0)\n\n" }
        #expect(try await parse(Array(mails.joined().utf8), "a.mbox").0.map(\.text) == ["0001"])
    }

    @Test func anEncryptedMailIsNamed() async throws {
        let (_, summary) = try await parse(Array(Self.multipart("encrypted", "\nVersion: 1").utf8), "a.eml")
        #expect(summary.remark == "a mail is encrypted: save it decrypted")
    }

    @Test func aMissingProgramIsNamedBeforeOtherRemarks() async throws {
        let files = Array(repeating: "H4sIAAAA", count: 11) + ["0M8R4AAAAAA="]
        let mails = files.map {
            "From a\nSubject: a\nContent-Type: application/x\nContent-Transfer-Encoding: base64\n\n\($0)\n"
        }
        let programs = ReadingPrograms(libreOffice: "missing")
        let (_, summary) = try await parse(Array(mails.joined().utf8), "a.mbox", programs: programs)
        #expect(summary.remark?.contains(DocumentParser.absence) == true)
    }

    @Test(arguments: [
        ("T25lIA==\r\ndHdvLg==", "One two."), ("T25lIHR3by4", "One two."), ("T25lIHR3b", "One tw"),
        ("T25lIHR3\nby4h\n____________\nThe list", "One two.!"), ("T25lIHR3by4=\n\nSent by the list", "One two."),
        ("T25lIHR3by4gT25lIHR3!\n by4=", "One two. One two."), ("It is not coded.", "It is not coded."),
    ])
    func base64AsMailsHaveIt(_ body: String, _ text: String) async throws {
        let mail = "Content-Type: text/plain\nContent-Transfer-Encoding:\n base64\n\n\(body)\n"
        #expect(try await parse(Array(mail.utf8), "a.eml").0.last?.text == text)
    }

    @Test(arguments: [
        ("euc-jp", [0xAD, 0xA1, 0xB2, 0xF1], "①会"), ("iso-8859-9", [0x80, 0xFD], "€ı"),
        ("tis-620", [0x93, 0xA1], "“ก"), ("x-mac-roman", [0x9F, 0xA7], "üß"),
    ])
    func charsetsAreReadAsProgramsMeanThem(_ name: String, _ bytes: [UInt8], _ text: String) async throws {
        let mail = Array("Content-Type: text/plain; charset=\(name)\n\n".utf8) + bytes + [0x0A]
        #expect(try await parse(mail, "a.eml").0.last?.text == text)
    }
}
