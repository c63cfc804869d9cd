import HoldfastRedis
import Testing

@testable import HoldfastLocks

@Suite(.timeLimit(.minutes(1))) struct ContentionTests {
    @Test func theHomeIsAskedFirstButAMajorityDecides() async throws {
        try await withLockCluster(nodes: 3, configure: { ($0.expectsContention, $0.asks) = (true, .all) }) { _, locks in
            let name = try LockName("nightly")
            let home = locks.nodes[NodePreference.home(of: name, nodes: 3)].client
            try await home.send(RedisCommand("SET", locks.keys.owner(name), "gone", "PX", "50000"))
            let lease = try await locks.acquire(name, ttl: .ample)
            // The first round has reached only the home: no other counter has moved.
            #expect(locks.acquisitionRounds == 2)
            #expect(try await lease.token == locks.acquire("unused", ttl: .ample).token)
        }
    }

    @Test(arguments: [("", 1), ("?socket_connect_timeout=5", 5)])
    func aGivenConnectTimeoutIsKept(_ query: String, _ seconds: Int) throws {
        let configuration = try LockClusterConfiguration(urls: ["redis://node" + query])
        #expect(configuration.nodes[0].connectTimeout == .seconds(seconds))
    }
}
