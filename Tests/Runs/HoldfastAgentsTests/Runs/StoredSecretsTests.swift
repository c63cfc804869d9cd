import Foundation
import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import RedisFixture
import Testing

@testable import HoldfastRunStore

struct StoredSecretsTests {
    private func request(_ secret: String) -> RunRequest {
        var request = RunRequest(agent: "clerk", input: "Go.")
        request.context.secrets = ["token": secret]
        return request
    }

    private func stored(_ client: RedisClient) async throws -> String? {
        try await client.send(RedisCommand("HGET", "rq:hf:run:r", "secrets")).text
    }

    @Test func aLocalClusterEncryptsSecretsWithItsOwnKey() async throws {
        try await RunFixture.with { fixture in
            for secret in ["the first secret", "the renewed secret"] {
                try await fixture.runs.start(request(secret), id: "r")
                #expect(try await stored(fixture.client)?.contains("secret") == false)
                #expect(try await fixture.runs.secrets(of: "r") == ["token": secret])
            }
        }
    }

    @Test func anotherStoreAsksForAKeyAndStoresNothing() async throws {
        try await RunFixture.with { fixture in
            let data = try #require(try await fixture.client.send(RedisCommand("CONFIG", "GET", "dir")).fields["dir"])
            try FileManager.default.removeItem(atPath: data + "/../../secrets.key")
            let error = await #expect(throws: RunError.self) {
                try await fixture.runs.start(request("the first secret"), id: "r")
            }
            #expect(error?.description.contains("HOLDFAST_ENCRYPTION_KEYS") == true)
            #expect(try await fixture.runs.list().isEmpty)
        }
    }
}
