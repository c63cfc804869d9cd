import HoldfastRedis
import HoldfastRuntime
import Testing

@testable import HoldfastJobs

/// Batches that are too large for one script are prepared in pieces, and then enqueued in pieces.
@Suite(.timeLimit(.minutes(2))) struct LargeBatchTests {
    /// Pieces of a few jobs each, so that a test needs no thousands of them.
    private func pieces(_ jobs: [NewJob], _ queue: Queue) throws -> [[EnqueueSection]] {
        let ids = jobs.enumerated().map { $1.options.id ?? JobID(unchecked: "j\($0)") }
        return EnqueueSection.pieces(try EnqueueSection.divide(zip(jobs, ids), queue: queue.name), step: 0, piece: 3)
    }

    private func calls(_ count: Int) throws -> [NewJob] { try (0..<count).map { try NewJob("f", $0) } }

    @Test func piecesKeepTheOrderAndTheirBound() async throws {
        var jobs = try (0..<3000).map { try NewJob("f", $0, options: $0 % 700 == 0 ? [.unique("k\($0)")] : []) }
        jobs.append(try NewJob("f", options: [.after((0..<1000).map { JobID(unchecked: "\($0)") })]))
        jobs.append(NewJob(try JobPayload(function: "f", arguments: [JobID.fresh(LiveRuntime()).text])))
        let ids = jobs.indices.map { JobID(unchecked: "j\($0)") }
        let sections = try EnqueueSection.divide(zip(jobs, ids), queue: QueueName("q"))
        let pieces = EnqueueSection.pieces(sections)
        #expect(pieces.flatMap { $0.flatMap { $0.jobs.map(\.id) } } == ids)
        #expect(pieces.allSatisfy { $0.reduce(0) { $0 + $1.jobs.count } <= EnqueueSection.largestPiece })
        // The one with a thousand dependencies weighs nearly as much as a piece may.
        #expect(pieces.count == 9 && pieces[8].flatMap(\.jobs).count == 2)
        #expect(EnqueueSection.pieces(Array(sections.prefix(1))).count == 1)
    }

    @Test func noScriptEnqueuesALargeBatchAlone() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let first = try await queue.enqueue("f")
            let others = try calls(3000) + [try NewJob("f", options: [.id(JobID("last"))])]
            try await redis.client.send(RedisCommand("CONFIG", "RESETSTAT"))
            let ids = try await queue.enqueue(others)
            let statistics = try await redis.text("INFO", "commandstats") ?? ""
            let scripts = statistics.split(separator: "cmdstat_evalsha:calls=").last?.prefix { $0 != "," }
            #expect(scripts.flatMap { Int($0) } ?? 0 >= 18, "\(statistics)")
            #expect(try await queue.waiting(limit: 4000) == [first] + ids)
            #expect(try await redis.keys(like: "rq:hf:[bs]*") == [])
        }
    }

    /// Every option, and jobs that wait for earlier ones of the same batch.
    private func mixed() throws -> [NewJob] {
        let first = JobID(unchecked: "j0")
        var jobs = try calls(4)
        for option: JobOption in try [
            .front, .delay(.seconds(60)), .unique("k"), .after(first), .group(GroupName("g")),
            .limit("l", concurrency: 1), .limit("l", concurrency: 1), .queueTTL(.seconds(60)), .after(first),
            .unique("live", whenLive: .adopt), .id(JobID("over")),
        ] {
            jobs.append(try NewJob("f", jobs.count, options: [option, .again]))
        }
        // Waits for a job of an earlier piece that was replaced by a live one.
        jobs.append(try NewJob("f", options: [.after(JobID(unchecked: "j13"))]))
        return jobs
    }

    @Test func theSameIsStoredAsByOneScript() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            var found: [(Keyspace, [String])] = []
            for isOneStep in [true, false] {
                try await redis.client.send(RedisCommand("FLUSHALL"))
                try await queue.enqueue("g", options: [.id(JobID("holder")), .unique("live")])
                try await redis.client.send(
                    RedisCommand("HSET", "rq:job:over", "data", "[]", "origin", "q", "status", "failed", "old", "1"))
                try await redis.client.send(RedisCommand("ZADD", "rq:failed:q", "9999999999", "over"))
                let jobs = try mixed()
                let pieces = try pieces(jobs, queue)
                var ids: [String]
                if isOneStep {
                    let arguments = EnqueueSection.arguments(prefix: "rq", queue: queue.name, pieces.flatMap { $0 })
                    let reply = try await redis.client.run(JobScripts.enqueue, keys: [], arguments: arguments)
                    ids = (reply.array ?? []).dropFirst().compactMap(\.text)
                } else {
                    let dependencies = Dictionary(
                        uniqueKeysWithValues: jobs.enumerated().map {
                            (JobID(unchecked: "j\($0)"), $1.options.dependencies)
                        })
                    ids = try await queue.partitions.first.enqueue(pieces, dependencies: dependencies).enqueued.map(
                        \.text)
                }
                found.append((try await Keyspace.read(redis.client), ids))
            }
            #expect(found[0].0.differences(from: found[1].0) == [])
            #expect(found[0].1 == found[1].1 && found[0].1[13] == "holder")
            try await redis.client.send(RedisCommand("FLUSHALL"))
        }
    }

    @Test func oneLiveJobPreventsAllOfThem() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let live = [JobID(unchecked: "j2"), JobID(unchecked: "j19")]
            for id in live { try await queue.enqueue("f", options: [.id(id)]) }
            let before = try await Keyspace.read(redis.client)
            let outcome = try await queue.partitions.all[0].enqueue(try pieces(calls(20), queue), dependencies: [:])
            #expect(outcome.live == live)
            #expect(try await Keyspace.read(redis.client).differences(from: before) == [])
        }
    }

    /// The producer dies after each number of pieces. Workers run all of its jobs once, in their order, or none.
    @Test func aProducerThatDiesLeavesAllOrNothing() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let pieces = try pieces(calls(10), queue)
            for count in 1...pieces.count {
                let completes = count == pieces.count
                _ = try await queue.partitions.first.stage(
                    Array(pieces.prefix(count)), as: "b\(count)", completes: completes)
                // The minute in which the producer could have gone on is over.
                if !completes { try await redis.client.send(RedisCommand("ZADD", "rq:hf:staged", 1, "b\(count)")) }
                var handlers = HandlerRegistry()
                handlers.register("f") { (number: Int, _) in number }
                try await redis.burst(handlers) { $0.concurrency = 1 }
                while try await redis.client.run(JobScripts.settle, keys: [], arguments: ["rq", "", 0]).array?.last
                    != .integer(0)
                {}
                #expect(try await queue.counts().finished == (completes ? 10 : 0))
                #expect(try await redis.keys(like: "rq:hf:[bs]*") == [])
                #expect(try await redis.keys(like: "rq:job:*").count == (completes ? 10 : 0))
            }
        }
    }

    /// A dead producer's batch delays nobody, even in the minute before it is deleted.
    @Test(arguments: [[JobOption.id(JobID(unchecked: "j1"))], [.unique("k")]])
    func anotherProducerTakesOverWhatIsNotComplete(_ options: [JobOption]) async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            var jobs = try calls(10)
            jobs[1] = try NewJob("f", options: [.unique("k")])
            let pieces = try pieces(jobs, queue)
            _ = try await queue.partitions.first.stage(Array(pieces.dropLast()), as: "b", completes: false)
            var job = try NewJob("other")
            job.options = job.options.adding(options)
            let other = try await queue.enqueue([job])
            // The first producer was only slow. It must not enqueue what is left of its batch.
            let error = await #expect(throws: JobsError.self) {
                try await queue.partitions.first.stage(pieces.suffix(1), as: "b", after: 9)
            }
            #expect(error?.code == .alreadyLive)
            try await queue.partitions.first.settle("b", deletes: true)
            #expect(try await queue.waiting() == other)
            #expect(try await redis.keys(like: "rq:job:*") == ["rq:job:\(other[0])"])
        }
    }
    /// The producer was frozen for more than a minute, and a worker has deleted what it had prepared.
    @Test(arguments: [true, false]) func aBatchThatOthersHaveDeletedIsNotCompleted(_ isGuarded: Bool) async throws {
        #expect(JobScripts.stage.source.contains(JobScripts.wholeGuard))
        let source = JobScripts.stage.source.replacing(JobScripts.wholeGuard, with: "false")
        let script = isGuarded ? JobScripts.stage : RedisScript(name: "unguarded", source)
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let pieces = try pieces(calls(10), queue)
            _ = try await queue.partitions.first.stage(pieces.dropLast(), as: "b", completes: false)
            try await queue.partitions.first.settle("b", deletes: true)
            do throws(JobsError) {
                _ = try await queue.partitions.first.stage(pieces.suffix(1), as: "b", after: 9, by: script)
                try await queue.partitions.first.settle("b", deletes: false)
            } catch { #expect(error.code == .alreadyLive) }
            #expect(try await queue.counts().queued == (isGuarded ? 0 : 1))
        }
    }
}
