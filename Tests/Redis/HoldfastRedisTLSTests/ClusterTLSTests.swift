import HoldfastRedis
import HoldfastRedisTLS
import Patience
import RedisFixture
import TestWorld
import Testing

@Suite(.timeLimit(.minutes(2))) struct ClusterTLSTests {
    @Test func allPartitionsAreReachedWithTLSAndAPassword() async throws {
        let directory = try TemporaryDirectory().path
        try await Certificates.make(in: directory)
        let transport = try NIOTransport(RedisTLS(trust: .authorities(file: directory + "/ca.pem")))
        let settings = [
            "--requirepass", "data", "--cluster-enabled", "yes", "--tls-cluster", "yes",
            "--cluster-port", "\(try freePort())", "--cluster-announce-hostname", "localhost",
        ]
        try await RedisServer.with(tls: true, in: directory, Certificates.redisArguments(in: directory) + settings) {
            let place = "://:data@localhost:\($0.port)"
            let node = RedisClient(try RedisConfiguration(url: "rediss" + place).patient, transport: transport)
            try await node.send(RedisCommand("CLUSTER", "ADDSLOTSRANGE", 0, 16_383))
            await node.close()
            let client = RedisClient(
                try RedisConfiguration(url: "rediss+cluster" + place + "?partitions=3").patient, transport: transport)
            for partition in client.partitions {
                let count = RedisCommand("INCR", RedisArgument(partition.configuration.key("n")))
                #expect(try await partition.send(count).integer == 1)
            }
            await client.close()
        }
    }

    /// With `named` only the URL's name is in the certificate. With `server` the announced address is there too.
    @Test(arguments: ["named", "server"])
    func aNodeThatAnnouncesItsAddressIsCheckedAgainstTheURLsName(_ certificate: String) async throws {
        let directory = try TemporaryDirectory().path
        try await Certificates.make(in: directory)
        let transport = try NIOTransport(RedisTLS(trust: .authorities(file: directory + "/ca.pem")))
        let settings =
            Certificates.redisArguments(certificate, in: directory) + [
                "--cluster-enabled", "yes", "--tls-cluster", "yes", "--cluster-port", "\(try freePort())",
                "--cluster-announce-ip", "127.0.0.1",
            ]
        try await RedisServer.with(tls: true, in: directory, settings) { server in
            let node = RedisClient(
                try RedisConfiguration(url: "rediss://localhost:\(server.port)").patient, transport: transport)
            try await node.send(RedisCommand("CLUSTER", "ADDSLOTSRANGE", 0, 16_383))
            await node.close()
            let store = try RedisConfiguration(url: "rediss+cluster://localhost:\(server.port)?failover_timeout=60")
            let client = RedisClient(store.patient, transport: transport)
            #expect(try await client.send(RedisCommand("PING")).text == "PONG")
            let lent = try await client.withBlockingConnection { try await $0.send(RedisCommand("PING")) }
            #expect(lent.text == "PONG")
            await client.close()
        }
    }
}
