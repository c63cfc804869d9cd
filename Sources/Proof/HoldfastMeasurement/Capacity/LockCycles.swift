import HoldfastChaos
import HoldfastCluster
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime
import HoldfastTerminal

/// Locks as the work of a search: each operation acquires a lock, keeps it, and releases it.
package struct LockCycles: OpenLoad {
    package private(set) var traits: LoadTraits
    private let cycle: LockLoad.Cycle

    private init(_ load: LockLoad, library: String?, cycle: @escaping LockLoad.Cycle) {
        let parts: [String?] = [
            library, "up to \(load.clients.counted("client"))",
            load.names == .own ? "a lock of its own each" : "one lock for all",
            load.hold > .zero ? "held for \(load.hold.shown)" : nil,
        ]
        traits = LoadTraits(.locks, parts.compactMap(\.self).joined(separator: ", "))
        traits.callers = load.clients
        traits.isContended = load.names == .shared
        self.cycle = cycle
    }

    /// Calls `body` with Holdfast's locks, or with those of the library behind an adapter.
    /// - Parameter adapter: Its command line.
    package static func with<Value>(
        _ load: LockLoad, over links: BenchServers.Links, adapter: String?, _ body: (LockCycles) async throws -> Value
    ) async throws -> Value {
        guard let adapter else {
            return try await links.withLocks { locks in
                guard let locks else { throw BenchMistake("a Redis Cluster cannot lock: give lock nodes with --nodes") }
                return try await body(LockCycles(load, library: nil, cycle: try load.cycle(on: locks)))
            }
        }
        if links.nodes.isEmpty { throw BenchMistake("--adapter needs lock nodes: give them with --nodes") }
        let nodes = try await Contestant(adapter, name: "the adapter", given: links.nodeURLs).nodes(
            among: links.nodeURLs)
        // The protocol of adapters names a store.
        return try await withTemporaryCluster(nodes: 0) { cluster in
            let library = AdapterLoad(adapter, nodes: nodes, store: cluster.storeURLs[0])
            let inspection = try await library.inspect(load)
            guard inspection.excludes else {
                throw CapacityError(description: "two clients held one lock at once with \(inspection.library)")
            }
            return try await library.withCycle(load) { cycle, _ in
                try await links.cutOff()
                let name = "\(inspection.library) on \(nodes.count.counted("lock node"))"
                return try await body(LockCycles(load, library: name, cycle: cycle))
            }
        }
    }

    package func begin(_ number: Int, as caller: Int) async throws -> OperationOutcome? {
        let tenure = try await cycle(caller)
        return .done(began: tenure.began, ended: tenure.released)
    }
}

extension BenchServers.Links {
    /// Connects to the lock nodes, and then cuts off those that are to be down. Without lock nodes the store locks,
    /// unless it is a Redis Cluster.
    func withLocks<Value>(_ body: (LockCluster?) async throws -> Value) async throws -> Value {
        var configuration = LockClusterConfiguration(nodes: nodes)
        if nodes.isEmpty {
            guard let store, store.partition == nil else { return try await body(nil) }
            configuration = LockClusterConfiguration(store: store)
        }
        let locks = try await LockCluster.connect(configuration, transport: transport)
        return try await withCleanUp({ await locks.close() }) {
            try await locks.waitForAllNodes()
            try await cutOff()
            return try await body(locks)
        }
    }
}
