/// The error of a command or a connection. It names the server and says what is known about the command's effect.
public struct RedisError: Error, Sendable, Hashable {
    /// The kind of failure. New kinds may be added; switch with a default.
    public enum Code: String, Sendable, Hashable {
        /// A URL or configuration value is not valid; the message says which part.
        case invalidConfiguration
        /// No connection could be made, or it was refused.
        case unreachable
        /// The server refused the credentials, the database number or the client name, or its settings are unsuitable.
        case handshakeRefused
        /// The peer does not speak RESP, or sent a reply that belongs to no command.
        case protocolViolation
        /// There was no answer in time.
        case timedOut
        /// The connection ended while the command was in progress.
        case disconnected
        /// The limit of queued commands or bytes is reached.
        case overloaded
        /// The caller's task was cancelled.
        case cancelled
        /// The client was closed.
        case closed
        /// The server answered with an error; `serverPrefix` holds its first word.
        case server
        /// The server's answer does not have the expected form.
        case unexpectedReply
    }

    /// What is known about the command's effect on the server.
    public enum Outcome: String, Sendable, Hashable {
        /// No byte was sent: the command had no effect and can safely be sent again.
        case notSent
        /// The command may have been executed, or may still be. Only idempotent commands can safely be repeated.
        case outcomeUnknown
        /// The server answered the command.
        case answered
    }

    public var code: Code
    public var outcome: Outcome
    /// One sentence for people.
    public var message: String
    /// The server, as `host:port` or as the path of a socket, without credentials. Empty if there is none.
    public var server: String
    package var source: Source = .server

    /// What has failed. Callers treat a store's archive and its keys as parts of the store.
    package enum Source: Sendable, Hashable {
        case server, archive, encryption
        /// The server answers, but its settings could lose acknowledged writes.
        case settings
    }

    public init(_ code: Code, _ outcome: Outcome, _ message: String, server: String = "") {
        self.code = code
        self.outcome = outcome
        self.message = message
        self.server = server
    }

    /// The first word of a server's error, such as `NOSCRIPT` or `WRONGTYPE`; nil for other codes.
    public var serverPrefix: String? {
        guard code == .server else { return nil }
        return Self.cause(of: message).split(separator: " ", maxSplits: 1).first.map(String.init)
    }

    /// Before 7.0 a server tells the error of a script's command within another: `ERR Error running script (call to
    /// f_…): @user_script:1: WRONGTYPE …`, or `… @user_script: 1: -OOM …`.
    private static func cause(of message: String) -> Substring {
        let isWithin = message.hasPrefix("ERR Error running script") || message.hasPrefix("ERR @user_script:")
        guard isWithin, let place = message.ranges(of: "@user_script:").last else { return message[...] }
        let cause = message[place.upperBound...].drop { $0 == " " || $0.isNumber }.drop { $0 == ":" || $0 == " " }
        let word = cause.drop { $0 == "-" }.prefix { $0 != " " }
        // Other errors begin with an ordinary word.
        return word.allSatisfy { $0.isASCII && $0.isUppercase } && !word.isEmpty ? word : message[...]
    }

    /// Whether a server's error says that it cannot serve now, so that another one may have taken its place: it became
    /// a replica, has lost its replicas or its primary, or has just been started.
    package static func isOfAnotherServer(_ text: String) -> Bool {
        let codes: Set<Substring> = [
            "READONLY", "LOADING", "MASTERDOWN", "CLUSTERDOWN", "NOREPLICAS", "UNBLOCKED",
        ]
        return codes.contains(cause(of: text).prefix { $0 != " " }) || text.contains("-READONLY ")
    }

    /// Whether a server's error says that it answers nobody for now: it loads its data, runs a long script, has no
    /// connection left, or waits for its primary or its disk. The same question may be answered a moment later.
    package static func isTemporary(_ text: String) -> Bool {
        let codes: Set<Substring> = ["LOADING", "BUSY", "MASTERDOWN", "CLUSTERDOWN", "MISCONF", "TRYAGAIN"]
        return codes.contains(cause(of: text).prefix { $0 != " " }) || text.hasPrefix("ERR max number of clients")
    }

    /// Whether a later attempt may succeed: the server does not answer, or it answers nobody for now, as while another
    /// one takes its place.
    package var isPassing: Bool {
        switch code {
        case .unreachable, .timedOut, .disconnected: true
        case .server: Self.isTemporary(message) || Self.isOfAnotherServer(message)
        default: false
        }
    }

    /// Whether the connection was lost under the command, so that another one may do better.
    package var isLoss: Bool {
        switch code {
        case .disconnected, .timedOut, .protocolViolation: true
        default: false
        }
    }

    /// The same failure for a command that certainly never left.
    package func asNotSent() -> RedisError {
        var copy = self
        copy.outcome = .notSent
        return copy
    }
}

extension RedisError: CustomStringConvertible {
    public var description: String {
        let place = server.isEmpty ? "" : "\(server): "
        let knowledge = outcome == .outcomeUnknown ? " (the command may have been executed)" : ""
        return "\(place)\(message)\(knowledge)"
    }
}
