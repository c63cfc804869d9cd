import HTTPTypes
import Hummingbird

/// The path under which a proxy offers the gateway, such as `/holdfast`. Routes and pages know nothing of it: it is
/// taken off requests, and put before the addresses in answers.
struct BasePath: Sendable {
    /// Empty, or with a slash at its beginning and none at its end.
    let text: String

    init(_ path: String) { text = path.split(separator: "/").map { "/\($0.description.pathPart)" }.joined() }

    /// An address without this path. One that does not begin with it stays, so probes can ask the gateway directly.
    func removed(from address: String) -> String {
        guard !text.isEmpty, address.hasPrefix(text) else { return address }
        let rest: Substring = address.dropFirst(text.count)
        if rest.first == "/" { return String(rest) }
        return rest.isEmpty || rest.first == "?" ? "/" + rest : address
    }

    func removed(from request: Request) -> Request {
        guard !text.isEmpty else { return request }
        var head: HTTPRequest = request.head
        head.path = head.path.map(removed)
        return Request(head: head, body: request.body)
    }

    /// Users' text has no quotation marks in markup, so only the page's own addresses change.
    func added(to page: Markup) -> String {
        guard !text.isEmpty else { return page.html }
        return ["href=\"", "action=\"", "src=\""].reduce(page.html) { $0.replacing($1 + "/", with: "\($1)\(text)/") }
    }
}
