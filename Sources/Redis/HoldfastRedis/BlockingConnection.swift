import HoldfastRuntime

/// A connection that is lent for blocking commands, one at a time.
///
/// If a caller is cancelled while it blocks, this connection is closed, because the server keeps waiting on it. The
/// client's shared connection is not affected.
public final class BlockingConnection: Sendable {
    private let connection: Link.ReadyConnection
    private let strand: any Strand

    init(_ connection: Link.ReadyConnection, strand: any Strand) {
        self.connection = connection
        self.strand = strand
    }

    /// Sends the command and waits for its reply, which is `.null` when its timeout has passed.
    public func send(_ command: BlockingCommand) async throws(RedisError) -> RedisReply {
        try await wait(
            for: try append(command.encoded, patience: command.timeout, isSplitTolerant: command.isSplitTolerant))
    }

    /// Sends an ordinary command on this connection.
    @discardableResult
    public func send(_ command: RedisCommand) async throws(RedisError) -> RedisReply {
        try await wait(for: try append(command.encoded, patience: .zero))
    }

    /// Sends the command and, directly after it, a second one. The server runs the second command as soon as the first
    /// one stops waiting, and before it answers either. So a reaction to an event needs no further round trip.
    ///
    /// The server runs `next` whatever the reply to the first command is. It also runs `next` if the caller has gone
    /// meanwhile and the connection does not show that.
    /// - Throws: When nothing was sent.
    public func send(
        _ command: BlockingCommand, then next: RedisCommand
    ) async throws(RedisError) -> (Result<RedisReply, RedisError>, next: Result<RedisReply, RedisError>) {
        let first = try append(command.encoded, patience: command.timeout)
        let second: Promise<RedisReply>
        do { second = try append(next.encoded, patience: command.timeout) } catch {
            return (await outcome(of: first), .failure(error))
        }
        // The later one first: they come together, and one wake-up will do.
        let answer = await outcome(of: second)
        return (await outcome(of: first), answer)
    }

    private func outcome(of promise: Promise<RedisReply>) async -> Result<RedisReply, RedisError> {
        do { return .success(try await wait(for: promise)) } catch { return .failure(error) }
    }

    /// The watchdog must not mistake a wait at the server for a dead server: it has `patience` longer.
    private func append(
        _ encoded: [UInt8], patience: Duration, isSplitTolerant: Bool = false
    ) throws(RedisError) -> Promise<RedisReply> {
        let pipeline = connection.pipeline
        strand.execute { pipeline.allow(extra: patience) }
        let promise = Promise<RedisReply>()
        switch pipeline.append(encoded, .promise(promise), isSplitTolerant: isSplitTolerant) {
        case .queued: return promise
        case .full:
            let message = "too many commands at once for a lent connection"
            throw RedisError(.overloaded, .notSent, message, server: pipeline.server)
        case .closed(let error): throw error
        }
    }

    private func wait(for promise: Promise<RedisReply>) async throws(RedisError) -> RedisReply {
        let server = connection.pipeline.server
        return try await promise.wait(
            onCancel: RedisError(.cancelled, .outcomeUnknown, "the caller was cancelled", server: server))
    }

    /// The server's incarnation.
    var runID: String { connection.info.runID }

    /// Whether the connection stands and nothing is under way, so that the next user may have it.
    var isReusable: Bool { connection.pipeline.closedReason == nil && connection.pipeline.outstanding == 0 }

    func end() {
        let pipeline = connection.pipeline
        strand.execute {
            pipeline.end(RedisError(.closed, .notSent, "the lease has ended", server: pipeline.server))
        }
    }
}

extension RedisClient {
    /// Lends a connection for blocking commands and takes it back when `body` ends. A limited number of idle
    /// connections is kept for later calls.
    public func withBlockingConnection<Result: Sendable>(
        isolation: isolated (any Actor)? = #isolation,
        _ body: (BlockingConnection) async throws -> Result
    ) async throws -> Result {
        let connection = try await leases.take()
        defer { leases.giveBack(connection) }
        return try await body(connection)
    }
}
