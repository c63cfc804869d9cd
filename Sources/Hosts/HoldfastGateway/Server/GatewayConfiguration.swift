public import HoldfastAgents
public import HoldfastDocuments

/// Where a gateway listens, who may use it, and its bounds.
public struct GatewayConfiguration: Sendable {
    /// The address to listen on. Beyond the loopback address the gateway needs ``tokens``.
    public var host = "127.0.0.1"
    /// 0 takes a free port.
    public var port = 7700
    /// The names that clients may call the gateway by, beside `localhost` and addresses.
    public var names: [String] = []
    /// Nil lets everyone in who reaches the address.
    public var tokens: AccessTokens?
    public var limits = GatewayLimits()
    /// Keeps clients from internal jobs, and from functions that stand behind an approval.
    public var jobs: JobGuard = JobGuard()
    /// The documents that clients can use. With a library they can also use the facts in the store; nil serves neither.
    public var library: DocumentLibrary?
    /// Whether the store ends with this process. Facts then stay in a file of the library, so that they outlive it.
    package var isStoreTemporary: Bool = false
    /// The path under which a proxy offers the gateway, such as `/holdfast`.
    public var basePath: String = ""
    /// The sites whose pages may use the routes for programs, such as `https://shop.example`.
    public var allowedOrigins: [String] = []
    /// The header field in which a proxy names the person who has signed in. It counts only beside a proxy's token.
    public var userHeader: String = "X-Forwarded-User"

    public init() {}

    /// Checks that other machines cannot use the gateway without a token.
    /// - Throws: ``GatewayError/unprotected(host:)``.
    public func validate() throws(GatewayError) {
        if tokens?.isEmpty ?? true, !HostRule.isLoopback(host) { throw .unprotected(host: host) }
    }
}

/// The bounds of a gateway.
public struct GatewayLimits: Sendable {
    /// Bytes of a request's body.
    public var bodyBytes = 1 << 20
    /// Bytes of a document that a client adds.
    public var documentBytes: Int = 32 << 20
    /// Bytes of a request's header fields together.
    public var headerBytes = 32 << 10
    /// Bytes of a page of a run's journal. A page with one entry may be longer.
    public var journalBytes = 1 << 20
    /// Connections at once. More wait until one is free.
    public var connections = 20_000
    /// Event streams and sockets at once.
    public var streams = 12_000
    /// Requests a second of one token, on average.
    public var requestsPerSecond = 200.0
    /// Requests of one token that may come at once.
    public var burst = 1000
    /// How long one request may wait for news.
    public var longestWait: Duration = .seconds(60)
    /// How long a client may take to read what is sent to it. Then its stream ends.
    public var slowestRead: Duration = .seconds(30)
    /// The time between signs of life on a stream without events.
    public var heartbeat: Duration = .seconds(15)

    public init() {}
}
