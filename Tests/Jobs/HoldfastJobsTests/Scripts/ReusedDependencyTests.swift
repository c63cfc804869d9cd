import HoldfastRedis
import Testing

@testable import HoldfastJobs

/// A job waits for an id, whichever job has that id now.
@Suite(.timeLimit(.minutes(1))) struct ReusedDependencyTests {
    @Test(arguments: [true, false]) func dependentsWaitForTheNewJobOfAReusedID(_ hasFailed: Bool) async throws {
        try await withRedis { redis in
            let (queue, id) = (try redis.queue("q"), try JobID("parent"))
            func take() async throws -> Execution { try await redis.take(from: "q", lease: .seconds(60))[0] }
            _ = try await queue.enqueue("f", options: [.id(id), .again])
            _ = try await redis.complete([(try await take(), .failure(reason: "no", retry: .never))])
            if !hasFailed {
                try await JobAdministration(redis.client).requeue(id)
                _ = try await redis.finish(try await take(), value: "1")
            }
            var options = JobOptions()
            options.dependencies = [id, try await queue.enqueue("other")]
            let child = try await queue.enqueue([NewJob(try JobPayload(function: "child"), options: options)])
            _ = try await queue.enqueue("f", options: [.id(id), .again])
            if hasFailed { #expect(try await redis.text("SCARD", "rq:job:parent:dependents") == "1") }
            for _ in 1...2 { _ = try await redis.finish(try await take(), value: "1") }
            #expect(try await queue.waiting(limit: 10) == child)
        }
    }

    @Test func aDependencyThatFailsOnItsSecondRunStillFreesItsDependent() async throws {
        try await withRedis { redis in
            let (queue, id) = (try redis.queue("q"), try JobID("parent"))
            func take() async throws -> Execution { try await redis.take(from: "q", lease: .seconds(60))[0] }
            _ = try await queue.enqueue("f", options: [.id(id), .again])
            _ = try await redis.finish(try await take(), value: "1")
            let other = try await queue.enqueue("other")
            let child = try await queue.enqueue("child", options: [.after(id), .after(other)])
            let running = try await take()
            _ = try await queue.enqueue("f", options: [.id(id), .again])
            _ = try await redis.complete([(try await take(), .failure(reason: "no", retry: .never))])
            _ = try await redis.finish(running, value: "1")
            #expect(try await queue.counts().deferred == 1)
            try await JobAdministration(redis.client).requeue(id)
            _ = try await redis.finish(try await take(), value: "1")
            #expect(try await queue.waiting(limit: 10) == [child])
        }
    }

    @Test func theTimeThatAParentMayWaitIsNotThatOfItsDependents() async throws {
        try await withRedis { redis in
            let (queue, id) = (try redis.queue("q"), try JobID("parent"))
            _ = try await queue.enqueue("f", options: [.id(id), .again])
            _ = try await redis.finish(try await redis.take(from: "q", lease: .seconds(60))[0], value: "1")
            _ = try await queue.enqueue("child", options: [.after(id), .after(try await queue.enqueue("other"))])
            _ = try await queue.enqueue("f", options: [.id(id), .again, .queueTTL(.seconds(600))])
            _ = try await redis.finish(try await redis.take(from: "q", lease: .seconds(60))[0], value: "1")
            #expect(try await redis.text("TTL", "rq:job:parent:dependents") == "-1")
        }
    }
}
