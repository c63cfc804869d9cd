import HoldfastRedis

extension RedisConfiguration {
    /// A server whose timeouts no load outlasts.
    init(patient url: String) throws {
        try self.init(url: url)
        connectTimeout = .seconds(50)
        commandTimeout = .seconds(50)
    }
}
