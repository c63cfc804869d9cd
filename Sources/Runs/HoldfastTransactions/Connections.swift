import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime

/// Opens the transactions of one database, and repeats them after a race or a lost connection.
struct Connections: Sendable {
    /// After these tries the engine repeats the step, with longer pauses.
    private static let mostTries: Int = 12

    let driver: any SQLDriver
    let runs: AgentRuns
    let setup: Database.Setup?
    private let outbox: OutboxWatch
    /// Steps that each held one connection and waited for another could use up the pool between them.
    private let pairing = AsyncSemaphore()

    init(driver: any SQLDriver, runs: AgentRuns, setup: Database.Setup?) {
        self.driver = driver
        self.runs = runs
        self.setup = setup
        outbox = OutboxWatch(runs)
    }

    /// Calls `attempt` until the server has given a verdict on it. It must be safe to repeat after a commit.
    /// - Throws: `ToolError.outage` if a later attempt may succeed. This one may then have committed.
    func retrying<Value>(_ attempt: () async throws -> Value) async throws -> Value {
        let runtime: any Runtime = runs.client.runtime
        var hasReconnected: Bool = false
        for tries in 1...Self.mostTries {
            do { return try await attempt() } catch let error as SQLError {
                try Task.checkCancellation()
                switch error.meaning {
                case .refusal: throw error
                case .race: try await runtime.sleep(for: runtime.jitter(upTo: .milliseconds(min(200, 1 << tries))))
                // A connection from a pool may have been closed long ago.
                case .outage where !hasReconnected: hasReconnected = true
                case .outage: throw ToolError.outage("PostgreSQL does not answer: \(error)")
                case .standby, .timeout, .misfit: throw ToolError.outage("PostgreSQL is not ready for this: \(error)")
                }
            }
        }
        throw ToolError.outage("the transaction has lost \(Self.mostTries) races with others")
    }

    /// Runs `body` in a transaction, which commits unless it throws.
    func transaction<Value: Sendable>(
        _ mode: Mode, step: ToolContext, _ body: (Link) async throws -> Value
    ) async throws -> Value {
        try await open(mode, step: step) { link in
            try await setUp(link)
            return try await body(link)
        }
    }

    /// Also gives `body` a second connection in a reading transaction, which has no snapshot until its first query.
    func transaction<Value: Sendable>(
        _ mode: Mode, step: ToolContext, withChecker body: (Link, _ checker: Link) async throws -> Value
    ) async throws -> Value {
        guard await pairing.waitUnlessCancelled() else { throw CancellationError() }
        var isPaired: Bool = false
        defer { if !isPaired { pairing.signal() } }
        return try await open(.reading, step: step) { checker in
            // It has no lock while it waits for the function. The statement also makes PgBouncer assign it now.
            try await checker.run("SET LOCAL idle_in_transaction_session_timeout = 0")
            return try await open(mode, step: step) { link in
                isPaired = true
                pairing.signal()
                try await setUp(link)
                return try await body(link, checker)
            }
        }
    }

    func setUp(_ link: Link) async throws {
        if let setup { try await link.call(setup).result.get() }
    }

    /// Runs `body` in a transaction without the user's setup.
    func open<Value: Sendable>(
        _ mode: Mode, step: ToolContext? = nil, _ body: (Link) async throws -> Value
    ) async throws -> Value {
        guard !Transaction.isInFunction else {
            throw TransactionError(description: "a transaction must not open another one: pass the first one on")
        }
        return try await driver.withConnection { try await transact(on: $0, mode, step: step, body) }.get()
    }

    /// - Returns: a failure if the connection can serve again.
    private func transact<Value>(
        on connection: any SQLConnection, _ mode: Mode, step: ToolContext?, _ body: (Link) async throws -> Value
    ) async throws -> Result<Value, any Error> {
        let link = Link(connection: connection, step: step, outbox: outbox)
        do {
            try await link.run(mode.begin)
            let value: Value = try await body(link)
            try await link.run(mode == .reading ? "ROLLBACK" : "COMMIT")
            return .success(value)
        } catch {
            // A connection to a former primary stays open, and would never take a write again.
            let isSpoiled: Bool = [.standby, .outage].contains((error as? SQLError)?.meaning)
            guard !isSpoiled, (try? await connection.query("ROLLBACK")) != nil else { throw error }
            return .failure(error)
        }
    }
}

extension Connections {
    enum Mode: Equatable {
        /// One snapshot, and no writes.
        case reading
        /// Nil leaves the connection at its own level.
        case writing(Isolation?)

        fileprivate var begin: SQL {
            switch self {
            case .reading: "BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY"
            case .writing(nil): "BEGIN"
            case .writing(.readCommitted): "BEGIN ISOLATION LEVEL READ COMMITTED"
            case .writing(.repeatableRead): "BEGIN ISOLATION LEVEL REPEATABLE READ"
            case .writing(.serializable): "BEGIN ISOLATION LEVEL SERIALIZABLE"
            }
        }
    }
}
