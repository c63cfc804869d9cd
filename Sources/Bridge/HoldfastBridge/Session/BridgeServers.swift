package import HoldfastAgents
package import HoldfastJobs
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
    /// Runs a worker, and serves its health and metrics meanwhile.
    package typealias Monitor =
        @Sendable (
            _ worker: Worker, _ runs: AgentRuns, _ host: String, _ port: Int,
            _ announce: @escaping @Sendable (String) -> Void
        ) async throws -> Void

    /// Erases an owner's runs, and its facts in these namespaces of the memory.
    package typealias Eraser =
        @Sendable (
            AgentRuns, RunOwner, _ namespaces: [String], _ force: Bool, _ wait: Duration, _ by: String
        ) async throws -> Erasure

    let monitor: Monitor
    let erase: Eraser
    private let cluster: LazyConnection<LockCluster> = LazyConnection()
    private let store: LazyConnection<AgentRuns> = LazyConnection()
    private let witnessed: Mutex<AgentRuns?> = Mutex(nil)

    /// - Parameter witness: Prepares the runs for a process that executes them.
    package init(
        locks: @escaping @Sendable () async throws -> LockCluster,
        runs: @escaping @Sendable () async throws -> AgentRuns,
        witness: @escaping @Sendable (AgentRuns, BridgeServers) async throws -> AgentRuns,
        monitor: @escaping Monitor, erase: @escaping Eraser
    ) {
        (self.monitor, self.erase) = (monitor, erase)
        (connectLocks, connectRuns, self.witness) = (locks, runs, witness)
    }

    package func locks() async throws -> LockCluster { try await cluster.value(connectLocks) }

    func runs() async throws -> AgentRuns { try await store.value(connectRuns) }

    /// Finding the lock nodes takes longer than a short run. Their absence is not kept, because it may be an outage.
    func witnessedRuns() async throws -> AgentRuns {
        if let known = witnessed.withLock({ $0 }) { return known }
        let found: AgentRuns = try await witness(try await runs(), self)
        if found.locks != nil { witnessed.withLock { $0 = found } }
        return found
    }

    /// Returns when its task is cancelled. An application may execute all its runs itself, and have no worker.
    func keepArchiving(_ runtime: any Runtime) async {
        while (try? await runtime.sleep(for: .seconds(30))) != nil { await store.known?.keepArchiving() }
    }

    func close() async {
        await cluster.known?.close()
        await store.known?.client.close()
    }
}
