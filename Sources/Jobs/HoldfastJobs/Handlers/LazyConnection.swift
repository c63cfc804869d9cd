import HoldfastRuntime
import Synchronization

/// Connects once, when it is first needed. After a failure the next caller tries again.
package final class LazyConnection<Value: Sendable>: Sendable {
    private let state: Mutex<Value?> = Mutex(nil)
    private let turn: AsyncSemaphore = AsyncSemaphore()

    package init() {}

    package var known: Value? { state.withLock { $0 } }

    package func value(_ connect: () async throws -> Value) async throws -> Value {
        if let known { return known }
        guard await turn.waitUnlessCancelled() else { throw CancellationError() }
        defer { turn.signal() }
        if let known { return known }
        let value: Value = try await connect()
        state.withLock { $0 = value }
        return value
    }
}
