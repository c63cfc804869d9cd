import HoldfastHTTP

/// `POST https://shop.example/orders/{order}/refunds`: the method and the address of a request.
struct RequestLine: Sendable, Hashable {
    let method: HTTPMethod
    /// Scheme, host and port, where no argument may stand: a model must not choose whom a secret is sent to.
    let origin: Template
    /// The path and the query, from the first slash.
    var target: Template

    init(_ text: String) throws(Template.Mistake) {
        let words = text.split(separator: " ", omittingEmptySubsequences: true)
        guard words.count == 2 else {
            throw Template.Mistake(message: "a method and a URL are expected, such as GET https://shop.example/orders")
        }
        guard let method = HTTPMethod(rawValue: words[0].uppercased()) else {
            let known = HTTPMethod.allCases.map(\.rawValue)
            throw Template.Mistake(
                message: "'\(words[0])' is not a method; \(Spelling.advice(for: String(words[0]), in: known))")
        }
        self.method = method
        let url = words[1]
        let isAbsolute = ["http://", "https://", "${"].contains { url.hasPrefix($0) }
        guard isAbsolute else {
            throw Template.Mistake(
                message: "the URL must begin with https://, http:// or a variable such as ${SHOP_URL}")
        }
        let host = url.firstRange(of: "://")?.upperBound ?? url.startIndex
        let path = url[host...].firstIndex { "/?#".contains($0) } ?? url.endIndex
        origin = try Template(String(url[..<path]))
        guard origin.arguments.isEmpty else {
            throw Template.Mistake(message: "an argument may stand in the path and the query only, not in the host")
        }
        guard origin.contextNames.isEmpty else {
            throw Template.Mistake(message: "the context may stand in the path and the query only, not in the host")
        }
        guard !url[host..<path].contains("@") else {
            throw Template.Mistake(
                message: "a password does not belong in the URL: send the header Authorization with a variable")
        }
        target = try Template(String(url[path...].prefix { $0 != "#" }))
    }
}
