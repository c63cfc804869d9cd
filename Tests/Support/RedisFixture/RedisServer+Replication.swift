import HoldfastRedis

extension RedisServer {
    /// Lends a primary and a replica that has loaded its data.
    public static func withReplica(
        _ arguments: [String] = [], _ body: (_ primary: RedisServer, _ replica: RedisServer) async throws -> Void
    ) async throws {
        try await with(arguments + ["--repl-diskless-sync-delay", "0"]) { primary in
            try await with(arguments + ["--replicaof", "127.0.0.1", "\(primary.port)"]) { replica in
                var configuration = primary.configuration
                configuration.replicas = 1
                configuration.failoverTimeout = .seconds(60)
                let client = RedisClient(configuration)
                try await client.send(RedisCommand("PING").idempotent)
                await client.close()
                try await body(primary, replica)
            }
        }
    }
}
