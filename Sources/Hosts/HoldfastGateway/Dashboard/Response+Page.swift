import HTTPTypes
import Hummingbird
import NIOCore

extension Response {
    /// A page of the dashboard. It may load scripts and styles from the gateway only, and contain none.
    init(page: Markup, under base: BasePath, status: HTTPResponse.Status = .ok) {
        self.init(
            status: status,
            headers: [
                .contentType: "text/html; charset=utf-8",
                .contentSecurityPolicy: "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
                    + "connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
                // Without a referrer, browsers do not say in Origin whose page sends a form.
                .referrerPolicy: "same-origin",
            ], body: ResponseBody(byteBuffer: ByteBuffer(string: base.added(to: page))))
    }

    /// The answer to a form: the browser shows the page with the form again.
    ///
    /// - Parameter fallback: The page to show if the browser does not say where it comes from.
    init(backFrom call: Call, under base: BasePath, or fallback: String) {
        let page = call.request.headers[.referer] ?? ""
        let own = ["http", "https"].map { "\($0)://\(call.request.head.authority ?? "")/" }.first(where: page.hasPrefix)
        self.init(local: own.map { base.removed(from: "/" + page.dropFirst($0.count)) } ?? fallback)
    }

    /// Sends the browser to a page of this gateway. Anything else becomes the first page.
    init(local path: String) {
        let isLocal = path.first == "/" && path.dropFirst().first != "/" && path.dropFirst().first != "\\"
        let isPlain = path.utf8.allSatisfy { (0x21...0x7E).contains($0) }
        self.init(status: .seeOther, headers: [.location: isLocal && isPlain ? path : "/"])
    }
}
