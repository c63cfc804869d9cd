import HoldfastCluster
import HoldfastRedis
import Patience
import Testing

@testable import HoldfastJobs

/// Python enqueues an id that is in use, or saves a job whose status has moved on.
@Suite(.timeLimit(.minutes(1))) struct ReusedIDTests {
    private static let outcomes: [JobStatus] = [.finished, .failed, .stopped]
    private let id = JobID(unchecked: "a")

    /// As `queue.enqueue(…, job_id="a")` does.
    private func enqueueAsPython(_ redis: Fixture, second: Int) async throws {
        _ = try await redis.text(
            "HSET", "rq:job:a", "data", #"["f", null, [], {}]"#, "origin", "q", "status", "queued", "started_at", "",
            "success_callback_name", "", "created_at", RedisArgument("2026-01-01T00:00:0\(second).000000Z"))
        _ = try await redis.text("RPUSH", "rq:queue:q", "a")
    }

    /// The second job waits, with the status of the first one's outcome.
    private func withOverwrittenJob(_ outcome: JobStatus, _ body: (Fixture, Queue) async throws -> Void) async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            try await queue.enqueue("f", options: [.id(id)])
            let taken = try await redis.take(from: "q", lease: .seconds(60))[0]
            try await enqueueAsPython(redis, second: 1)
            switch outcome {
            case .failed: _ = try await redis.complete([(taken, .failure(reason: "no", retry: .policy))])
            case .stopped: _ = try await JobAdministration(redis.client).stop(id)
            default: _ = try await redis.finish(taken, value: "1")
            }
            try await body(redis, queue)
        }
    }

    @Test(arguments: outcomes) func theSecondJobIsLive(_ outcome: JobStatus) async throws {
        try await withOverwrittenJob(outcome) { redis, queue in
            let administration = JobAdministration(redis.client)
            await #expect(throws: JobsError.self) { try await queue.enqueue("g", options: [.id(id), .again]) }
            await #expect(throws: JobsError.self) { try await queue.wait(for: id, patience: .milliseconds(20)) }
            #expect(try await administration.jobs(in: queue.name, .queued).map(\.status) == [.queued])
            #expect(try await administration.failed(queue.name).isEmpty)
            #expect(try await queue.fetch(id)?.status == .queued)
            let details = try await administration.details(of: id)
            #expect(details.job.status == .queued && details.result == nil)
            try await administration.cancel(id)
            #expect(try await queue.waiting() == [])
        }
    }

    @Test(arguments: outcomes) func emptyingDeletesTheSecondJob(_ outcome: JobStatus) async throws {
        try await withOverwrittenJob(outcome) { redis, queue in
            let deleted = try await JobAdministration(redis.client).empty(queue.name)
            #expect(deleted == 1)
            #expect(try await queue.fetch(id) == nil)
        }
    }

    @Test(arguments: [true, false]) func aFailedJobWithAnOldStatusIsOver(isRequeued: Bool) async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            try await queue.enqueue("f", options: [.id(id), .unique("k")])
            let taken = try await redis.take(from: "q", lease: .seconds(60))[0]
            _ = try await redis.complete([(taken, .failure(reason: "no", retry: .policy))])
            _ = try await redis.text("HSET", "rq:job:a", "status", "queued", "started_at", "")
            #expect(try await queue.wait(for: id, patience: .seconds(30)).outcome == .failed)
            if isRequeued {
                try await JobAdministration(redis.client).requeue(id)
            } else {
                try await queue.enqueue("f", options: [.id(id), .again, .unique("k")])
            }
            #expect(try await queue.waiting() == [id])
        }
    }

    @Test func aNewJobInheritsNoCrashes() async throws {
        try await withRedis { redis in
            for second in 1...3 {
                try await enqueueAsPython(redis, second: second)
                _ = try await redis.take(from: "q", lease: .zero)
                _ = try await redis.repair("q")
                let taken = try await redis.take(from: "q", lease: .seconds(60))[0]
                #expect(try await redis.text("HGET", "rq:job:a", "hf_crashes") == "1")
                #expect(try await redis.text("HGET", "rq:job:a", "hf_executions") == "2")
                #expect(try await redis.text("HGET", "rq:job:a", "hf_token") == "\(2 * second)")
                _ = try await redis.finish(taken, value: "1")
            }
        }
    }

    /// Results can have megabytes, and a script would block the store while it reads them.
    @Test func listingFailedJobsReadsNoResultOfASuccess() async throws {
        try await withOverwrittenJob(.failed) { redis, queue in
            _ = try await redis.finish(try await redis.take(from: "q", lease: .seconds(60))[0], value: "1")
            _ = try await redis.text("ZADD", "rq:failed:q", "9999999999", "a")
            _ = try await redis.text("CONFIG", "RESETSTAT")
            #expect(try await JobAdministration(redis.client).failed(queue.name).isEmpty)
            #expect(try await redis.text("INFO", "commandstats")?.contains("xrevrange") == false)
            _ = try await redis.text("ZREM", "rq:failed:q", "a")
        }
    }

    @Test func emptyingKeepsTheJobThatRuns() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            try await queue.enqueue("f", options: [.id(id)])
            let taken = try await redis.take(from: "q", lease: .seconds(60))[0]
            try await enqueueAsPython(redis, second: 1)
            #expect(try await JobAdministration(redis.client).empty(queue.name) == 0)
            #expect(try await redis.finish(taken, value: "1") == "finished")
        }
    }

    @Test func retentionKeepsTheSecondJob() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            try await queue.retain(.init(finished: 1))
            try await queue.enqueue("f", options: [.id(id)])
            try await queue.enqueue("f")
            let taken = try await redis.take(2, from: "q", lease: .seconds(60))
            try await enqueueAsPython(redis, second: 1)
            for one in taken { _ = try await redis.finish(one, value: "1") }
            #expect(try await redis.take(from: "q", lease: .seconds(60)).map(\.job) == [id])
        }
    }

    @Test func dependentsWaitForTheSecondJob() async throws {
        try await withOverwrittenJob(.finished) { redis, queue in
            let other = try await redis.queue("p").enqueue("f")
            let dependent = try await queue.enqueue("f", options: [.after(id)])
            let ofBoth = try await queue.enqueue("f", options: [.after(other, id)])
            _ = try await redis.finish(try await redis.take(from: "p", lease: .seconds(60))[0], value: "1")
            #expect(try await queue.waiting() == [id])
            _ = try await redis.finish(try await redis.take(from: "q", lease: .seconds(60))[0], value: "1")
            #expect(Set(try await queue.waiting()) == [dependent, ofBoth])
        }
    }

    @Test func retentionDeletesAJobThatWasOnlySaved() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            try await queue.retain(.init(finished: 1))
            try await enqueueAsPython(redis, second: 1)
            try await queue.enqueue("f")
            let taken = try await redis.take(2, from: "q", lease: .seconds(60))
            _ = try await redis.text("HSET", "rq:job:a", "status", "queued", "started_at", "")
            for one in taken { _ = try await redis.finish(one, value: "1") }
            #expect(try await queue.fetch(id) == nil)
        }
    }

    @Test func aUserWithoutScriptsCanReadAJob() async throws {
        try await withRedis { redis in
            try await redis.queue("q").enqueue("f", options: [.id(id)])
            _ = try await redis.text("ACL", "SETUSER", "reader", "on", ">p", "~*", "+@all", "-@scripting")
            let url = redis.server.url.replacing("redis://", with: "redis://reader:p@")
            let reader = RedisClient(try RedisConfiguration(url: url).patient)
            let details = try? await JobAdministration(reader).details(of: id)
            await reader.close()
            #expect(details?.job.status == .queued)
        }
    }
}
