/// The reason why there is no complete response, with what is known about the request's effect.
public struct HTTPError: Error, Sendable, Hashable {
    /// What is known about the request's effect on the server.
    public enum Outcome: Sendable, Hashable {
        /// No byte of the request left this machine, so it can safely be sent again.
        case notSent
        /// The server may have processed the request.
        case outcomeUnknown
    }

    /// The phase in which the time limit was exceeded.
    public enum Phase: String, Sendable, Hashable {
        /// The wait in the client's queue.
        case queue
        /// Resolving the name, connecting or the TLS handshake.
        case connect
        /// A transfer in which no byte was sent or received for the stall timeout.
        case stall
        /// The whole exchange.
        case total
    }

    public enum Limit: Sendable, Hashable {
        case headers(bytes: Int)
        case body(bytes: Int)
    }

    public enum Kind: Sendable, Hashable {
        case badURL(String)
        case badHeader(name: String, reason: String)
        case resolve(String)
        case connect(String)
        case tls(String)
        case timeout(Phase)
        case tooLarge(Limit)
        case tooManyRedirects(limit: Int)
        /// The queue of the client is full.
        case overloaded(limit: Int)
        /// The connection ended before the response was complete.
        case connectionLost(String)
        /// The response is not valid HTTP.
        case protocolViolation(String)
        case cancelled
        /// The client was closed.
        case closed
    }

    public var kind: Kind
    /// The request's URL without credentials, query and fragment, because these can contain secrets.
    public var url: String
    public var outcome: Outcome

    public init(_ kind: Kind, url: String, outcome: Outcome) {
        self.kind = kind
        self.url = url
        self.outcome = outcome
    }
}

extension HTTPError: CustomStringConvertible {
    public var description: String {
        let effect = outcome == .notSent ? "the request was not sent" : "the server may have processed the request"
        return "\(url.isEmpty ? "the request" : url): \(kind.sentence); \(effect)"
    }
}

extension HTTPError.Kind {
    fileprivate var sentence: String {
        switch self {
        case .badURL(let reason): "not a valid URL (\(reason)); give http://host/path or https://host/path"
        case .badHeader(let name, let reason): "header \(String(reflecting: name)) refused: \(reason)"
        case .resolve(let reason): "the host name could not be resolved (\(reason))"
        case .connect(let reason): "cannot connect (\(reason))"
        case .tls(let reason): "no trusted TLS connection (\(reason))"
        case .timeout(.queue): "timed out in the client's queue"
        case .timeout(.connect): "timed out while connecting"
        case .timeout(.stall): "timed out: no data was sent or received for the stall timeout"
        case .timeout(.total): "timed out before the response was complete"
        case .tooLarge(.headers(let bytes)): "the response's headers are longer than \(bytes) bytes"
        case .tooLarge(.body(let bytes)): "the response's body is longer than \(bytes) bytes"
        case .tooManyRedirects(let limit): "more than \(limit) redirects"
        case .overloaded(let limit): "too many requests are waiting already (\(limit))"
        case .connectionLost(let reason): "the connection ended before the response was complete (\(reason))"
        case .protocolViolation(let reason): "the response is not valid HTTP (\(reason))"
        case .cancelled: "cancelled"
        case .closed: "the HTTP client is closed"
        }
    }
}
