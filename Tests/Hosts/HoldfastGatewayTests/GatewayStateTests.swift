import HoldfastAgents
import HoldfastConformance
import HoldfastHTTP
import HoldfastHTTPResource
import HoldfastLocks
import HoldfastRedis
import TestWorld
import Testing

@testable import HoldfastGateway

/// Jobs, locks and fenced values over HTTP.
@Suite(.serialized, .timeLimit(.minutes(3))) struct GatewayStateTests {
    @Test func aJobIsEnqueuedOnceAndItsResultWaitedFor() async throws {
        try await GatewayFixture.with { fixture in
            try await fixture.serving { (client) async throws in
                let job: JSONValue = ["function": "add", "keywords": ["left": 2, "right": 3]]
                let keyed = client.with("Idempotency-Key", "k")
                let first = try await keyed.post("/v1/jobs", job)
                #expect(first.status == 201)
                #expect(try await keyed.post("/v1/jobs", job).json == first.json)
                #expect(try await keyed.post("/v1/jobs", ["function": "other"]).status == 422)
                let path = try #require(first.headers["Location"])
                #expect(try await client.get(path).headers["Retry-After"] == "1")
                try await fixture.working(try .clerk()) { () async throws in
                    let ended = try await client.get("\(path)?wait=30").json
                    #expect(ended["status"] == "finished" && ended["result"] == 5)
                    // A late repeat does not execute it again.
                    let late = try await keyed.post("/v1/jobs", job)
                    #expect(late.status == 200 && late.json == first.json)
                    #expect(try await client.get(path).json == ended)
                }
                #expect(try await client.post("\(path)/cancel", nil).status == 409)
                #expect(try await client.post("/v1/jobs", ["function": "add", "id": "waits"]).status == 201)
                #expect(try await client.post("/v1/jobs", ["function": "add", "id": "waits"]).status == 409)
                #expect(try await client.post("/v1/jobs/waits/cancel", nil).status == 204)
                #expect(try await client.get("/v1/jobs/waits").json["status"] == "canceled")
                #expect(try await client.get("/v1/jobs/none").status == 404)
                _ = try await client.post("/v1/jobs", ["function": "add", "id": "later", "delaySeconds": 600])
                let later = try await client.get("/v1/jobs/later")
                #expect(later.json["due"]?.string != nil)
                let behindProxy = client.with("If-None-Match", "W/\(later.headers["ETag"] ?? "")")
                #expect(try await behindProxy.get("/v1/jobs/later").status == 304)
                #expect(try await client.get("/v1/queues").json["queues"]?[0]?["name"] == "default")
            }
        }
    }

    @Test func aLockIsKeptByItsHandleAtEveryGateway() async throws {
        try await GatewayFixture.with { fixture in
            try await fixture.serving { (first) async throws in
                let lock = try await first.post("/v1/locks/a%2Fb", ["ttlSeconds": 60])
                #expect(lock.status == 201)
                let handle = try #require(lock.json["handle"]?.string)
                #expect(try await first.post("/v1/locks/a%2Fb").status == 409)
                let holder = try await first.get("/v1/locks/a%2Fb").json["holders"]?[0]
                #expect(holder?["token"] == lock.json["token"] && holder?["owner"] == nil)
                try await fixture.serving { (second) async throws in
                    let holding = second.with("Lock-Handle", handle)
                    let renewed = try await holding.send(.put, "/v1/locks/a%2Fb", ["ttlSeconds": 30])
                    #expect(renewed.status == 200 && renewed.json["token"] == lock.json["token"])
                    #expect(try await second.with("Lock-Handle", "1.x").send(.delete, "/v1/locks/a%2Fb").status == 400)
                    // A handle of another lock frees and renews nothing.
                    let other = try await second.post("/v1/locks/other").json["handle"]?.string ?? ""
                    _ = try await second.with("Lock-Handle", other).send(.delete, "/v1/locks/a%2Fb")
                    #expect(
                        try await second.with("Lock-Handle", other).send(.put, "/v1/locks/a%2Fb", [:]).status == 410)
                    #expect(try await first.post("/v1/locks/a%2Fb").status == 409)
                    // One that waits gets the lock when it is released, with a larger token.
                    async let next = first.post("/v1/locks/a%2Fb", ["waitSeconds": 30])
                    #expect(try await holding.send(.delete, "/v1/locks/a%2Fb").status == 204)
                    let token = try await next.json["token"]?.integer ?? 0
                    #expect(token > lock.json["token"]?.integer ?? .max)
                    #expect(try await holding.send(.put, "/v1/locks/a%2Fb", [:]).status == 410)
                }
            }
        }
    }

    @Test func aClientThatHasGoneDoesNotGetTheLock() async throws {
        try await GatewayFixture.with { fixture in
            try await fixture.serving { (client) async throws in
                let held = try await fixture.locks.acquire("shop", ttl: .seconds(50))
                try await withThrowingTaskGroup(of: Answer?.self) { group in
                    group.addTask { try? await client.post("/v1/locks/shop", ["waitSeconds": 60, "ttlSeconds": 60]) }
                    try await eventually { await !fixture.locks.holders(of: held.name).waiters.isEmpty }
                    group.cancelAll()
                    #expect(try await group.next() == .some(nil))
                }
                // A request that went on waiting would outlast the lease, and then keep the lock for a minute.
                try await eventually { await fixture.locks.holders(of: held.name).waiters.isEmpty }
                await fixture.locks.release(held)
                await fixture.locks.release(try await fixture.locks.acquire("shop", wait: .upTo(.seconds(30))))
                #expect(try await client.get("/health").status == 200)
            }
        }
    }

    @Test func valuesKeepThePromisesOfFencedResources() async throws {
        try await GatewayFixture.with { fixture in
            var configuration = GatewayConfiguration()
            configuration.limits.bodyBytes = 8 << 20
            configuration.limits.burst = .max
            try await fixture.serving(configuration) { (client) async throws in
                for conformance in ConformanceCase.all {
                    try await fixture.store.send(RedisCommand("FLUSHALL"))
                    do {
                        try await conformance.run { name in
                            try HTTPResource(
                                "\(client.url)/v1/values/\(name.pathPart)", name: name, client: client.http,
                                headers: client.headers)
                        }
                    } catch { Issue.record("\(conformance): \(error)") }
                }
                #expect(try await client.get("/v1/values/none").status == 204)
            }
        }
    }
}
