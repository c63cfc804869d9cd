import Dispatch
import HoldfastRuntime
import Synchronization

/// The connections of this process to one database. They stay open, because an agent opens its library at each step.
final class PostgresPool: Sendable {
    private static let mostConnections: Int = 8
    private static let pools: Mutex<[PostgresURL: PostgresPool]> = Mutex([:])

    let url: PostgresURL
    private let permits: AsyncSemaphore = AsyncSemaphore(permits: mostConnections)
    private let idle: Mutex<[PostgresConnection]> = Mutex([])

    private init(_ url: PostgresURL) { self.url = url }

    static func shared(for url: PostgresURL) -> PostgresPool {
        pools.withLock { pools in
            let pool: PostgresPool = pools[url] ?? PostgresPool(url)
            pools[url] = pool
            return pool
        }
    }

    /// Runs `body` with a connection, on a thread that may block. A cancellation ends the connection; a write may still
    /// take effect then.
    func use<Value: Sendable>(
        _ body: @escaping @Sendable (PostgresConnection) throws -> Value
    ) async throws(DocumentError) -> Value {
        let cancelled: DocumentError = DocumentError(.cancelled, "cancelled while the library \(url) was used")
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
        } catch { throw Task.isCancelled ? cancelled : Self.failure(error) }
    }

    /// Runs `body` with a connection, on this thread.
    func useBlocking<Value>(_ body: (PostgresConnection) throws -> Value) throws(DocumentError) -> Value {
        let connection: PostgresConnection = try take()
        defer { putBack(connection) }
        do { return try body(connection) } catch { throw Self.failure(error) }
    }

    @Sendable private func take() throws(DocumentError) -> PostgresConnection {
        while let connection = idle.withLock({ $0.popLast() }) { if connection.isUsable { return connection } }
        return try PostgresConnection(url)
    }

    private func putBack(_ connection: PostgresConnection) {
        guard connection.isUsable else { return }
        idle.withLock { if $0.count < Self.mostConnections { $0.append(connection) } }
    }

    private static func blocking<Value: Sendable>(
        _ body: @escaping @Sendable () throws -> Value
    ) async throws(DocumentError) -> Value {
        let result: Result<Value, any Error> = await withCheckedContinuation { continuation in
            DispatchQueue.global().async { continuation.resume(returning: Result(catching: body)) }
        }
        return try result.mapError(failure).get()
    }

    private static func failure(_ error: any Error) -> DocumentError {
        error as? DocumentError ?? DocumentError(.storage, "\(error)")
    }
}
