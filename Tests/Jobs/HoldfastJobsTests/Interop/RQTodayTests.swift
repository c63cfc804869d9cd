import Foundation
import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import HoldfastValues
import TestTags
import Testing

@testable import HoldfastJobs

/// What the newest rq writes and accepts, beyond what its older versions do.
@Suite(.timeLimit(.minutes(2)), .lane(.heavy)) struct RQTodayTests {
    private func echo() -> HandlerRegistry {
        var handlers = HandlerRegistry()
        handlers.register("mytasks.echo") { (text: String, _) in text }
        return handlers
    }

    /// The Python worker dies between the two steps by which RQ enqueues dependents.
    @Test func dependentsThatPythonHasLeftReadyAreEnqueued() async throws {
        try await withRedis { redis in
            let output = try await Python.newest.script(
                redis,
                """
                parent = q.enqueue('mytasks.echo', 'a')
                child = q.enqueue('mytasks.echo', 'b', depends_on=parent)
                q.remove(parent)
                parent.set_status('finished')
                redis.zadd('rq:finished:q', {parent.id: time.time() + 500})
                redis.expire(parent.key, 500)
                q.move_dependents_to_ready(parent)
                print(child.get_status().value, redis.zcard('rq:ready:q'), child.id)
                """)
            let words = output.split(separator: " ")
            #expect(words.prefix(2) == ["ready_to_enqueue", "1"])
            #expect(try await redis.promote("q") == 1)
            #expect(try await redis.text("ZCARD", "rq:ready:q") == "0")
            #expect(try await redis.queue("q").waiting().map(\.text) == [String(words[2])])
            try await redis.burst(echo())
            #expect(try await redis.queue("q").fetch(try JobID(words[2]))?.status == .finished)
        }
    }

    /// Holdfast refuses to cancel a job that runs. RQ does it, and lets the handler go on.
    @Test(arguments: [Outcome.success(nil), .failure(reason: "no", retry: .policy)])
    func aJobThatPythonCancelsWhileItRunsHasNoConsequences(_ outcome: Outcome) async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let parent = try await queue.enqueue("f", options: [.retry(RetryPolicy(maximum: 3))])
            try await queue.enqueue("f", options: [.after(parent, orFailed: true)])
            let execution = try await redis.take(from: "q", lease: .seconds(60))[0]
            _ = try await Python.newest.script(redis, "fetch('\(parent)').cancel()")
            #expect(try await redis.complete([(execution, outcome)]) == ["stale"])
            #expect(try await queue.fetch(parent)?.status == .canceled)
            let counts = try await queue.counts()
            #expect(counts.deferred == 1 && counts.queued == 0 && counts.started == 0)
        }
    }

    @Test(arguments: [("retry=Retry", Outcome.failure(reason: "no", retry: .policy)), ("repeat=Repeat", .success(nil))])
    func pythonCanReadAJobThatRunsForEver(_ option: String, _ outcome: Outcome) async throws {
        try await withRedis { redis in
            _ = try await Python.newest.script(
                redis,
                "import sys; from rq import Retry, Repeat\n"
                    + "Queue('q', connection=redis, serializer='json').enqueue('f', job_id='a', \(option)(sys.maxsize))"
            )
            _ = try await redis.complete([(try await redis.take(from: "q", lease: .seconds(60))[0], outcome)])
            let left = try await Python.newest.script(
                redis, "job = fetch('a'); print(job.retries_left or job.repeats_left)")
            #expect(left == "999999999999999")
        }
    }

    /// Without dependents, the outcome takes the fast path.
    @Test func aPlainJobThatPythonCancelsWhileItRunsStaysCanceled() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let id = try await queue.enqueue("f")
            let execution = try await redis.take(from: "q", lease: .seconds(60))[0]
            _ = try await Python.newest.script(redis, "fetch('\(id)').cancel()")
            #expect(try await redis.complete([(execution, .success(nil))]) == ["stale"])
            #expect(try await queue.fetch(id)?.status == .canceled)
        }
    }

    @Test(arguments: ["app:emails", "my queue", "/", "Grüße"])
    func queuesHaveTheNamesThatRQAccepts(_ name: String) async throws {
        try await withRedis { redis in
            try "def echo(text): return text".write(
                to: redis.directory.appending(path: "mytasks.py"), atomically: true, encoding: .utf8)
            let id = try await Python.newest.script(
                redis,
                "print(Queue('\(name)', connection=redis, serializer='json').enqueue('mytasks.echo', 'from Python').id)"
            )
            try await redis.burst(echo(), queues: name)
            let queue = try redis.queue(name)
            #expect(try await queue.wait(for: try JobID(id), patience: .zero).value(as: String.self) == "from Python")
            let ours = try await queue.enqueue("mytasks.echo", "from Swift")
            try await Python.newest.work(redis, name)
            #expect(try await queue.wait(for: ours, patience: .zero).value(as: String.self) == "from Swift")
            #expect(try await JobsOverview.read(redis.client).queues.map(\.name).contains(name))
        }
    }

    @Test func keysHaveThePrefixThatRQAccepts() async throws {
        try await withRedis(leaving: Set(Invariants.Rule.allCases)) { redis in
            let id = try await Python.newest.run(
                "python",
                [
                    "-c",
                    """
                    import os
                    os.environ['RQ_KEY_PREFIX'] = 'app/{x}'
                    from redis import Redis
                    from rq import Queue
                    q = Queue('q', connection=Redis(port=\(redis.server.port)), serializer='json')
                    print(q.enqueue('mytasks.echo', 'a').id)
                    """,
                ], in: redis.directory
            ).trimmingCharacters(in: .whitespacesAndNewlines)
            let keys = try RQKeys(prefix: "app/{x}")
            var configuration = WorkerConfiguration()
            configuration.burst = true
            let queue = try Queue("q", client: redis.client, keys: keys)
            try await Worker(
                queues: [queue.name], client: redis.client, handlers: echo(), configuration: configuration, keys: keys
            ).run()
            #expect(try await queue.wait(for: try JobID(id), patience: .zero).value(as: String.self) == "a")
        }
    }

    /// What Python's `json` writes and no other reader accepts.
    @Test(arguments: [
        ("float('nan')", "is NaN"), ("[-float('inf')]", "is Infinity"), ("'\\ud83d'", "surrogate pair (\\ud83d)"),
        ("{'a': '\\udc00 '}", "surrogate pair (\\udc00)"), ("nested(600)", "within each other"),
    ])
    func argumentsThatAreNotJSONFailWithTheirCause(_ value: String, _ cause: String) async throws {
        try await withRedis { redis in
            let id = try await Python.newest.script(
                redis,
                """
                def nested(depth):
                    value = []
                    for _ in range(depth): value = [value]
                    return value
                print(q.enqueue('mytasks.echo', \(value)).id)
                """)
            try await redis.burst(echo())
            let result = try await redis.queue("q").wait(for: try JobID(id), patience: .zero)
            #expect(result.outcome == .failed && result.failure?.contains(cause) == true, "\(result.failure ?? "")")
        }
    }

    @Test func whatFoundationReadsIsNoFlaw() throws {
        func nested(_ depth: Int) -> [UInt8] {
            Array((String(repeating: "[", count: depth) + String(repeating: "]", count: depth)).utf8)
        }
        func isRead(_ json: [UInt8]) -> Bool { (try? JSONSerialization.jsonObject(with: Data(json))) != nil }
        #expect(JSONFlaw.find(in: nested(512)) == nil && isRead(nested(512)))
        #expect(JSONFlaw.find(in: nested(513)) == .depth && !isRead(nested(513)))
        for text in [#"["\ud83d\ude00 NaN Infinity \\ud83d", "\"", "[["]"#, "[null, -1e5, {}]"] {
            #expect(JSONFlaw.find(in: Array(text.utf8)) == nil && isRead(Array(text.utf8)))
        }
    }

    /// RQ's cron uses croniter. Both are asked for the next due times of the same lines.
    @Test func cronLinesMeanWhatTheyMeanToRQ() async throws {
        try await withRedis { redis in
            let lines = [
                "0 0 */2 * 1", "0 0 1-31 * 1", "0 0 * * */2", "0 0 */2 * *", "0 0 5 * */2", "0 0 *,5 * 1",
                "0 0 13 * 5", "*/7 3 * 2,11 *", "0 0 5 * 0-6", "30 6 */10 3 sun", "0 0 L * *", "0 0 1,L * 3",
                "0 0 28-L * ?", "0 0 1W * *", "0 0 31W * *", "0 0 15W * 1", "0 0 ? * fri#2", "0 0 1-10 * 5#2",
                "0 0 * * L5", "0 22-2 * * *", "0 0 * * fri-mon", "0 0 1 nov-feb *", "50-10/7 * * * *",
                "*/60 */24 * * *",
            ]
            let output = try await Python.newest.script(
                redis,
                """
                from croniter import croniter
                from datetime import datetime
                for line in \(lines):
                    times = croniter(line, datetime(2026, 12, 1))
                    print(' '.join(times.get_next(datetime).isoformat() for _ in range(12)))
                """)
            for (line, expected) in zip(lines, output.split(separator: "\n")) {
                var time = try #require(RQTime.parse("2026-12-01T00:00:00Z"))
                var found: [Substring] = []
                for _ in 0..<12 {
                    time = try #require(try CronSchedule(line).next(after: time))
                    found.append(RQTime.format(time).prefix(19))
                }
                #expect(found.joined(separator: " ") == expected, "\(line)")
            }
        }
    }

    /// Producers with RQ 2.7 or older write such ids.
    @Test(arguments: ["mail.ann@example.com", "user:42", "Größe / 2", String(repeating: "a", count: 300)])
    func jobsWithAnyIDRunAndSurviveACrash(_ text: String) async throws {
        try await withRedis { redis in
            let (queue, id) = (try redis.queue("q"), try JobID(existing: text))
            let plain = try await queue.enqueue("mytasks.echo", "a")
            _ = try await redis.text("RENAME", "rq:job:\(plain)", "rq:job:\(id)")
            _ = try await redis.text("LSET", "rq:queue:q", 0, RedisArgument(text))
            #expect(try await queue.waiting() == [id])
            #expect(try await redis.take(from: "q", lease: .milliseconds(1)).map(\.job) == [id])
            try await withWorker(Worker(queues: [queue.name], client: redis.client, handlers: echo())) {
                let result = try await queue.wait(for: id, patience: .seconds(30))
                #expect(try result.value(as: String.self) == "a")
            }
            #expect(try await queue.fetch(id)?.crashes == 1)
            await #expect(throws: JobsError.self) { try await queue.enqueue("f", options: [.id(id)]) }
        }
    }
}
