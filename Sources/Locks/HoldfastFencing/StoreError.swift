package import HoldfastRedis

/// An error of the place where a resource is kept, with what is known about the effect of the call. All adapters use
/// it: for a server, a database, a file or an HTTP service.
public struct StoreError: Error, Sendable, Hashable {
    /// The kind of failure. New kinds may be added; switch with a default.
    public enum Code: String, Sendable, Hashable {
        /// There is no answer: the server is down, or the file or directory is missing.
        case unreachable
        /// Others used the resource for longer than the caller was willing to wait.
        case busy
        /// There is no room: the disk, the memory or the number of remembered keys is at its limit.
        case full
        /// Access is not permitted, because of credentials, file modes or a read-only store.
        case denied
        /// The stored data belongs to another program. It was not changed.
        case foreign
        /// A later version wrote the stored data. It was not changed.
        case newer
        /// The stored data contradicts itself. It was not changed.
        case damaged
        /// This program already has too many requests to the store under way.
        case overloaded
        /// The caller's task was cancelled.
        case cancelled
        /// Any other failure; the message has the store's own text.
        case failed
    }

    /// What is known about the effect of the call.
    public enum Outcome: String, Sendable, Hashable {
        /// Nothing was changed, and nothing will be.
        case notWritten
        /// The effect may have happened, or may still happen.
        case unknown
    }

    public var code: Code
    public var outcome: Outcome
    /// One sentence for people: what happened and, if known, what to do.
    public var message: String
    /// The server, path or URL, without credentials. Empty if there is none.
    public var place: String

    public init(_ code: Code, _ outcome: Outcome, _ message: String, at place: String = "") {
        self.code = code
        self.outcome = outcome
        self.message = message
        self.place = place
    }
}

extension StoreError: CustomStringConvertible {
    public var description: String {
        let knowledge = outcome == .unknown ? " (it may have been written)" : ""
        return "\(place.isEmpty ? "" : "\(place): ")\(message)\(knowledge)"
    }
}

extension StoreError {
    /// What a Redis server or the way to it said.
    package init(_ error: RedisError) {
        let code: Code =
            switch error.code {
            case .unreachable, .timedOut, .disconnected, .protocolViolation, .closed: .unreachable
            case .handshakeRefused: .denied
            case .overloaded: .overloaded
            case .cancelled: .cancelled
            case .server: Self.code(ofServerError: error.serverPrefix)
            case .invalidConfiguration, .unexpectedReply: .failed
            }
        // A script that ended in an error may have written before it.
        self.init(code, error.outcome == .notSent ? .notWritten : .unknown, error.message, at: error.server)
    }

    private static func code(ofServerError prefix: String?) -> Code {
        switch prefix {
        case "WRONGTYPE": .foreign
        case "OOM": .full
        case "READONLY", "NOAUTH", "NOPERM", "WRONGPASS": .denied
        case "LOADING", "BUSY", "TRYAGAIN", "MASTERDOWN", "CLUSTERDOWN", "NOREPLICAS": .busy
        default: .failed
        }
    }
}
