import HoldfastRedis
import Testing

@testable import HoldfastJobs

/// What Python's producers and schedulers write while Holdfast's workers use the same jobs.
@Suite(.timeLimit(.minutes(1))) struct SharedWithPythonTests {
    private static let waiting = ["queued", "scheduled", "deferred", "rate_limited", "ready_to_enqueue"]

    /// As `job.save()` does with an object that was made before the job moved on.
    private func save(_ id: JobID, _ status: String, _ redis: Fixture) async throws {
        _ = try await redis.text(
            "HSET", RedisArgument("rq:job:\(id)"), "status", RedisArgument(status), "started_at", "", "worker_name", "")
    }

    private func dueJob(_ redis: Fixture) async throws -> JobID {
        let id = try await redis.queue("q").enqueue("f", options: [.delay(.seconds(600))])
        _ = try await redis.text("ZADD", "rq:scheduled:q", "1", RedisArgument(id.text))
        return id
    }

    /// Enqueues two jobs, and returns the second. It waits for the first as its dependent, or for its limit.
    private func waitingJob(in queue: Queue, isDependent: Bool) async throws -> JobID {
        let first = try await queue.enqueue("f", options: [.limit("k", concurrency: 1)])
        return try await queue.enqueue("f", options: [isDependent ? .after(first) : .limit("k", concurrency: 1)])
    }

    @Test(arguments: waiting, [true, false]) func anOldStatusLosesNoRunningJob(_ status: String, crashes: Bool)
        async throws
    {
        try await withRedis { redis in
            let id = try await redis.queue("q").enqueue("f")
            let taken = try await redis.take(from: "q", lease: crashes ? .zero : .seconds(60))
            try await save(id, status, redis)
            if crashes { #expect(try await redis.repair("q").count == 1) }
            let verdicts = try await redis.complete([(taken[0], .unfinished(begun: true))])
            #expect(verdicts == [crashes ? "stale" : "returned"])
            #expect(try await redis.take(from: "q", lease: .seconds(60)).map(\.job) == [id])
        }
    }

    @Test(arguments: ["queued", "scheduled", "started"]) func anOldStatusHidesNoFailure(_ status: String) async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let id = try await queue.enqueue("f")
            let taken = try await redis.take(from: "q", lease: .seconds(60))
            _ = try await redis.complete([(taken[0], .failure(reason: "no", retry: .policy))])
            try await save(id, status, redis)
            let administration = JobAdministration(redis.client)
            #expect(try await administration.failed(queue.name).map(\.status) == [.failed])
            #expect(try await administration.jobs(in: queue.name, .failed).map(\.id) == [id])
            #expect(try await administration.requeueFailed(queue.name).requeued == 1)
            #expect(try await queue.waiting() == [id])
        }
    }

    @Test(arguments: waiting) func anOldStatusLosesNoQueuedJob(_ status: String) async throws {
        try await withRedis { redis in
            let id = try await redis.queue("q").enqueue("f")
            try await save(id, status, redis)
            #expect(try await redis.take(from: "q", lease: .seconds(60)).map(\.job) == [id])
        }
    }

    @Test(arguments: ["queued", "scheduled"]) func aJobThatReallyWaitsAgainStaysWhereItIs(_ status: String) async throws
    {
        try await withRedis { redis in
            let id = try await redis.queue("q").enqueue("f")
            let taken = try await redis.take(from: "q", lease: .seconds(60))
            try await save(id, status, redis)
            _ =
                status == "queued"
                ? try await redis.text("RPUSH", "rq:queue:q", RedisArgument(id.text))
                : try await redis.text("ZADD", "rq:scheduled:q", "9999999999", RedisArgument(id.text))
            _ = try await redis.complete([(taken[0], .unfinished(begun: true))])
            #expect(try await redis.text("LLEN", "rq:queue:q") == (status == "queued" ? "1" : "0"))
        }
    }

    @Test func dueJobsAreLeftToASchedulerThatHasTheLock() async throws {
        try await withRedis { redis in
            _ = try await dueJob(redis)
            _ = try await redis.text("SET", "rq:scheduler-lock:q", "python", "EX", "61")
            #expect(try await redis.promote("q") == 0)
            _ = try await redis.text("DEL", "rq:scheduler-lock:q")
            #expect(try await redis.promote("q") == 1)
        }
    }

    @Test func aLongIntegerKeepsItsDigitsAndAnInfiniteNumberIsNamed() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let id = try await queue.enqueue("f")
            let key = RedisArgument("rq:job:\(id)")
            let arguments = "[\(String(repeating: "9", count: 700))]"
            _ = try await redis.text("HSET", key, "data", RedisArgument(#"["f", null, \#(arguments), {}]"#))
            let long = try #require(try await queue.fetch(id))
            #expect(try long.payload().call().arguments == Array(arguments.utf8))
            _ = try await redis.text("HSET", key, "data", #"["f", null, [1e999], {}]"#)
            let record = try #require(try await queue.fetch(id))
            let error = #expect(throws: JobsError.self) { try record.payload().call() }
            #expect(error?.message.contains("a number beyond 1.8e308") == true)
        }
    }

    @Test(arguments: ["queued", "created", "finished", "failed", "canceled", "stopped"])
    func aScheduledJobRunsWhateverItsStatusUnlessItWasEnded(_ status: String) async throws {
        try await withRedis { redis in
            let id = try await dueJob(redis)
            try await save(id, status, redis)
            if status == "canceled" { _ = try await redis.text("ZADD", "rq:canceled:q", "1", RedisArgument(id.text)) }
            if status == "stopped" {
                _ = try await redis.text("ZADD", "rq:failed:q", "-1", RedisArgument(id.text))
                _ = try await redis.text("HSET", RedisArgument("rq:job:\(id)"), "failure_ttl", "-1")
            }
            #expect(try await redis.promote("q") == (["canceled", "stopped"].contains(status) ? 0 : 1))
        }
    }

    /// `finished` is the outcome of an earlier job with the same id.
    @Test(arguments: [true, false]) func aJobThatWaitsForAnotherRunsWhateverItsStatus(isDependent: Bool) async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let second = try await waitingJob(in: queue, isDependent: isDependent)
            try await save(second, "finished", redis)
            _ = try await redis.finish(try await redis.take(from: "q", lease: .seconds(60))[0], value: "1")
            #expect(try await queue.waiting() == [second])
        }
    }

    /// Python's `cancel` removes the entry in `rq:wip`. It gives the place away unless the job has an execution.
    @Test func aCanceledJobHasAnExecutionExactlyUntilItsHandlerReturns() async throws {
        try await withRedis { redis in
            let id = try await redis.queue("q").enqueue("f", options: [.limit("k", concurrency: 1)])
            let taken = try await redis.take(from: "q", lease: .seconds(60))[0]
            let executions = RedisArgument("rq:executions:\(id)")
            #expect(try await redis.text("EXISTS", executions) == "1")
            try await save(id, "canceled", redis)
            _ = try await redis.text("ZADD", "rq:canceled:q", "1", RedisArgument(id.text))
            _ = try await redis.text("DEL", "rq:wip:q", "rq:lease:q", "rq:rl:k:allowed")
            #expect(try await redis.finish(taken, value: "1") == "stale")
            #expect(try await redis.text("EXISTS", executions) == "0")
        }
    }

    /// As `queue.enqueue_job(job)` does.
    @Test func aScheduledJobThatIsEnqueuedAtOnceRunsOnce() async throws {
        try await withRedis { redis in
            let id = try await redis.queue("q").enqueue("f")
            _ = try await redis.text("ZADD", "rq:scheduled:q", "1", RedisArgument(id.text))
            _ = try await redis.finish(try await redis.take(from: "q", lease: .seconds(60))[0], value: "1")
            #expect(try await redis.promote("q") == 0)
        }
    }

    @Test func anExpiredJobsPlaceInALimitIsNotThatOfALaterJobWithItsID() async throws {
        try await withRedis { redis in
            let (queue, id) = (try redis.queue("q"), try JobID("a"))
            try await queue.enqueue("f", options: [.limit("k", concurrency: 1)])
            try await queue.enqueue("f", options: [.id(id), .limit("k", concurrency: 1)])
            _ = try await redis.text("DEL", "rq:job:a")
            try await queue.enqueue("f", options: [.id(id), .again])
            for taken in try await redis.take(2, from: "q", lease: .seconds(60)).reversed() {
                _ = try await redis.finish(taken, value: "1")
            }
            #expect(try await queue.waiting() == [])
        }
    }

    /// Python has enqueued it past its limit or its dependency, and has left its entry.
    @Test(arguments: [true, false]) func aJobThatHasRunSinceItWaitedDoesNotRunAgain(isDependent: Bool) async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let second = try await waitingJob(in: queue, isDependent: isDependent)
            try await save(second, "queued", redis)
            _ = try await redis.text("LPUSH", "rq:queue:q", RedisArgument(second.text))
            for taken in try await redis.take(2, from: "q", lease: .seconds(60)) {
                _ = try await redis.finish(taken, value: "1")
            }
            #expect(try await queue.waiting() == [])
        }
    }

    @Test func anEndedJobThatIsScheduledAgainCanBeCanceled() async throws {
        try await withRedis { redis in
            let id = try await redis.queue("q").enqueue("f", options: [.delay(.seconds(600))])
            try await save(id, "finished", redis)
            try await JobAdministration(redis.client).cancel(id)
            #expect(try await redis.queue("q").counts().scheduled == 0)
        }
    }

    /// Python has fetched the job while it ran, and saves it during the pause before its retry.
    @Test func anOldStartLosesNoRetry() async throws {
        try await withRedis { redis in
            let id = try await dueJob(redis)
            _ = try await redis.text(
                "HSET", RedisArgument("rq:job:\(id)"), "status", "started", "started_at", "2026-01-01T00:00:00.000000Z")
            #expect(try await redis.promote("q") == 1)
        }
    }
}
