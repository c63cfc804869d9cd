/// The bounds of an ``MCPClient``.
public struct MCPLimits: Sendable, Hashable {
    /// How long a server may take to start. Some programs are downloaded first.
    public var start: Duration = .seconds(60)
    /// How long one call of a tool may take. After that it is cancelled, and its outcome is unknown.
    public var call: Duration = .seconds(60)
    /// How long a call may take while the server reports progress. Then ``call`` limits the time between two reports.
    /// Nil gives no more time for progress.
    public var callWithProgress: Duration?
    /// How long a server may take for everything else, for example to list its tools.
    public var reply: Duration = .seconds(15)
    /// How long a program may take to end after its input was closed, and again after SIGTERM.
    public var end: Duration = .seconds(2)
    /// The most bytes in one message of the server.
    public var message = 16 << 20
    /// The most bytes in a result that a model gets. Longer texts are cut.
    public var result = 256 << 10
    /// The most tools of one server.
    public var tools = 1000

    public init() {}
}
