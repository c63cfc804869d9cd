/// Why an MCP server gave no result.
public struct MCPError: Error, Sendable, Hashable, CustomStringConvertible {
    /// New kinds may be added; switch with a default.
    public enum Kind: Sendable, Hashable {
        /// The program could not be started, or the URL could not be reached.
        case unreachable
        /// The server ended, or closed the connection, before it answered.
        case ended
        case timedOut
        /// The server answered with an error.
        case refused
        /// The server does not speak the protocol, or none of its revisions that are known here.
        case notUnderstood
        case cancelled
        /// The client was closed.
        case closed
        /// What the caller asked for does not fit the server.
        case invalid
    }

    public var kind: Kind
    public var message: String
    /// Whether the server may have acted on the request.
    public var mayHaveActed: Bool
    /// The server's answer, if it was one of JSON-RPC.
    var answer: RPCError?

    package init(_ kind: Kind, _ message: String, mayHaveActed: Bool) {
        self.kind = kind
        self.message = message
        self.mayHaveActed = mayHaveActed
    }

    init(_ answer: RPCError) {
        self.init(
            .refused, "the server refused: \(answer.message) (\(answer.code.rawValue))",
            mayHaveActed: !answer.code.isBeforeWork)
        self.answer = answer
    }

    public var description: String { message }
}
