import Dispatch
import Synchronization

/// A connection that asynchronous code has borrowed from a ``PostgresPool``. Its statements run one after the other.
package final class PostgresSession: Sendable {
    private let connection: PostgresConnection
    /// A serial queue gets a thread of its own, so a statement that waits for a lock keeps no task from running.
    private let queue = DispatchQueue(label: "holdfast.postgres")
    private let hasEnded = Atomic(false)

    init(_ connection: PostgresConnection) { self.connection = connection }

    /// Runs one statement. A cancellation ends the connection; a commit may still take effect then.
    /// - Throws: ``PostgresError``.
    package func query(_ sql: String, _ parameters: [String?]) async throws -> [PostgresConnection.Row] {
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                queue.async { [self] in continuation.resume(with: Result { try run(sql, parameters) }) }
            }
        } onCancel: {
            if !hasEnded.load(ordering: .acquiring) { connection.interrupt() }
        }
    }

    /// Waits for the statements that are under way, and refuses later ones.
    func end() async {
        await withCheckedContinuation { continuation in
            queue.async { [self] in
                hasEnded.store(true, ordering: .releasing)
                continuation.resume()
            }
        }
    }

    private func run(_ sql: String, _ parameters: [String?]) throws -> [PostgresConnection.Row] {
        if hasEnded.load(ordering: .acquiring) { throw PostgresError(.failed, "the connection was given back") }
        return try connection.query(sql, parameters.map { .text($0) })
    }
}
