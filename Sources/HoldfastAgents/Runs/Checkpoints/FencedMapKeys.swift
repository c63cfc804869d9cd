import HoldfastJobs
package import HoldfastRedis

/// Where the store keeps a fenced map.
package struct FencedMapKeys: Sendable {
    package let client: RedisClient
    /// The values, the order of their keys, and the fence.
    package let keys: [RedisArgument]
}

extension PartitionedRunStore {
    func map(_ name: String) async throws(RunError) -> FencedMapKeys {
        let client: RedisClient
        do { client = try await self.client.partition(ofValue: name) } catch { throw .store(error) }
        let prefix: String = self.keys.prefix
        let keys: [RedisArgument] = ["map", "map-order", "map-fence"].map {
            RedisArgument(client.configuration.key("\(prefix):hf:\($0):\(name)"))
        }
        return FencedMapKeys(client: client, keys: keys)
    }
}

extension AgentRuns {
    package func map(_ name: String) async throws(RunError) -> FencedMapKeys { try await store.map(name) }
}

extension FencedMapKeys {
    func run(_ script: RedisScript, _ arguments: [RedisArgument]) async throws(RunError) -> RedisReply {
        do { return try await client.run(script, keys: keys, arguments: arguments, idempotent: true) } catch {
            throw .store(error)
        }
    }
}
