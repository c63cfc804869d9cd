@testable import HoldfastDocuments

extension Parser {
    static let documents = [
        Parser("text", ["One.\r\nTwo\rthree\n\n\u{0C}Four 1-\nzwei. 東京は。"]) { blocks(of: $0, TextReader(.plain)) },
        Parser("pages", ["One\u{0C}\u{0C}Three\n\u{0C}"]) { blocks(of: $0, TextReader(.pages)) },
        Parser(
            "markdown",
            ["---\ntitle: \"A\"\n---\n# One\n\ntext\n===\n```\n# code\n```\n- item\n\nTwo\n---\n"]
        ) { blocks(of: $0, TextReader(.markdown)) },
        Parser(
            "html",
            [
                "<!doctype html><title>A &amp; B</title><style>p > a {}</style><h1>One</h1><p>3 < 4 &#8364; &nbsp;"
                    + "<a href='x>y'>b</a><nav>no</nav><!-- > --><pre> x\n  y</pre><table><tr><td>1<td>2</table>"
            ]
        ) { blocks(of: $0, HTMLReader()) },
        Parser("encoding", bytes: encodings, encoding),
        Parser(
            "rtf",
            [
                #"{\rtf1\ansi\ansicpg1250{\fonttbl{\f1\fcharset204 A;}}\s1\outlinelevel0 l\u228?\'e4"#
                    + #"\u-10179?\u-8704?\par \trowd\intbl a{\footnote b}\cell\row\pard{\*\x y}\bin2 {}\~\v z}"#
            ]
        ) { bytes in
            _ = RichText.html(bytes)
            return nil
        },
        Parser(
            "open-document",
            [
                "<?xml version='1.0'?><!-- a --><t><text:p a='>'>b<![CDATA[<]]><text:s/>"
                    + "<text:note-body><text:p>c</text:p></text:note-body><draw:object href='o'/></text:p></t>",
                "<math><mfrac><mn>1</mn><msqrt><mi>x</mi></msqrt></mfrac><annotation>a</annotation></math>",
            ]
        ) { bytes in
            _ = try OpenDocumentText.html(bytes) { _ in [] }
            _ = try MathML.line(bytes)
            return nil
        },
        Parser("mail", [mail], mail),
        Parser(
            "mailbox",
            ["From a\nTo: b\n\nFrom now on\n\nFrom - Mon Jan  5 10:00:00 2026\n" + String(repeating: "x\n", count: 520)]
        ) { bytes in
            differs(bytes) { pieces in
                var mailbox = MailboxSplitter()
                return pieces.flatMap { mailbox.add(Array($0)) } + mailbox.add([], isLast: true)
            }
        },
    ]

    /// Passages are what is found, so each must fit, and none may be empty.
    private static func blocks(of bytes: [UInt8], _ fresh: some BlockReader) -> String? {
        func read(_ pieces: [ArraySlice<UInt8>]) -> [Block] {
            guard let decoder = try? TextDecoder(.utf8) else { return [] }
            var reader = fresh
            var blocks: [Block] = []
            for piece in pieces { reader.read(decoder.decode(Array(piece)), into: &blocks) }
            reader.read(decoder.decode([], isLast: true), into: &blocks)
            reader.finish(into: &blocks)
            return blocks
        }
        if let difference = differs(bytes, read) { return difference }
        var splitter = Splitter(size: 64)
        var parts: [Splitter.Part] = []
        for block in read([bytes[...]]) { splitter.add(block, into: &parts) }
        splitter.finish(into: &parts)
        for part in parts {
            _ = (SearchText.indexed(part.text), SearchText.query(part.text))
            if part.text.isEmpty { return "an empty passage" }
        }
        return nil
    }

    private static let encodings: [[UInt8]] = [
        [0xFF, 0xFE] + "Größe".utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] },
        Array("<meta charset=shift_jis>".utf8) + [0x93, 0x8C, 0x8B, 0x9E],
        Array("<?xml version='1.0' encoding='iso-2022-jp'?>".utf8) + [0x1B, 0x24, 0x42, 0x45, 0x6C, 0x1B, 0x28, 0x42],
        Array("Gr".utf8) + [0xF6, 0xDF] + Array("e \u{20AC}".utf8),
    ]

    private static func encoding(_ bytes: [UInt8]) -> String? {
        _ = DocumentFormat(head: bytes, name: "a")
        let encoding = TextEncoding(of: bytes, isPage: true)
        return differs(bytes) { pieces in
            guard let decoder = try? TextDecoder(encoding) else { return [UInt8]() }
            return pieces.flatMap { decoder.decode(Array($0)) } + decoder.decode([], isLast: true)
        }
    }

    private static let mail = [
        "From: =?utf-8?Q?J=C3=B6rg?= <j@a.example>", "To: b@a.example", "Subject: =?iso-8859-1?B?R3L832U=?=", " again",
        #"Content-Type: multipart/mixed; boundary="x""#, "", "--x", "Content-Type: text/plain; charset=utf-8",
        "Content-Transfer-Encoding: quoted-printable", "", "Gr=C3=BC=", "=C3=9Fe", "--x",
        "Content-Type: text/html; name*0*=utf-8''a%20b; name*1=c", "Content-Disposition: attachment",
        "Content-Transfer-Encoding: base64", "", "PGI+", "--x--", "",
    ].joined(separator: "\r\n")

    private static func mail(_ bytes: [UInt8]) -> String? {
        func read(_ part: MailPart, depth: Int) {
            _ = (part.header("subject"), part.header("from"), part.fileName, part.isAttachment, part.encoding)
            if depth < 8, part.type.hasPrefix("multipart/") {
                for part in part.parts { read(part, depth: depth + 1) }
            } else {
                _ = part.unwrappedContent
            }
        }
        read(MailPart(bytes[...]), depth: 0)
        return nil
    }
}
