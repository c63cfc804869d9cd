import CFileFormats
import Foundation
import HoldfastProcess
import Testing

/// Files as people have them, made for these tests.
enum SampleFiles {
    /// A PDF file with a line of text on each page. A page whose text is empty is like a scanned one.
    static func pdf(pages: [String]) -> [UInt8] {
        var objects = ["<< /Type /Catalog /Pages 2 0 R >>"]
        let kids = pages.indices.map { "\(4 + 2 * $0) 0 R" }.joined(separator: " ")
        objects.append("<< /Type /Pages /Kids [\(kids)] /Count \(pages.count) >>")
        objects.append("<< /Type /Font /Subtype /Type1 /BaseFont /Helvetica >>")
        for (index, text) in pages.enumerated() {
            let content = text.isEmpty ? "0 0 100 100 re f" : "BT /F1 12 Tf 72 720 Td (\(text)) Tj ET"
            objects.append(
                "<< /Type /Page /Parent 2 0 R /MediaBox [0 0 612 792] /Contents \(5 + 2 * index) 0 R "
                    + "/Resources << /Font << /F1 3 0 R >> >> >>")
            objects.append("<< /Length \(content.utf8.count) >>\nstream\n\(content)\nendstream")
        }
        var file = "%PDF-1.4\n"
        var places: [Int] = []
        for (index, object) in objects.enumerated() {
            places.append(file.utf8.count)
            file += "\(index + 1) 0 obj\n\(object)\nendobj\n"
        }
        let start = file.utf8.count
        file += "xref\n0 \(objects.count + 1)\n0000000000 65535 f \n"
        for place in places { file += String(format: "%010d 00000 n \n", place) }
        file += "trailer\n<< /Size \(objects.count + 1) /Root 1 0 R >>\nstartxref\n\(start)\n%%EOF\n"
        return Array(file.utf8)
    }

    /// A file that pandoc writes: `docx`, `odt`, `epub` or `rtf`.
    static func office(_ markdown: String, format: String, in directory: String) async throws -> [UInt8] {
        let (source, target) = ("\(directory)/source.md", "\(directory)/made.\(format)")
        try markdown.write(toFile: source, atomically: true, encoding: .utf8)
        var command = Command("pandoc", ["--standalone", "--metadata", "title=x", source, "--output", target])
        command.error = .null
        #expect(await (try ChildProcess.start(command)).wait() == .exited(0))
        return Array(try Data(contentsOf: URL(filePath: target)))
    }

    /// A ZIP archive with these texts.
    static func archive(_ files: [(name: String, text: String)]) -> [UInt8] {
        func bytes(_ number: Int, _ count: Int) -> [UInt8] { (0..<count).map { UInt8(number >> (8 * $0) & 0xFF) } }
        var (data, list): ([UInt8], [UInt8]) = ([], [])
        for file in files {
            let (name, text) = (Array(file.name.utf8), Array(file.text.utf8))
            // Version, flags, no compression, time, the checksum, both sizes, and the lengths of the name and the rest.
            let checksum = Int(crc32(0, text, uInt(text.count)))
            let common = bytes(20, 10) + [checksum, text.count, text.count, name.count].flatMap { bytes($0, 4) }
            list += [0x50, 0x4B, 1, 2, 20, 0] + common + bytes(0, 10) + bytes(data.count, 4) + name
            data += [0x50, 0x4B, 3, 4] + common + name + text
        }
        return data + list + [0x50, 0x4B, 5, 6] + bytes(0, 4) + bytes(files.count, 2) + bytes(files.count, 2)
            + bytes(list.count, 4) + bytes(data.count, 4) + bytes(0, 2)
    }

    static let page = """
        <!DOCTYPE html>
        <html><head><title>Pumps &amp; valves</title><script>var a = "<p>hidden</p>";</script>
        <style>p { color: red }</style></head>
        <body><nav><ul><li><a href="/">Home menu</a></li></ul></nav>
        <!-- <p>a comment</p> -->
        <h1>Pump <em>P&#8209;7</em></h1>
        <p>It delivers 3&nbsp;m&sup3;/h if the pressure is &lt; 4 bar,
           and a < b.</p>
        <h2>Parts</h2>
        <table><tr><th>Part</th><th>Price</th></tr><tr><td>Seal</td><td>5 &euro;</td></tr></table>
        <ul><li>one</li><li><p>two</p></li></ul>
        <pre>line 1
          line 2</pre>
        </body></html>
        """

    static let mail = """
        Return-Path: <ann@example.com>
        From: =?utf-8?q?Ann_M=C3=BCller?= <ann@example.com>
        To: bob@example.com
        Subject: =?iso-8859-1?Q?Angebot_f=FCr_?=
         =?iso-8859-1?Q?Pumpen?=
        Date: Tue, 3 Mar 2026 10:00:00 +0100
        MIME-Version: 1.0
        Content-Type: multipart/mixed; boundary="outer"

        --outer
        Content-Type: multipart/alternative; boundary=inner

        --inner
        Content-Type: text/plain; charset=iso-8859-1
        Content-Transfer-Encoding: quoted-printable

        Der Preis betr=E4gt 120 Euro, und die Lieferung dauert vier=
         Wochen.
        --inner
        Content-Type: text/html

        <p>Der <b>Preis</b> betr&auml;gt 120 Euro, und die Lieferung dauert vier Wochen.</p>
        --inner--
        --outer
        Content-Type: text/csv; name="preise.csv"
        Content-Disposition: attachment; filename="preise.csv"
        Content-Transfer-Encoding: base64

        RGljaHR1bmcsNQpWZW50aWwsMTIK
        --outer
        Content-Type: application/zip
        Content-Disposition: attachment; filename="bilder.zip"
        Content-Transfer-Encoding: base64

        UEsDBAoAAAAAAA==
        --outer
        Content-Type: application/pgp-signature; name="signature.asc"
        Content-Disposition: attachment; filename="signature.asc"

        -----BEGIN PGP SIGNATURE-----
        --outer--
        """
}
