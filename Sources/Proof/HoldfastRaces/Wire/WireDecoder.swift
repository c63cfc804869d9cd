import NIOCore

/// Divides the two streams of one connection into requests and replies.
protocol WireDecoder: Sendable {
    /// The server's process for this connection, if it has named one.
    var backend: Int32? { get }
    /// Whether the server may keep locks or a transaction for this connection.
    var hasSession: Bool { get }
    /// Why the search cannot serve this client, if the client closes the connection now.
    var complaint: RaceError? { get }

    /// Takes the next request from the client's bytes; nil if it is not complete.
    mutating func request(from bytes: inout ByteBuffer) throws(RaceError) -> WireRequest?

    /// Notes that a request goes to the server now.
    /// - Returns: Whether the server will answer it.
    mutating func send(_ request: WireRequest) -> Bool

    /// Moves past the next message in the server's bytes; nil if it is not complete.
    /// - Returns: The answers that this message completes, oldest first.
    mutating func answers(from bytes: inout ByteBuffer) -> [WireAnswer]?
}

struct WireRequest: Sendable {
    /// How the answer to a request ends.
    enum Completion: Sendable, Equatable {
        case unanswered
        /// The proxy answers with this text, and the server sees nothing.
        case local(String)
        /// Redis sends one reply to the command with this name.
        case reply(to: String)
        /// PostgreSQL sends ReadyForQuery.
        case ready(isExtended: Bool)
        /// PostgreSQL acknowledges so many messages that came before a Flush.
        case acknowledgements(Int)
    }

    var bytes: ByteBuffer
    var completion: Completion
    /// Nil for a request that another client cannot notice, such as a handshake. It is never held.
    var command: WireCommand?
}

/// A request before which the callers can change places.
struct WireCommand: Sendable {
    /// Something outside the servers, which a fork announces so that it is held like a command.
    enum Effect: String, Sendable {
        case read, write
        /// A write whose reply can be lost.
        case request
    }

    struct Key: Sendable, Hashable {
        let database: Int
        let name: [UInt8]
    }

    /// The command with its parameters, for people.
    var text: String
    /// The command without its values, so that it is recognised in another run or attempt.
    var signature: String
    /// The signature without Redis keys, whose names may differ from run to run.
    var verb: String
    /// The Redis keys that it names.
    var keys: [Key] = []
    /// The tables that it names.
    var tables: [String] = []
    /// Those of them that it writes.
    var targets: [String] = []
    /// The arguments that are long enough to identify the owner of a lock.
    var longValues: Set<String> = []
    /// Whether it may touch data that it does not name, as a script or a function does.
    var isOpaque: Bool = false
    /// Whether Redis is known to change nothing for it.
    var isRead: Bool = false
    /// Whether it creates its Redis key only if there is none, as the acquisition of a lock does.
    var isExclusive: Bool = false
    var effect: Effect?
}

struct WireAnswer: Sendable {
    enum Transaction: Sendable { case open, committed, rolledBack }

    var text: String
    /// The part that tells whether the command has done its work, without the rows that it has read.
    var status: String
    /// Whether the answer itself shows that the command has written.
    var hasWritten: Bool = false
    /// What has become of the connection's writes so far.
    var transaction: Transaction = .committed
    /// PostgreSQL's SQLSTATE.
    var errorCode: String?

    var isDeadlock: Bool { errorCode == "40P01" }
}
