/// A failure of PostgreSQL or of its client. The message has no password.
package struct PostgresError: Error, Sendable, Hashable {
    package enum Code: Sendable {
        /// This machine lacks libpq.
        case missingClient
        case unreachable
        /// A statement names a schema or a table that does not exist.
        case missingTable
        case failed
        case cancelled
    }

    package let code: Code
    package let message: String

    init(_ code: Code, _ message: String) { (self.code, self.message) = (code, message) }
}
