import Foundation
import HoldfastRedis
import HoldfastRedisTLS
import Patience
import RedisFixture
import TestWorld
import Testing

@Suite(.timeLimit(.minutes(2))) struct SentinelTLSTests {
    @Test func sentinelAndPrimaryHaveTLSAndPasswordsOfTheirOwn() async throws {
        let directory = try TemporaryDirectory().path
        try await Certificates.make(in: directory)
        let tls = Certificates.redisArguments(in: directory)
        let transport = try NIOTransport(RedisTLS(trust: .authorities(file: directory + "/ca.pem")))
        try await RedisServer.with(tls: true, in: directory, tls + ["--requirepass", "data"]) { primary in
            let settings = [
                "requirepass watch", "tls-replication yes", "sentinel monitor main 127.0.0.1 \(primary.port) 1",
                "sentinel auth-pass main data",
            ]
            try await RedisServer.with(tls: true, tls, sentinel: settings) { sentinel in
                let url = "rediss+sentinel://:data@localhost:\(sentinel.port)/main"
                let client = RedisClient(
                    try RedisConfiguration(url: url + "?sentinel_password=watch&replicas=0").patient,
                    transport: transport)
                #expect(try await client.send(RedisCommand("INCR", "n")).integer == 1)
                await client.close()

                let stranger = RedisClient(
                    try RedisConfiguration(url: url + "?socket_connect_timeout=2"), transport: transport)
                // On a busy machine the time to connect may end before the Sentinel has refused.
                var error: RedisError?
                try await eventually {
                    error = await #expect(throws: RedisError.self) { try await stranger.send(RedisCommand("PING")) }
                    return error?.message.contains("password") == true
                }
                #expect(error?.message.contains("sentinel_password") == true, "\(error?.message ?? "")")
                await stranger.close()
            }
        }
    }
}
