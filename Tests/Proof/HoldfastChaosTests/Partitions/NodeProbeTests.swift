import HoldfastCluster
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastRedis

@Suite(.timeLimit(.minutes(2))) struct NodeProbeTests {
    /// Its keys are old copies. If they counted, the partition would wait as long as the node is cut off.
    @Test func aFailedPrimaryHoldsNoSlotThatItStillClaims() async throws {
        try await withTemporaryCluster(nodes: 0, shards: 1) { cluster in
            let server = try RedisConfiguration(url: cluster.stores[0].url)
            let (client, slot) = (RedisClient(server), RedisPartition(nodes: []).slot)
            try await client.send(RedisCommand("SET", "{holdfast}:key", 1))
            let id = try #require(try await client.send(RedisCommand("CLUSTER", "MYID")).text)
            let probe = NodeProbe(server, transport: NIOTransport(), runtime: LiveRuntime())
            func held(flags: String) async throws -> Set<Int>? {
                let node = ClusterNode.list(
                    "\(id) \(server.address)@1 \(flags) - 0 0 1 connected", asked: server.address)
                var slots: Set<Int>?
                try await eventually {
                    slots = await probe.slotsWithKeys(among: [slot], of: node[0])
                    return slots != nil
                }
                return slots
            }
            #expect(try await held(flags: "master") == [slot])
            #expect(try await held(flags: "master,fail") == [])
            // Keys of a slot that it does not claim come from a move.
            try await client.send(RedisCommand("CLUSTER", "DELSLOTS", RedisArgument(slot)))
            #expect(try await held(flags: "master,fail") == [slot])
            await probe.close()
            await client.close()
        }
    }
}
