import HoldfastPostgres

/// The connections of libpq, which is loaded at its first use.
package struct LibPQDriver: SQLDriver {
    private struct Connection: SQLConnection {
        let session: PostgresSession

        func query(_ statement: SQL) async throws -> [SQLRow] {
            let text: String = statement.text
            let parameters: [String?] = statement.parameters
            // libpq would end a text there.
            guard !(parameters + [text]).contains(where: { $0?.utf8.contains(0) == true }) else {
                throw SQLError(code: "22021", message: "a text of PostgreSQL cannot have a zero byte")
            }
            do {
                return try await session.query(text, parameters).map { row in
                    SQLRow(row.header.enumerated().map { .init(name: $1.name, type: $1.type, text: row.text($0)) })
                }
            } catch let error as PostgresError {
                throw SQLError(error)
            }
        }
    }

    private let pool: PostgresPool

    /// - Parameter url: A URL as libpq reads it. Its parameter `max_connections` limits the connections of this
    ///   process; it is 8 by default, and at least 2.
    package init(url: String) throws(SQLError) {
        guard let address = PostgresURL(url) else {
            throw SQLError(message: "the database's URL must begin with postgresql://")
        }
        guard address.mostConnections ?? 0 >= 2 else {
            throw SQLError(message: "max_connections in the URL must be from 2 to 1000, for a step needs two at a time")
        }
        pool = .shared(for: address)
    }

    package func withConnection<Value: Sendable>(
        _ body: (any SQLConnection) async throws -> Value
    ) async throws -> Value {
        do {
            return try await pool.withSession { try await body(Connection(session: $0)) }
        } catch let error as PostgresError {
            throw SQLError(error)
        }
    }
}

extension SQLError {
    fileprivate init(_ error: PostgresError) { self.init(code: error.sqlState ?? "08006", message: error.message) }
}
