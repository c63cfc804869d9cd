/// A complete response, with any status. Errors such as 404 and 500 are responses too; only a missing response is an
/// `HTTPError`.
public struct HTTPResponse: Sendable, Hashable {
    public var head: HTTPHead
    /// The body after decoding its content encoding.
    public var body: [UInt8]

    public init(head: HTTPHead, body: [UInt8] = []) {
        self.head = head
        self.body = body
    }

    public var status: Int { head.status }
    public var headers: HTTPHeaders { head.headers }

    /// The body as UTF-8. Invalid sequences are replaced.
    public var text: String { String(decoding: body, as: UTF8.self) }
}
