package import HoldfastJobs
package import HoldfastLocks
package import HoldfastRedis

extension RedisConfiguration {
    /// The same with timeouts that no load outlasts.
    package var patient: RedisConfiguration {
        var configuration = self
        configuration.connectTimeout = .seconds(60)
        configuration.commandTimeout = .seconds(600)
        return configuration
    }
}

extension LockClusterConfiguration {
    /// The same with timeouts that no load outlasts.
    package var patient: LockClusterConfiguration {
        var configuration = self
        configuration.nodes = nodes.map(\.patient)
        configuration.nodeTimeout = .seconds(30)
        return configuration
    }
}

extension WorkerConfiguration {
    /// The defaults, but with times that no load outlasts.
    package static var patient: WorkerConfiguration {
        var configuration = WorkerConfiguration()
        configuration.lease = .seconds(120)
        configuration.grace = .seconds(60)
        configuration.unwinding = .seconds(60)
        return configuration
    }
}
