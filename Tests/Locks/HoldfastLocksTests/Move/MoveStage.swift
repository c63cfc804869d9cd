import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import LockFaults
import TestWorld

@testable import HoldfastLocks

/// Three lock nodes with a client that knows no store, and further empty servers.
struct MoveStage {
    let cluster: LocalCluster
    let store: RedisClient
    let old: LockCluster

    static func with(spares: Int, maximumTTL: Duration, _ body: (MoveStage) async throws -> Void) async throws {
        try await withTemporaryCluster(nodes: 3 + spares, nodeFsync: .always) { cluster in
            let configuration = try LockClusterConfiguration(patient: Array(cluster.nodeURLs.prefix(3)))
            _ = try await LockCluster.initialize(configuration, maximumTTL: maximumTTL)
            let old = try await LockCluster.connect(configuration, patience: .ample)
            try await eventually { old.votingNodes == 3 }
            let store = RedisClient(try RedisConfiguration(patient: cluster.storeURLs[0]))
            try await body(MoveStage(cluster: cluster, store: store, old: old))
            await old.close()
            await store.close()
        }
    }

    func nodes(_ places: some Sequence<Int>) throws -> LockClusterConfiguration {
        var configuration = try LockClusterConfiguration(patient: places.map { cluster.nodeURLs[$0] })
        configuration.usualTTL = .milliseconds(100)
        return configuration
    }

    /// Lets the store record the old nodes, by a client that then ends.
    func record() async throws {
        let client = try await LockCluster.connect(old.configuration, patience: .ample)
        try await client.register(with: store)
        await client.close()
    }

    /// - Parameters:
    ///   - withStore: Whether the move finds the old nodes in the store. Otherwise it knows no store.
    ///   - absent: The old nodes that the move cannot reach.
    @discardableResult
    func move(
        to places: some Sequence<Int>, withStore: Bool, oldNodesAreGone: Bool = false, absent: [Int] = [],
        transport: any ByteTransport = NIOTransport(), progress: (LockMove.Step) -> Void = { _ in }
    ) async throws -> Int64? {
        var from = old.configuration.nodes
        for node in absent { from[node].connectTimeout = .milliseconds(300) }
        return try await LockMove(
            of: withStore ? store : nil, from: withStore ? nil : from, to: try nodes(places),
            oldNodesAreGone: oldNodesAreGone,
            transport: PatientTransport(base: transport, absent: Set(absent.map { from[$0].address }))
        ).run(progress: progress)
    }

    func withClient(of places: some Sequence<Int>, _ body: (LockCluster) async throws -> Void) async throws {
        let locks = try await LockCluster.connect(try nodes(places), patience: .ample)
        try await eventually { locks.votingNodes == locks.nodes.count }
        try await body(locks)
        await locks.close()
    }
}

extension LockMove.Step {
    var isBlindWait: Bool { if case .waits = self { true } else { false } }
}
