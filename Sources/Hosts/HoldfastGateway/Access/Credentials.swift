import HTTPTypes

/// Where a request has its token: in `Authorization` from programs, in a cookie from browsers.
enum Credentials {
    static let cookie = "holdfast"

    static func secret(in headers: HTTPFields) -> String? {
        if let authorization = headers[.authorization] {
            let words = authorization.split(separator: " ")
            guard words.count == 2, words[0].lowercased() == "bearer" else { return nil }
            return String(words[1])
        }
        for field in headers[values: .cookie] {
            for pair in field.split(separator: ";") {
                let parts = pair.split(separator: "=", maxSplits: 1)
                if parts.count == 2, parts[0].drop(while: { $0 == " " }) == cookie { return String(parts[1]) }
            }
        }
        return nil
    }

    /// The value of `Set-Cookie` that begins a session of a browser, or ends it.
    /// - Parameter isSecure: Whether the browser uses HTTPS.
    static func setCookie(_ secret: String?, isSecure: Bool, under base: BasePath) -> String {
        "\(cookie)=\(secret ?? ""); Path=\(base.text.isEmpty ? "/" : base.text); HttpOnly; SameSite=Strict; "
            + "Max-Age=\(secret == nil ? 0 : 12 * 3600)" + (isSecure ? "; Secure" : "")
    }
}
