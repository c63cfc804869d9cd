import HoldfastRedis
import Testing

@testable import HoldfastJobs

/// The scripts read records that other producers have written. No value in them may lose a job or hold up others.
@Suite(.timeLimit(.minutes(1))) struct OddFieldTests {
    @Test func everyJobIsRetriedFailsAndIsRequeued() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let fields = [
                "timeout", "ttl", "failure_ttl", "retry_intervals", "webhooks", "hf_token", "hf_executions",
                "hf_crashes", "hf_retry_jitter", "hf_repeats",
            ]
            let values = ["", "None", "600.5", "nan", "inf", "9223372036854775807", "[NaN]", "[null]"]
            for field in fields {
                for value in values {
                    let id = try await queue.enqueue("f", options: [.retry(RetryPolicy(maximum: 1))])
                    _ = try await redis.text("HSET", "rq:job:\(id)", "\(field)", "\(value)")
                }
            }
            let count = fields.count * values.count
            for verdict in ["requeued", "failed"] {
                let taken = try await redis.take(count, from: "q", lease: .seconds(60))
                let verdicts = try await redis.complete(taken.map { ($0, .failure(reason: "no", retry: .policy)) })
                #expect(verdicts == Array(repeating: verdict, count: count))
            }
            _ = try await JobAdministration(redis.client).requeueFailed(queue.name)
            #expect(try await queue.counts().queued == count)
        }
    }

    /// Python enqueues over the record of an ended job, and leaves its results.
    @Test func theResultOfAnEarlierJobWithTheSameIDIsNotAwaited() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let id = try await queue.enqueue("f")
            _ = try await redis.text("XADD", "rq:results:\(id)", "1000-0", "type", "1")
            let error = await #expect(throws: JobsError.self) { try await queue.wait(for: id, patience: .zero) }
            #expect(error?.code == .timedOut)
        }
    }

    @Test func listsDoNotDownloadArguments() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let id = try await queue.enqueue("f")
            _ = try await redis.text("HSET", "rq:job:\(id)", "data", "\(String(repeating: "a", count: 1 << 20))")
            #expect(try await JobAdministration(redis.client).jobs(in: queue.name, .queued).map(\.id) == [id])
            let stats = ServerInfo.fields(of: try await redis.text("INFO", "stats") ?? "")
            #expect(try #require(stats["total_net_output_bytes"].flatMap { Int($0) }) < 1 << 20)
        }
    }

    @Test func noEarlierResultEndsTheWaitForAJobThatHasNotRun() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let administration = JobAdministration(redis.client)
            let (again, canceled) = (try await queue.enqueue("f"), try await queue.enqueue("f"))
            _ = try await redis.text("XADD", "rq:results:\(again)", "99999999999999-0", "type", "1")
            _ = try await redis.text("XADD", "rq:results:\(canceled)", "1000-0", "type", "1")
            _ = try await administration.cancel(canceled)
            let (requeued, gone) = (try await queue.enqueue("f"), try JobID("gone"))
            for id in [requeued, gone] {
                _ = try await redis.text("XADD", "rq:results:\(id)", "99999999999999-0", "type", "2")
            }
            _ = try await administration.cancel(requeued)
            for (id, code) in [
                (again, JobsError.Code.timedOut), (canceled, .wrongState), (requeued, .wrongState), (gone, .noSuchJob),
            ] {
                let error = await #expect(throws: JobsError.self) { try await queue.wait(for: id, patience: .zero) }
                #expect(error?.code == code)
            }
            #expect(try await administration.details(of: canceled).result == nil)
            _ = try await redis.text("DEL", "rq:results:gone")
        }
    }

    @Test func usedUpRetriesOfPythonHaveAReason() throws {
        let result = try JobResult(jobID: JobID("j"), entry: "1-0", fields: ["type": Array("5".utf8)])
        #expect(result.reason == "it asked for more retries than it has")
    }
}
