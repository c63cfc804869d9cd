public import HoldfastAgents
import Synchronization

/// An open transaction, as the function of a read or a write gets it. It ends when that function returns.
///
/// A row is decoded from its only column, or else from the columns that have the names of its properties. Case and
/// underscores do not count, and a property without a column is an error. Beside booleans, numbers and JSON, a
/// column can be a `Decimal`, a `Date`, `Data`, a `UUID` or an array. A time without a zone counts as UTC. All other
/// types arrive as PostgreSQL's text.
public final class Transaction: Sendable {
    /// The locks, errors and mistakes that were seen in the function's statements.
    struct Findings {
        var takesLocks: Bool = false
        /// Also those that the function has caught.
        var errors: [SQLError] = []
        var mistake: TransactionError?
    }

    /// Whether this task is in a function that has a transaction.
    @TaskLocal static var isInFunction: Bool = false

    /// The step that makes the transaction, with the context of its run. Nil in ``Database/transaction(_:)``.
    public let step: ToolContext?
    let outbox: OutboxWatch
    private let connection: any SQLConnection
    private let findings = Mutex(Findings())
    private let isOpen = Atomic(true)

    init(_ connection: any SQLConnection, step: ToolContext?, outbox: OutboxWatch) {
        self.connection = connection
        self.step = step
        self.outbox = outbox
    }

    /// Executes a statement. Use `RETURNING` with ``rows(_:as:)`` to learn which rows it has changed.
    /// - Throws: ``SQLError``; ``TransactionError`` for a statement that the transaction cannot cover.
    public func execute(_ statement: SQL) async throws { _ = try await query(statement) }

    /// Returns all rows of a query. Give a query with several rows an `ORDER BY`, so that its repetition is equal.
    /// - Throws: What ``execute(_:)`` throws, and `DecodingError`.
    public func rows<Row: Decodable>(_ statement: SQL, as type: Row.Type = Row.self) async throws -> [Row] {
        try await query(statement).map { try $0.decoded(as: type) }
    }

    /// Returns the first row of a query, or nil if it has none.
    /// - Throws: What ``execute(_:)`` throws, and `DecodingError`.
    public func first<Row: Decodable>(_ statement: SQL, as type: Row.Type = Row.self) async throws -> Row? {
        try await query(statement).first?.decoded(as: type)
    }

    /// Calls a user's function, and refuses all later statements. A mistake counts even if the function has caught it.
    func call<Value>(_ function: (Transaction) async throws -> Value) async -> (Result<Value, any Error>, Findings) {
        var result: Result<Value, any Error>
        do { result = .success(try await Self.$isInFunction.withValue(true) { try await function(self) }) } catch {
            result = .failure(error)
        }
        isOpen.store(false, ordering: .releasing)
        let found: Transaction.Findings = findings.withLock { $0 }
        if let mistake = found.mistake { result = .failure(mistake) }
        return (result, found)
    }

    private func query(_ statement: SQL) async throws -> [SQLRow] {
        let words = SQLWords(statement.text)
        if !isOpen.load(ordering: .acquiring) { try refuse("was used after its function had returned") }
        if words.endsTransaction { try refuse("must not end itself: remove COMMIT and ROLLBACK from its SQL") }
        if words.takesSessionLock { try refuse("would not free its advisory lock: use pg_advisory_xact_lock") }
        if words.takesLocks { findings.withLock { $0.takesLocks = true } }
        do { return try await connection.query(statement) } catch let error as SQLError {
            findings.withLock { $0.errors.append(error) }
            throw error
        }
    }

    private func refuse(_ reason: String) throws(TransactionError) -> Never {
        let mistake = TransactionError(description: "a transaction \(reason)")
        findings.withLock { $0.mistake = mistake }
        throw mistake
    }
}

/// The program has tried something that a transaction cannot cover. Nothing was committed.
public struct TransactionError: Error, Sendable, Hashable, CustomStringConvertible {
    public let description: String
}
