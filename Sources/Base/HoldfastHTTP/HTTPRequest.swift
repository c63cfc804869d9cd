/// An HTTP request.
public struct HTTPRequest: Sendable {
    public var method: HTTPMethod
    /// An absolute `http` or `https` URL. Credentials in it are sent as basic authentication and never logged.
    public var url: String
    public var headers: HTTPHeaders
    /// The body, sent unchanged. Set the `Content-Type` yourself.
    public var body: [UInt8]?

    /// Whether the server can safely receive the request twice. If so, libcurl sends it again when a reused connection
    /// turns out to be dead before any response. Otherwise the request always uses a new connection, so that it is sent
    /// at most once. The default follows RFC 9110 for the method.
    public var isRepeatable: Bool

    /// The maximum size of the decoded response body in bytes; nil for the client's limit.
    public var bodyLimit: Int?
    /// The maximum time from the call to the last byte of the response, including the wait in the client's queue; nil
    /// for the client's limit.
    public var timeout: Duration?
    /// The longest time in which no byte comes or goes. Nil takes the client's.
    public var stallTimeout: Duration?

    public init(
        _ method: HTTPMethod = .get, _ url: String, headers: HTTPHeaders = [:], body: [UInt8]? = nil,
        isRepeatable: Bool? = nil, bodyLimit: Int? = nil, timeout: Duration? = nil
    ) {
        self.method = method
        self.url = url
        self.headers = headers
        self.body = body
        self.isRepeatable = isRepeatable ?? method.isIdempotent
        self.bodyLimit = bodyLimit
        self.timeout = timeout
    }
}
