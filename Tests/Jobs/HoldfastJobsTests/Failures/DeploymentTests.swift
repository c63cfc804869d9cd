import HoldfastRedis
import TestWorld
import Testing

@testable import HoldfastJobs

/// While a new version is deployed, old workers take the jobs of new producers too.
@Suite(.timeLimit(.minutes(1))) struct DeploymentTests {
    private struct Old: Decodable { let path: String }

    private struct New: Decodable { let path: String, width: Int }

    /// A retry gives them to a new worker.
    @Test func jobsThatAnOldWorkerCannotRunGoToANewOne() async throws {
        var old = HandlerRegistry()
        old.register("resize") { (_: Old, _) in "old" }
        var new = HandlerRegistry()
        new.register("resize") { (call: New, _) in "\(call.width)" }
        new.register("added") { (_: NoArguments, _) in "new" }
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let retry = JobOptions(retry: .init(maximum: 1, intervals: [.seconds(60)]))
            let ids = try await queue.enqueue([
                try NewJob("resize", keywords: ["path": "cat.png", "width": 640], options: retry),
                try NewJob("added", options: retry),
            ])
            try await redis.burst(old)
            for id in ids {
                #expect(try await queue.fetch(id)?.status == .scheduled)
                try await redis.client.send(RedisCommand("ZADD", "rq:scheduled:q", "1", RedisArgument(id.text)))
            }
            #expect(try await redis.promote("q") == 2)
            try await redis.burst(new)
            let results = try await ids.asyncMap { try await queue.result(of: $0)?.value(as: String.self) }
            #expect(results == ["640", "new"])
        }
    }
}
