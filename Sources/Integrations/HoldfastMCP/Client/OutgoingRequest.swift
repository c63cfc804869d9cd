import HoldfastAgents
import HoldfastHTTP

/// A request to a server, before it has an id.
struct OutgoingRequest: Sendable {
    var method: String
    var parameters: JSONValue
    /// The revision that both sides speak; nil while that is not settled.
    var revision: String?
    /// Arguments that the server wants as HTTP headers too; see ``ParameterHeaders``.
    var headers: [HTTPHeaders.Field] = []
    /// Whether a second request would do no harm.
    var isRepeatable = true
    /// Gets the text of the answer, before the request returns.
    var onAnswer: (@Sendable (JSONSource) -> Void)?
}

/// Carries messages to one server and back.
protocol Transport: Sendable {
    /// False when the server has ended or has forgotten the session.
    var isOpen: Bool { get }
    /// Whether a request was given up, and the server has said nothing since it was sent.
    var isSilent: Bool { get }
    /// How often the server has said that its tools changed.
    var toolChanges: Int { get }
    /// Gets the server's reports of progress.
    var progress: ProgressWatch { get }

    /// Sends a request and waits for the result. Cancelling the caller's task cancels the request.
    func send(_ request: OutgoingRequest) async throws(MCPError) -> JSONValue
    /// Sends a message that has no answer. Does nothing if the server has gone.
    func notify(_ method: String, _ parameters: JSONValue, revision: String?) async
    /// Asks for news of changed tools, where the stateless protocol needs that.
    func subscribe(_ parameters: JSONValue) async
    /// Ends the connection, and the server if it is a program of ours.
    func close() async
    /// As `close`, for a client that was dropped. Does not wait.
    func abandon()
}
