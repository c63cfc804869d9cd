package import HoldfastTransactions
import Synchronization

/// A driver that lets a test hold, change or break each statement.
package struct TappedDriver: SQLDriver {
    package struct Statement: Sendable {
        package let sql: SQL
        /// Whether its transaction is that of a writing step.
        package let isOfWrite: Bool
        /// Sends a statement on its connection.
        package let send: @Sendable (SQL) async throws -> [SQLRow]

        package var commitsWrite: Bool { isOfWrite && sql.text == "COMMIT" }

        package func pass() async throws -> [SQLRow] { try await send(sql) }
    }

    package typealias Tap = @Sendable (Statement) async throws -> [SQLRow]

    private final class Connection: SQLConnection {
        let real: any SQLConnection
        let tap: Tap
        let isOfWrite = Atomic(false)

        init(_ real: any SQLConnection, _ tap: @escaping Tap) {
            self.real = real
            self.tap = tap
        }

        func query(_ sql: SQL) async throws -> [SQLRow] {
            if sql.text.hasPrefix("SELECT CAST(holdfast.begin_step") { isOfWrite.store(true, ordering: .relaxed) }
            let statement = Statement(sql: sql, isOfWrite: isOfWrite.load(ordering: .relaxed)) { [real] in
                try await real.query($0)
            }
            return try await tap(statement)
        }
    }

    private let real: LibPQDriver
    private let tap: Tap

    package init(url: String, tap: @escaping Tap) throws {
        real = try LibPQDriver(url: url)
        self.tap = tap
    }

    package func withConnection<Value: Sendable>(
        _ body: (any SQLConnection) async throws -> Value
    ) async throws -> Value {
        try await real.withConnection { try await body(Connection($0, tap)) }
    }
}
