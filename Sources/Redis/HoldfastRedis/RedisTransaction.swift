import HoldfastRuntime
import Synchronization

/// Commands that a server executes together (MULTI … EXEC). No other client's command runs between them, and readers
/// see the effect of all of them or of none, even after a crash. If one command fails, the others are still executed.
public struct RedisTransaction: Sendable {
    private(set) var encoded = RESPEncoder.encode("MULTI", [])
    public private(set) var count = 0
    private(set) var needsDurability: Bool = false

    /// - Parameter bytes: The approximate size of the encoded commands, if known.
    public init(bytes: Int = 0) { encoded.reserveCapacity(bytes) }

    public mutating func append(_ command: RedisCommand) {
        encoded += command.encoded
        if command.needsDurability { needsDurability = true }
        count += 1
    }

    /// Appends a command whose arguments are already encoded.
    public mutating func append(_ name: String, _ arguments: RedisArguments) {
        RESPEncoder.begin(name, arguments: arguments.count, in: &encoded)
        encoded += arguments.encoded
        count += 1
    }
}

extension RedisClient {
    /// Executes a transaction and returns the replies in the order of its commands. Errors of single commands are among
    /// the replies, see ``RedisReply/error(_:)``. A transaction that certainly was not sent is sent again once.
    ///
    /// Before its first transaction, a client tests with an empty one whether the server permits transactions. If it
    /// does not, the commands are executed one by one.
    /// - Throws: ``RedisError``. The code `server` means that the server refused a command. If the outcome is
    ///   `answered`, nothing was executed. If it is `outcomeUnknown`, the permission for transactions was withdrawn
    ///   since the last one.
    @discardableResult
    public func send(_ transaction: RedisTransaction) async throws(RedisError) -> [RedisReply] {
        defer { EffectTrace.pass("a transaction of Redis") }
        return try await repeating(isIdempotent: false) { () throws(RedisError) in try await attempt(transaction) }
    }

    private func attempt(_ transaction: RedisTransaction) async throws(RedisError) -> [RedisReply] {
        if !mayTransact.load(ordering: .relaxed) {
            do { _ = try await exchange(RedisTransaction()) } catch {
                throw error.code == .server ? error : error.asNotSent()
            }
            mayTransact.store(true, ordering: .relaxed)
        }
        do {
            return try await exchange(transaction)
        } catch {
            if error.code == .server, error.outcome == .outcomeUnknown { mayTransact.store(false, ordering: .relaxed) }
            throw error
        }
    }

    private func exchange(_ transaction: RedisTransaction) async throws(RedisError) -> [RedisReply] {
        let connection = try await link.connection(patience: configuration.connectTimeout)
        if transaction.needsDurability { try await checkDurability(on: connection) }
        let sink = TransactionSink(commands: transaction.count, server: server)
        try await append(
            transaction.encoded, suffix: Self.exec, to: connection.pipeline, .sink(sink, tag: 0), replies: sink.due)
        return try await sink.promise.wait(onCancel: cancelled).array ?? []
    }

    private static let exec = RESPEncoder.encode("EXEC", [])
}

/// Waits for the last of a transaction's replies. Before it come only acknowledgements, and refusals: the first of
/// those says more than EXEC's, which is that there were some.
private final class TransactionSink: ReplySink, @unchecked Sendable {
    // @unchecked: replies come on one connection's strand, one after the other.
    private(set) var due: Int
    private var refusal: String?
    /// What a refusal says of the commands.
    private var outcome = RedisError.Outcome.answered
    private let commands: Int
    private let server: String
    let promise = Promise<RedisReply>()

    init(commands: Int, server: String) {
        self.commands = commands
        // With those to MULTI and EXEC.
        due = commands + 2
        self.server = server
    }

    func receive(_ outcome: ReplyOutcome, tag: Int) {
        due -= 1
        switch outcome {
        case .failed(let error): promise.resolve(.failure(error))
        case .reply(let cursor) where cursor.kind == .error:
            if due > commands, commands > 0 { self.outcome = .outcomeUnknown }
            refusal = refusal ?? cursor.text
            guard due == 0 else { return }
            promise.resolve(.failure(RedisError(.server, self.outcome, refusal ?? cursor.text, server: server)))
        case .reply(let cursor):
            if due == 0 { promise.resolve(.success(cursor.materialized())) }
        }
    }
}
