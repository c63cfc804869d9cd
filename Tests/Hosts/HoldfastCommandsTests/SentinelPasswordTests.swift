import ArgumentParser
import Foundation
import HoldfastConnection
import HoldfastRedis
import RedisFixture
import Testing

@testable import HoldfastCommands

/// The password of Sentinels can come from a file or a command, and change.
@Suite(.timeLimit(.minutes(2))) struct SentinelPasswordTests {
    private func store(_ url: String, _ variables: [String: String]) throws -> RedisConfiguration {
        try ConnectionOptions.parse(["--store", url]).storeConfiguration { variables[$0] }
    }

    @Test func newConnectionsToSentinelsReadTheFile() async throws {
        try await RedisServer.with { primary in
            let settings = ["requirepass old", "sentinel monitor main 127.0.0.1 \(primary.port) 1"]
            try await RedisServer.with(sentinel: settings) { sentinel in
                let file = sentinel.directory + "/password"
                let configuration = try store(
                    "redis+sentinel://127.0.0.1:\(sentinel.port)/main?replicas=0",
                    ["HOLDFAST_SENTINEL_PASSWORD_FILE": file])
                var direct = sentinel.configuration
                direct.password = "old"
                let administrator = RedisClient(direct)
                for password in ["first", "second"] {
                    try await administrator.send(
                        RedisCommand("ACL", "SETUSER", "default", "resetpass", RedisArgument(">" + password)))
                    try password.write(toFile: file, atomically: true, encoding: .utf8)
                    // The primary has no password, and would refuse that of the Sentinels.
                    let client = RedisClient(configuration)
                    #expect(try await client.send(RedisCommand("PING")).text == "PONG")
                    await client.close()
                }
                await administrator.close()
            }
        }
    }

    @Test func eachPasswordGoesOnlyToItsOwnServers() throws {
        let url = "redis+sentinel://127.0.0.1:1/main"
        let command = ["HOLDFAST_SENTINEL_PASSWORD_COMMAND": "echo watch"]
        #expect(try store(url, command).sentinels?.passwordSource != nil)
        #expect(try store(url, command).passwordSource == nil)
        #expect(try store(url + "?sentinel_password=own", command).sentinels?.passwordSource == nil)
        #expect(try store(url, ["HOLDFAST_STORE_PASSWORD_COMMAND": "echo data"]).sentinels?.passwordSource == nil)
        let both = command.merging(["HOLDFAST_SENTINEL_PASSWORD_FILE": "password"]) { $1 }
        let error = #expect(throws: SettingsError.self) { try store(url, both) }
        #expect(error?.description.contains("only one of HOLDFAST_SENTINEL_PASSWORD_FILE") == true)
    }
}
