import HoldfastJobs
import HoldfastRedis

extension RedisConfiguration {
    /// The same with timeouts that no load outlasts.
    var patient: RedisConfiguration {
        var configuration = self
        (configuration.connectTimeout, configuration.commandTimeout) = (.seconds(60), .seconds(600))
        return configuration
    }
}

extension WorkerConfiguration {
    /// The defaults, but with times that no load outlasts.
    static var patient: WorkerConfiguration {
        var configuration = WorkerConfiguration()
        (configuration.lease, configuration.grace, configuration.unwinding) = (
            .seconds(120), .seconds(60), .seconds(60)
        )
        return configuration
    }
}
