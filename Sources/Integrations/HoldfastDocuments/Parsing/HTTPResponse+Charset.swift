package import HoldfastHTTP

extension HTTPResponse {
    /// The body as text.
    package var decodedText: String {
        let isPage = headers["Content-Type"]?.lowercased().contains("html") ?? true
        return TextEncoding(of: body, declared: charset, isPage: isPage).text(body)
    }

    /// The body, converted if it is text in another encoding that its `Content-Type` names.
    var bodyInUTF8: [UInt8] {
        // Servers add a charset to other files too.
        let isText: Bool =
            headers["Content-Type"]?.contains(/(?i)^text\/|json|xml|csv/) == true && !body.contains(0)
            && !body.starts(with: "%PDF".utf8) && !body.starts(with: "{\\rtf".utf8)
        return isText && charset != nil ? Array(decodedText.utf8) : body
    }

    private var charset: TextEncoding? {
        let name = headers["Content-Type"]?.firstMatch(of: /(?i)charset\s*=\s*["']?([\w.:-]+)/)?.1
        return name.flatMap { TextEncoding(declared: $0) }?.unlessDefault
    }
}
