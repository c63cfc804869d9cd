import Dispatch
import HoldfastRuntime
import Synchronization

/// The connections of this process to one database. A request waits until it can have one.
package final class PostgresPool: Sendable {
    private struct State {
        /// The last one was used most recently.
        var idle: [(connection: PostgresConnection, since: Instant)] = []
        var isSweepScheduled: Bool = false
    }

    /// It spans the pauses of an agent that opens its library at each step.
    private static let idleTime: Duration = .seconds(5)
    /// How long a request waits for a server that allows no further connection.
    private static let patience: Duration = .seconds(25)
    private static let pools: Mutex<[PostgresURL: PostgresPool]> = Mutex([:])

    package let url: PostgresURL
    private let permits: AsyncSemaphore
    private let state: Mutex<State> = Mutex(State())
    private let clock: LiveRuntime = LiveRuntime()

    private init(_ url: PostgresURL) {
        self.url = url
        permits = AsyncSemaphore(permits: url.mostConnections ?? 1)
    }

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
        let connection: PostgresConnection = try await takeWhenServerHasRoom()
        defer { putBack(connection) }
        do {
            return try await withTaskCancellationHandler {
                try await Self.blocking { try body(connection) }
            } onCancel: {
                connection.interrupt()
            }
        } catch { throw Task.isCancelled ? cancelled : error }
    }

    /// Lends a connection to a body that waits between its statements. If the body throws, the connection is closed.
    /// - Throws: ``PostgresError``, and what `body` throws.
    package func withSession<Value>(_ body: (PostgresSession) async throws -> Value) async throws -> Value {
        guard !Task.isCancelled, await permits.waitUnlessCancelled() else {
            throw PostgresError(.cancelled, "cancelled")
        }
        defer { permits.signal() }
        let connection: PostgresConnection = try await takeWhenServerHasRoom()
        let session = PostgresSession(connection)
        do {
            let value: Value = try await body(session)
            await session.end()
            putBack(connection)
            return value
        } catch {
            connection.interrupt()
            await session.end()
            throw error
        }
    }

    /// Runs `body` with a connection, on this thread.
    package func useBlocking<Value>(_ body: (PostgresConnection) throws -> Value) throws -> Value {
        let connection: PostgresConnection = try take()
        defer { putBack(connection) }
        return try body(connection)
    }

    private func takeWhenServerHasRoom() async throws -> PostgresConnection {
        let deadline: Instant = clock.now.advanced(by: Self.patience)
        var pause: Duration = .milliseconds(50)
        while true {
            do { return try await takeUnlessCancelled() } catch let error as PostgresError where error.code == .full {
                guard clock.now < deadline, (try? await clock.sleep(for: clock.jitter(upTo: pause))) != nil else {
                    throw error
                }
                pause = min(pause * 2, .seconds(1))
            }
        }
    }

    /// libpq cannot interrupt an attempt to connect, so a cancelled caller leaves it behind.
    private func takeUnlessCancelled() async throws -> PostgresConnection {
        let outcomes: AsyncStream<Result<PostgresConnection, any Error>> = AsyncStream { continuation in
            DispatchQueue.global().async { continuation.yield(Result { try self.take() }) }
        }
        for await outcome in outcomes { return try outcome.get() }
        throw PostgresError(.cancelled, "cancelled")
    }

    private func take() throws(PostgresError) -> PostgresConnection {
        guard url.mostConnections != nil else {
            throw PostgresError(.unreachable, "max_connections in the URL must be a number from 1 to 1000")
        }
        while let connection = state.withLock({ $0.idle.popLast()?.connection }) {
            if connection.isUsable { return connection }
        }
        return try PostgresConnection(url)
    }

    private func putBack(_ connection: PostgresConnection) {
        guard connection.isUsable else { return }
        state.withLock { state in
            if state.idle.count < url.mostConnections ?? 0 { state.idle.append((connection, clock.now)) }
            scheduleSweep(&state)
        }
    }

    /// Closes the connections that nobody has used for a while.
    private func scheduleSweep(_ state: inout State) {
        guard !state.isSweepScheduled, !state.idle.isEmpty else { return }
        state.isSweepScheduled = true
        DispatchQueue.global().asyncAfter(deadline: .now() + .seconds(1)) { [self] in
            self.state.withLock { state in
                state.idle.removeAll { $0.since.duration(to: clock.now) >= Self.idleTime }
                state.isSweepScheduled = false
                scheduleSweep(&state)
            }
        }
    }

    private static func blocking<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value
    {
        try await withCheckedThrowingContinuation { continuation in
            DispatchQueue.global().async { continuation.resume(with: Result(catching: body)) }
        }
    }
}
