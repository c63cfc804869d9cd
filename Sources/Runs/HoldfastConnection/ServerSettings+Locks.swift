import HoldfastCluster
package import HoldfastLocks
import HoldfastProcess
package import HoldfastRedis
package import HoldfastRuntime

extension ServerSettings {
    /// The lock nodes that are named or belong to the local cluster; otherwise the store, as its own lock node.
    ///
    /// - Throws: `RedisError` for an invalid URL, ``SettingsError`` when no server is given.
    package func lockConfiguration() throws -> LockClusterConfiguration { try lockNodes().withGivenTimeout() }

    private func lockNodes() throws -> LockClusterConfiguration {
        guard try hasSeparateNodes() else { return LockClusterConfiguration(store: try storeConfiguration()) }
        let nodes: [RedisConfiguration] = try nodeConfigurations()
        // Before 0.3.0 this was the way to run on one server.
        if nodes.count == 1, storeURL() != nil, let store = try? storeConfiguration(),
            store.isSameDatabase(as: nodes[0])
        {
            var both: RedisConfiguration = store
            both.neverFailsOver = store.neverFailsOver || nodes[0].neverFailsOver
            return LockClusterConfiguration(store: both)
        }
        return LockClusterConfiguration(nodes: nodes)
    }

    /// False for a Redis Cluster without lock nodes.
    package func canLock() throws -> Bool { try hasSeparateNodes() || storeConfiguration().partition == nil }

    /// Connects to the lock nodes, and checks that they are the store's, if a store is known.
    /// - Parameter transport: Says how to reach some servers.
    package func openLocks(
        _ configuration: LockClusterConfiguration, runtime: any Runtime = LiveRuntime(),
        observe: @escaping @Sendable (LockEvent) -> Void = { _ in },
        transport: ([RedisConfiguration]) throws -> NIOTransport
    ) async throws -> LockCluster {
        let store: RedisClient? = try storeClient(beside: configuration, transport: transport)
        let link: NIOTransport = try transport(configuration.nodes)
        return try await LockCluster.open(configuration, transport: link, runtime: runtime, observe: observe)
            .registered(with: store)
    }

    /// A client with which lock nodes register; nil if no store is known, or if it is the lock node itself.
    package func storeClient(
        beside locks: LockClusterConfiguration, transport: ([RedisConfiguration]) throws -> NIOTransport
    ) throws -> RedisClient? {
        guard !locks.isStore, storeURL() != nil || namedNodes() == nil, let store = try? storeConfiguration() else {
            return nil
        }
        return RedisClient(store, transport: try transport([store]))
    }

    private func hasSeparateNodes() throws -> Bool {
        if namedNodes() != nil { return true }
        if hasOnlyStore { return false }
        if let url = storeURL(), namedDirectory() == nil {
            // The default directory may hold a cluster that has nothing to do with that store.
            guard let local = try? LocalCluster.status(of: clusterDirectory()) else { return false }
            return local.storeURLs.contains(url) && (try? nodeURLs()) != nil
        }
        let options: String = "\(spelling(of: "nodes")) or \(spelling(of: "store"))"
        return try !runningCluster("lock nodes", option: options, GivenVariable.text).nodeURLs.isEmpty
    }
}

extension LockCluster {
    /// Registers with a store, and closes this cluster if the store has other lock nodes.
    package func registered(with store: RedisClient?) async throws(LockError) -> LockCluster {
        do { if let store { try await register(with: store) } } catch {
            await close()
            throw error
        }
        return self
    }
}

extension RedisConfiguration {
    fileprivate func isSameDatabase(as other: RedisConfiguration) -> Bool {
        sentinels == nil && partition == nil && address == other.address && database == other.database
    }
}
