import HoldfastRedis

extension RedisConfiguration {
    /// The same with timeouts that no load outlasts.
    var patient: RedisConfiguration {
        var configuration = self
        (configuration.connectTimeout, configuration.commandTimeout) = (.seconds(60), .seconds(60))
        return configuration
    }
}
