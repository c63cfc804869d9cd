import HoldfastRuntime

extension RedisClient {
    /// Runs an idempotent script, unless the connection came back from an outage less than `pause` ago.
    ///
    /// Nobody can renew a lease during a failover. A script that takes work from expired leases must therefore wait
    /// until their owners could report. Each attempt checks its own connection, so no repeat reaches a new primary
    /// early. A client that expects no failover never waits.
    /// - Returns: nil if it is too early.
    package func run(
        _ script: RedisScript, arguments: [RedisArgument], afterOutage pause: Duration
    ) async throws(RedisError) -> RedisReply? {
        try await repeating(isIdempotent: true) { () throws(RedisError) -> RedisReply? in
            let connection: Link.ReadyConnection = try await link.connection(patience: configuration.connectTimeout)
            if failoverTimeout > .zero, let end = connection.outageEnd, end.duration(to: runtime.now) < pause {
                return nil
            }
            return try await call(script) { bySource throws(RedisError) in
                let promise: Promise<RedisReply> = Promise()
                try await append(
                    script.encodeCall(
                        keys: configuration.declaring(), arguments: RedisArguments(arguments), bySource: bySource),
                    to: connection.pipeline, .promise(promise))
                return try await promise.wait(onCancel: cancelled)
            }
        }
    }
}
