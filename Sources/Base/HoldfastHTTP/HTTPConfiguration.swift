/// The limits and options of an `HTTPClient`.
public struct HTTPConfiguration: Sendable {
    /// The maximum time to resolve the name, connect and complete the TLS handshake.
    public var connectTimeout: Duration = .seconds(10)
    /// The maximum time without any byte sent or received. Time in which the reader pauses the transfer does not count.
    public var stallTimeout: Duration = .seconds(60)
    /// The maximum time for the whole exchange, including the wait in the client's queue. A request can set its own.
    public var totalTimeout: Duration = .seconds(300)

    /// The maximum size of the header lines of one response in bytes, including those of redirects.
    public var headerLimit = 64 << 10
    /// The maximum size of the body of one response in bytes. A request can set its own.
    public var bodyLimit = 16 << 20
    /// The number of bytes of a streamed body that can wait for the reader; the transfer pauses before there are more.
    /// One read from the network (16 KiB) is always accepted, and libcurl holds another. If the server compresses the
    /// body although it was asked not to, a read can decode to 16 MiB.
    public var bufferLimit = 128 << 10

    /// The maximum number of simultaneous requests, 1 to 10000.
    public var maxConcurrent = 64
    /// The maximum number of requests that wait in the client's queue. Further requests are refused as `overloaded`.
    public var maxWaiting = 1024

    /// The maximum number of redirects to follow; with 0 the redirect itself is returned. Only GET and HEAD requests
    /// are redirected, because the caller must decide whether to send a body to another address. libcurl removes
    /// `Authorization` when the host changes.
    public var maxRedirects = 0
    /// Whether to verify certificates and host names.
    public var verifiesTLS = true
    /// A PEM file of certificate authorities to trust instead of the system's, or those of `SSL_CERT_FILE`.
    public var certificateAuthorities: String?
    /// Whether to use the proxies named in the environment: `http_proxy`, `https_proxy` and `no_proxy`.
    public var usesProxyFromEnvironment = true
    /// Whether to connect to addresses that are not public (loopback, private, link-local, …). Set it to false for URLs
    /// from untrusted sources. The client then checks each address after resolving the name and directly before
    /// connecting, so a name whose address changes cannot bypass the check. It also uses no proxy.
    public var allowsInternalAddresses = true
    /// The `User-Agent` for requests that do not set their own; nil for none.
    public var userAgent: String? = "holdfast"

    public init() {}
}
