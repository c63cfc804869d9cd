import HoldfastRedis

extension LockCluster {
    /// Connects to the lock nodes with these URLs, with the default settings.
    public static func connect(urls: [String], patience: Duration = .seconds(5)) async throws(LockError) -> LockCluster
    {
        try await connect(try LockClusterConfiguration(urls: urls), patience: patience)
    }

    /// Connects to a store that is its own lock node; see ``LockClusterConfiguration/init(store:)``.
    public static func connect(store url: String, patience: Duration = .seconds(5)) async throws(LockError)
        -> LockCluster
    {
        let store: RedisConfiguration = try LockClusterConfiguration.server(url)
        return try await connect(LockClusterConfiguration(store: store), patience: patience)
    }
}
