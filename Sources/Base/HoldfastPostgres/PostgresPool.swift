import Dispatch
import HoldfastRuntime
import Synchronization

/// The connections of this process to one database. They stay open, because an agent opens its library at each step.
package final class PostgresPool: Sendable {
    private static let mostConnections: Int = 8
    private static let pools: Mutex<[PostgresURL: PostgresPool]> = Mutex([:])

    package let url: PostgresURL
    private let permits: AsyncSemaphore = AsyncSemaphore(permits: mostConnections)
    private let idle: Mutex<[PostgresConnection]> = Mutex([])

    private init(_ url: PostgresURL) { self.url = url }

    package static func shared(for url: PostgresURL) -> PostgresPool {
        pools.withLock { pools in
            let pool: PostgresPool = pools[url] ?? PostgresPool(url)
            pools[url] = pool
            return pool
        }
    }

    /// Runs `body` with a connection, on a thread that may block. A cancellation ends the connection; a write may still
    /// take effect then.
    /// - Throws: ``PostgresError``, and what `body` throws.
    package func use<Value: Sendable>(
        _ body: @escaping @Sendable (PostgresConnection) throws -> Value
    ) async throws -> Value {
        let cancelled: PostgresError = PostgresError(.cancelled, "cancelled")
        guard !Task.isCancelled, await permits.waitUnlessCancelled() else { throw cancelled }
        defer { permits.signal() }
        let connection: PostgresConnection = try await Self.blocking(take)
        defer { putBack(connection) }
        do {
            return try await withTaskCancellationHandler {
                try await Self.blocking { try body(connection) }
            } onCancel: {
                connection.interrupt()
            }
        } catch { throw Task.isCancelled ? cancelled : error }
    }

    /// Runs `body` with a connection, on this thread.
    package func useBlocking<Value>(_ body: (PostgresConnection) throws -> Value) throws -> Value {
        let connection: PostgresConnection = try take()
        defer { putBack(connection) }
        return try body(connection)
    }

    @Sendable private func take() throws(PostgresError) -> PostgresConnection {
        while let connection = idle.withLock({ $0.popLast() }) { if connection.isUsable { return connection } }
        return try PostgresConnection(url)
    }

    private func putBack(_ connection: PostgresConnection) {
        guard connection.isUsable else { return }
        idle.withLock { if $0.count < Self.mostConnections { $0.append(connection) } }
    }

    private static func blocking<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value
    {
        try await withCheckedThrowingContinuation { continuation in
            DispatchQueue.global().async { continuation.resume(with: Result(catching: body)) }
        }
    }
}
