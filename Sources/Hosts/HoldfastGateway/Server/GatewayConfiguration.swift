public import HoldfastAgents
public import HoldfastDocuments
import HoldfastRuntime

/// Where a gateway listens, who may use it, and its bounds.
public struct GatewayConfiguration: Sendable {
    /// The address to listen on. Beyond the loopback address the gateway needs ``tokens``.
    public var host = "127.0.0.1"
    /// 0 takes a free port.
    public var port = 7700
    /// The names that clients may call the gateway by, beside `localhost` and addresses.
    public var names: [String] = []
    /// Nil lets only those in who have ``ownToken``.
    public var tokens: AccessTokens?
    /// The token that allows everything if there are no ``tokens``, because other users of the machine can reach the
    /// loopback address too. It is random by default. ``link(port:)`` gives it to a browser.
    public var ownToken: String = "hf_" + LiveRuntime().randomHex(bytes: 32)
    public var limits = GatewayLimits()
    /// Keeps clients from internal jobs, and from functions that stand behind an approval.
    public var jobs: JobGuard = JobGuard()
    /// The documents that clients can use. With a library they can also use the facts in the store; nil serves neither.
    public var library: DocumentLibrary?
    /// The path under which a proxy offers the gateway, such as `/holdfast`.
    public var basePath: String = ""
    /// The sites whose pages may use the routes for programs, such as `https://shop.example`.
    public var allowedOrigins: [String] = []
    /// The header field in which a proxy names the person who has signed in. It counts only beside a proxy's token.
    public var userHeader: String = "X-Forwarded-User"

    public init() {}

    /// The address for a browser. Without ``tokens`` it has ``ownToken``, and signs the browser in.
    /// - Parameter port: The port on which the gateway listens.
    public func link(port: Int) -> String { url(port: port) + (tokens == nil ? "/sign-in?token=\(ownToken)" : "") }

    package func url(port: Int) -> String { "http://\(host.contains(":") ? "[\(host)]" : host):\(port)" }

    /// Checks that a gateway which other machines can reach has ``tokens``.
    /// - Throws: ``GatewayError/unprotected(host:)``, or ``GatewayError/badToken(_:)`` for a weak ``ownToken``.
    public func validate() throws(GatewayError) {
        guard ownToken.wholeMatch(of: /[A-Za-z0-9_.~-]{16,200}/) != nil else {
            throw .badToken("the gateway's own token needs 16 to 200 letters, digits and _ . ~ -")
        }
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
