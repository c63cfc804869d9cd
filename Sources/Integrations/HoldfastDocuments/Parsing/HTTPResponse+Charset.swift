package import HoldfastHTTP

extension HTTPResponse {
    /// The body as text, in the encoding that its mark, its `Content-Type` or its declaration names. Other bytes count
    /// as Windows-1252.
    package var decodedText: String {
        let head: [UInt8] = Array(body.prefix(ByteSource.pieceSize))
        let isPage: Bool = headers["Content-Type"]?.lowercased().contains("html") ?? true
        let encoding: TextEncoding? =
            TextEncoding(markOf: head) ?? (isUTF8 ? nil : charset ?? TextEncoding.declared(in: head, isPage: isPage))
        return UTF8Repair.text(body(from: encoding))
    }

    /// The body, converted if it is text in another encoding that its `Content-Type` names.
    var bodyInUTF8: [UInt8] {
        // Servers add a charset to other files too.
        let isText: Bool =
            headers["Content-Type"]?.contains(/(?i)^text\/|json|xml|csv/) == true && !body.contains(0)
            && !body.starts(with: "%PDF".utf8) && !body.starts(with: "{\\rtf".utf8)
        return isText && !isUTF8 ? body(from: charset) : body
    }

    /// ISO-2022-JP has only bytes of ASCII.
    private var isUTF8: Bool { TextEncoding.isUTF8(body) && !(charset == .japanese && body.contains(0x1B)) }

    /// Nil for UTF-8 and Latin-1 too, which servers name by default.
    private var charset: TextEncoding? {
        guard let name = headers["Content-Type"]?.firstMatch(of: /(?i)charset\s*=\s*["']?([\w.:-]+)/)?.1 else {
            return nil
        }
        let encoding: TextEncoding = TextEncoding(declared: String(name))
        return encoding == .utf8 ? nil : encoding
    }

    private func body(from encoding: TextEncoding?) -> [UInt8] {
        encoding.flatMap { try? TextDecoder($0) }?.decode(body, isLast: true) ?? body
    }
}
