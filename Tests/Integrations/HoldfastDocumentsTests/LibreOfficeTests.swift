import Foundation
import HoldfastProcess
import TestTags
import TestWorld
import Testing

@testable import HoldfastDocuments

@Suite("Files that LibreOffice reads", .timeLimit(.minutes(2))) struct LibreOfficeTests {
    private static let isInstalled = (try? Executable.find("soffice")) != nil
    private static let compoundFile: [UInt8] = [0xD0, 0xCF, 0x11, 0xE0] + Array(repeating: 0, count: 124)

    /// The file that LibreOffice makes of a text in the format `source`.
    private func saved(_ text: String, source: String, as format: String) async throws -> [UInt8] {
        try await withTemporaryDirectory { directory in
            try text.write(toFile: "\(directory)/a.\(source)", atomically: true, encoding: .utf8)
            var command = Command(
                "soffice",
                [
                    "-env:UserInstallation=file://\(directory)/profile", "--headless", "--convert-to", format,
                    "--outdir", directory, "\(directory)/a.\(source)",
                ])
            (command.output, command.error) = (.null, .null)
            #expect(await (try ChildProcess.start(command)).wait() == .exited(0))
            return Array(try Data(contentsOf: URL(filePath: "\(directory)/a.\(format)")))
        }
    }

    private static func flat(_ kind: String, _ body: String, styles: String = "") -> String {
        let names = [
            ("office", "office"), ("table", "table"), ("text", "text"), ("style", "style"), ("draw", "drawing"),
            ("presentation", "presentation"), ("svg", "svg-compatible"),
        ].map { #"xmlns:\#($0)="urn:oasis:names:tc:opendocument:xmlns:\#($1):1.0""# }
        return """
            <?xml version="1.0"?><office:document \(names.joined(separator: " "))
            office:mimetype="application/vnd.oasis.opendocument.\(kind)">
            <office:automatic-styles>\(styles)</office:automatic-styles>
            <office:body><office:\(kind)>\(body)</office:\(kind)></office:body></office:document>
            """
    }

    @Test(.lane(.slow), .enabled(if: isInstalled)) func oldWordFiles() async throws {
        let bytes = try await saved(#"{\rtf1\ansi 10{\super 6} kg\par}"#, source: "rtf", as: "doc")
        #expect(try await parse(bytes).0.map(\.text) == ["10^6 kg"])
    }

    @Test(.lane(.slow), .enabled(if: isInstalled)) func flatTextsKeepTheirHeadings() async throws {
        let file = Self.flat("text", #"<text:h text:outline-level="1">Care</text:h><text:p>Oil it.</text:p>"#)
        #expect(
            try await parse(Array(file.utf8), "a.fodt").0 == [Block(level: 1, text: "Care"), Block(text: "Oil it.")])
    }

    @Test(.lane(.slow), .enabled(if: isInstalled), arguments: ["xlsx", "xls"])
    func sheetsKeepTheirOrderAndWhatDoesNotFitACell(_ format: String) async throws {
        let long = "A seal of rubber that is much wider than its column"
        let sheets = [("Parts", [long, "5"]), ("Empty", []), ("Größen", ["12 kg"])].map { name, cells in
            let row = cells.map { "<table:table-cell><text:p>\($0)</text:p></table:table-cell>" }.joined()
            return #"<table:table table:name="\#(name)"><table:table-row>\#(row)</table:table-row></table:table>"#
        }
        let bytes = try await saved(Self.flat("spreadsheet", sheets.joined()), source: "fods", as: format)
        #expect(try await parse(bytes).0.map(\.text) == ["Parts", "\(long) | 5", "Größen", "12 kg"])
    }

    @Test(.lane(.slow), .enabled(if: isInstalled)) func hiddenSlidesKeepTheirNumbers() async throws {
        let hidden = """
            <style:style style:name="One" style:family="drawing-page">
            <style:drawing-page-properties presentation:visibility="hidden"/></style:style>
            """
        let slides = ["One", "Two"].map {
            """
            <draw:page draw:style-name="\($0)"><draw:frame svg:x="1cm" svg:y="1cm" svg:width="9cm" svg:height="2cm">
            <draw:text-box><text:p>\($0)</text:p></draw:text-box></draw:frame></draw:page>
            """
        }
        let file = Self.flat("presentation", slides.joined(), styles: hidden)
        let (blocks, _) = try await parse(Array(file.utf8), "a.fodp")
        #expect(blocks == [Block(text: "One", page: 1), Block(text: "Two", page: 2)])
    }

    @Test func cellsMayHaveCommasQuotesAndLines() {
        var (reader, blocks) = (SheetReader(name: "Parts"), [Block]())
        for byte in "\"a, \"\"b\"\"\nc\",,5,,\n,,\nlast".utf8 { reader.read([byte], into: &blocks) }
        reader.finish(into: &blocks)
        #expect(blocks.map(\.text) == ["Parts", #"a, "b" c |  | 5"#, "last"])
    }

    @Test func aPasswordOfMicrosoftOfficeIsNamed() async throws {
        let file = Self.compoundFile + "EncryptedPackage\0".utf8.flatMap { [$0, 0] }
        let error = await #expect(throws: DocumentError.self) { try await parse(file) }
        #expect(error?.message.contains("a password protects it") == true)
    }

    /// The child keeps the pipes open, so the reading ends only if the child is killed too.
    @Test func aProgramThatHangsIsKilledWithItsChild() async throws {
        try await withTemporaryDirectory { directory in
            let program = directory + "/soffice"
            let script = Data("#!/bin/sh\nsleep 600 &\nwait\n".utf8)
            #expect(
                FileManager.default.createFile(
                    atPath: program, contents: script, attributes: [.posixPermissions: 0o700]))
            let programs = ReadingPrograms(libreOffice: program, conversionLimit: .milliseconds(200))
            let error = await #expect(throws: DocumentError.self) {
                try await parse(Self.compoundFile, programs: programs)
            }
            #expect(error?.message.contains("has not read it within") == true)
        }
    }
}
