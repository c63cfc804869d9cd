package import HoldfastAgents
package import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// The servers of a session. Each is connected when a request first needs it, so a client that takes only locks needs
/// no store.
package final class BridgeServers: Sendable {
    private let connectLocks: @Sendable () async throws -> LockCluster
    private let connectRuns: @Sendable () async throws -> AgentRuns
    private let witness: @Sendable (AgentRuns, BridgeServers) async throws -> AgentRuns
    private let cluster: Connection<LockCluster> = Connection()
    private let store: Connection<AgentRuns> = Connection()

    /// - Parameter witness: Prepares the runs for a process that executes them.
    package init(
        locks: @escaping @Sendable () async throws -> LockCluster,
        runs: @escaping @Sendable () async throws -> AgentRuns,
        witness: @escaping @Sendable (AgentRuns, BridgeServers) async throws -> AgentRuns
    ) {
        (connectLocks, connectRuns, self.witness) = (locks, runs, witness)
    }

    package func locks() async throws -> LockCluster { try await cluster.value(connectLocks) }

    func runs() async throws -> AgentRuns { try await store.value(connectRuns) }

    func witnessedRuns() async throws -> AgentRuns { try await witness(try await runs(), self) }

    func close() async {
        await cluster.known?.close()
        await store.known?.client.close()
    }
}

/// Connects once. After a failure the next caller tries again.
private final class Connection<Value: Sendable>: Sendable {
    private let state: Mutex<Value?> = Mutex(nil)
    private let turn: AsyncSemaphore = AsyncSemaphore()

    var known: Value? { state.withLock { $0 } }

    func value(_ connect: () async throws -> Value) async throws -> Value {
        if let known { return known }
        guard await turn.waitUnlessCancelled() else { throw CancellationError() }
        defer { turn.signal() }
        if let known { return known }
        let value: Value = try await connect()
        state.withLock { $0 = value }
        return value
    }
}
