/// A client library for PostgreSQL, as transaction steps use it. ``Database/init(url:runs:setup:)`` uses libpq.
public protocol SQLDriver: Sendable {
    /// Lends a connection that is in no transaction, and that nobody else uses meanwhile. A step borrows two at a time.
    ///
    /// If `body` throws, the connection must be closed: it may be in a transaction, or lead to a former primary.
    /// - Throws: ``SQLError`` if there is no connection, and what `body` throws.
    func withConnection<Value: Sendable>(_ body: (any SQLConnection) async throws -> Value) async throws -> Value
}

/// A connection that a ``SQLDriver`` has lent.
public protocol SQLConnection: Sendable {
    /// Executes exactly one statement, as PostgreSQL's extended protocol does, and returns its rows.
    /// - Throws: ``SQLError``.
    func query(_ statement: SQL) async throws -> [SQLRow]
}
