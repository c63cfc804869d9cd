import RedisFixture
import TestWorld
import Testing

@testable import HoldfastRedis

/// Where a client looks for the nodes of a cluster, and which name it expects of them.
@Suite(.timeLimit(.minutes(2))) struct EndpointTests {
    @Test func thePreferredEndpointOfARealNodeIsFollowed() async throws {
        let settings = [
            "--cluster-enabled", "yes", "--cluster-port", "\(try freePort())", "--cluster-announce-ip", "10.0.0.1",
        ]
        try await RedisServer.with(settings) { server in
            try await withClient(server.configuration) { node in
                try await node.send(RedisCommand("CLUSTER", "ADDSLOTSRANGE", 0, 16_383))
                for (preference, name, host) in [
                    ("ip", "one.example", "10.0.0.1"), ("hostname", "one.example", "one.example"),
                    ("hostname", "", "10.0.0.1"), ("unknown-endpoint", "one.example", "127.0.0.1"),
                ] {
                    try await node.send(
                        RedisCommand(
                            "CONFIG", "SET", "cluster-preferred-endpoint-type", RedisArgument(preference),
                            "cluster-announce-hostname", RedisArgument(name)))
                    let nodes = try await ClusterNode.list(askingOn: node)
                    #expect(nodes.map(\.address) == [.tcp(host: host, port: server.port)], "\(preference)")
                }
            }
        }
    }

    @Test func withTLSAnAnnouncedNameIsKeptAndWithoutEndpointsAllNodesShareTheHost() {
        let asked = RedisAddress.tcp(host: "balancer", port: 7000)
        let text = """
            x 10.0.0.1:7000@1,one.example master - 0 0 1 connected 0-16383
            y 10.0.0.2:7001@1 slave x 0 0 1 connected
            """
        func addresses(_ endpoint: RedisReply) -> [String] {
            let entry = RedisReply.array([endpoint, .integer(7000), .status("x")])
            return ClusterNode.preferring(
                endpointsIn: .array([.array([.integer(0), .integer(16_383), entry])]),
                ClusterNode.list(text, asked: asked, byName: true), asked: asked
            ).map(\.address.description)
        }
        #expect(addresses(.status("10.0.0.1")) == ["one.example:7000", "10.0.0.2:7001"])
        #expect(addresses(.null) == ["balancer:7000", "balancer:7001"])
    }

    @Test(arguments: [
        ("rediss+cluster://10.0.0.9,store.example", "10.0.0.1", "store.example"),
        ("rediss+cluster://store.example", "node.example", "node.example"),
        ("rediss+cluster://10.0.0.9", "10.0.0.1", "10.0.0.1"),
        ("rediss+sentinel://store.example/main", "::1", "store.example"),
    ])
    func onlyAnAddressIsCheckedAgainstTheConfiguredName(_ url: String, _ host: String, _ name: String) throws {
        #expect(try RedisConfiguration(url: url).direct(to: .tcp(host: host, port: 1)).serverName == name)
    }
}
