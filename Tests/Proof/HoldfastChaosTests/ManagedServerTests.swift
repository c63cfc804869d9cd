import HoldfastCluster
import HoldfastRedis
import Testing

@testable import HoldfastChaos

/// Verifying on servers that tell little about themselves.
@Suite(.timeLimit(.minutes(1))) struct ManagedServerTests {
    @Test func aTunnelKeepsThePromisesOfItsURL() async throws {
        let url = try await Proxies.with(["unix:///a?eviction=never&failover=never"]) { $0.urls[0] }
        let plain = try RedisConfiguration(url: url)
        #expect(plain.neverEvicts && plain.neverFailsOver)
    }

    @Test(arguments: ["", "?socket_connect_timeout=5.0&socket_timeout=0.25"])
    func aTunnelKeepsTheTimeoutsOfItsURLAndAddsNone(_ query: String) async throws {
        let url = try await Proxies.with(["unix:///a" + query]) { $0.urls[0] }
        #expect(url.hasSuffix("/0" + query))
    }

    @Test func serversWithoutINFOAreAccepted() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 2) { cluster in
            let servers = try cluster.storeURLs.map { try RedisConfiguration(url: $0) }
            for server in servers {
                let client = RedisClient(server)
                try await client.send(RedisCommand("ACL", "SETUSER", "default", "-info"))
                await client.close()
            }
            #expect(await StoreExamination.of(servers[0], transport: NIOTransport()).silence == nil)
            #expect(await ServerSuspicion.examine(servers, transport: NIOTransport()).suspicions.isEmpty)
        }
    }
}
