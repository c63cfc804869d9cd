import CoreMetrics
import HoldfastRedis
import Synchronization
import TestTags
import TestWorld
import Testing

@testable import HoldfastJobs

/// However many jobs there are, one script does only some milliseconds of work, and somebody does the rest. The tests
/// count the commands that the server has executed.
@Suite(.timeLimit(.minutes(2)), .lane(.slow)) struct BoundedWorkTests {
    /// A script does about a million commands in a second.
    private static let most = 4000
    /// More than one script handles.
    private static let many = 1500

    private func family(_ redis: Fixture, orFailed: Bool = false) async throws -> (JobID, Queue) {
        let queue = try redis.queue("q")
        let parent = try await queue.enqueue("parent")
        _ = try await queue.enqueue(
            (0..<Self.many).map { try NewJob("child", $0, options: [.after(parent, orFailed: orFailed)]) })
        #expect(try await queue.counts().deferred == Self.many)
        return (parent, queue)
    }

    @Test func manyDependentsEnterTheirQueueInPieces() async throws {
        try await withRedis { redis in
            let (_, queue) = try await family(redis)
            let execution = try await redis.take(from: "q", lease: .seconds(60))[0]
            #expect(try await redis.commands { _ = try await redis.finish(execution, value: "1") } <= Self.most)
            let pieces = try await pieces(of: JobScripts.wake, "", redis)
            #expect(pieces.count > 1 && pieces.allSatisfy { $0 <= Self.most })
            #expect(try await queue.counts().queued == Self.many)
            #expect(Set(try await queue.waiting(limit: 10_000)).count == Self.many)
            #expect(try await redis.keys(like: "rq:hf:wake*").isEmpty)
        }
    }

    @Test func withoutTheBoundOneScriptDoesItAll() async throws {
        try await withRedis { redis in
            _ = try await family(redis)
            let execution = try await redis.take(from: "q", lease: .seconds(60))[0]
            let source = JobScripts.complete.source
            #expect(source.contains(Lua.wakingBound))
            let mutant = RedisScript(
                name: "mutant",
                source.replacing(Lua.wakingBound, with: "")
                    .replacing("if looked > \(Lua.maximumWaking) then return aside(job, status) end", with: ""))
            let commands = try await redis.commands {
                _ = try await redis.finish(execution, value: "1", by: mutant)
            }
            #expect(commands > Self.most)
            #expect(try await redis.queue("q").counts().queued == Self.many)
        }
    }

    /// The worker that finished the parent is gone. The next one does the rest before it calls the queue empty.
    @Test func anotherWorkerContinuesWithTheDependents() async throws {
        try await withRedis { redis in
            let (_, queue) = try await family(redis)
            let execution = try await redis.take(from: "q", lease: .seconds(60))[0]
            #expect(try await redis.finish(execution, value: "1") == "finished")
            #expect(try await queue.counts().queued == 0)
            var handlers = HandlerRegistry()
            let runs = Atomic(0)
            handlers.register("child") { (_: Int, _) in _ = runs.add(1, ordering: .relaxed) }
            try await redis.burst(handlers) { $0.concurrency = 64 }
            #expect(runs.load(ordering: .relaxed) == Self.many)
            #expect(try await queue.counts().finished == Self.many + 1)
        }
    }

    /// A failure frees none of them. They must still be there when the job is run again.
    @Test func dependentsOfAFailedJobWaitForItsSuccess() async throws {
        try await withRedis { redis in
            let (parent, queue) = try await family(redis)
            let execution = try await redis.take(from: "q", lease: .seconds(60))[0]
            #expect(try await redis.complete([(execution, .failure(reason: "no", retry: .never))]) == ["failed"])
            while try await redis.client.run(JobScripts.wake, keys: [], arguments: ["rq", ""]).array?[1].integer == 1 {}
            #expect(try await queue.counts().deferred == Self.many)
            #expect(try await redis.text("SCARD", "rq:job:\(parent):dependents") == "\(Self.many)")
            try await JobAdministration(redis.client).requeue(parent)
            let again = try await redis.take(from: "q", lease: .seconds(60))[0]
            #expect(try await redis.finish(again, value: "1") == "finished")
            while try await redis.client.run(JobScripts.wake, keys: [], arguments: ["rq", ""]).array?[1].integer == 1 {}
            #expect(try await queue.counts().queued == Self.many)
        }
    }

    @Test(arguments: [true, false]) func cancelingAndDeletingCountManyDependents(_ deletes: Bool) async throws {
        // Jobs that stay deferred behind a deleted one are the user's to decide about.
        try await withRedis(leaving: [.dependency]) { redis in
            let administration = JobAdministration(redis.client)
            for frees in [true, false] {
                let (parent, queue) = try await family(redis)
                let dependents =
                    deletes
                    ? try await administration.delete(parent, enqueueDependents: frees)
                    : try await administration.cancel(parent, enqueueDependents: frees)
                #expect(dependents.enqueued == (frees ? Self.many : 0))
                #expect(dependents.waiting == (frees ? 0 : Self.many))
                #expect(try await queue.counts().queued == (frees ? Self.many : 0))
                #expect(try await administration.empty(queue.name) == (frees ? Self.many : 0))
            }
        }
    }

    /// The dependents of a failed job are put aside, and return to it in pieces.
    @Test(arguments: ["delete", "keep", "succeed"]) func dependentsThatAreAsideAreNotForgotten(_ end: String)
        async throws
    {
        try await withRedis(leaving: [.dependency]) { redis in
            let (parent, queue) = try await family(redis)
            let administration = JobAdministration(redis.client)
            let execution = try await redis.take(from: "q", lease: .seconds(60))[0]
            #expect(try await redis.complete([(execution, .failure(reason: "no", retry: .never))]) == ["failed"])
            if end == "succeed" {
                try await administration.requeue(parent)
                _ = try await redis.finish(try await redis.take(from: "q", lease: .seconds(60))[0], value: "1")
                // As with a result that is not kept.
                try await redis.client.send(RedisCommand("DEL", RedisArgument("rq:job:\(parent)")))
                try await redis.client.send(RedisCommand("DEL", "rq:finished:q", RedisArgument("rq:results:\(parent)")))
            } else {
                try await redis.client.run(JobScripts.wake, keys: [], arguments: ["rq", ""])
                let dependents = try await administration.delete(parent, enqueueDependents: end == "delete")
                #expect(
                    [dependents.enqueued, dependents.waiting] == (end == "keep" ? [0, Self.many] : [Self.many, 0]))
            }
            _ = try await pieces(of: JobScripts.wake, "", redis)
            #expect(try await queue.counts().queued == (end == "keep" ? 0 : Self.many))
            #expect(try await redis.keys(like: "rq:hf:wake*").isEmpty)
        }
    }

    @Test(arguments: [1, 150]) func aCanceledJobThatCountsAsFinishedHoldsNobodyUp(_ count: Int) async throws {
        try await withRedis { redis in
            let (queue, other) = (try redis.queue("q"), try redis.queue("other"))
            let (canceled, second) = (try await other.enqueue("a"), try await queue.enqueue("b"))
            var options = JobOptions()
            options.dependencies = [canceled, second]
            _ = try await queue.enqueue(
                (0..<count).map { NewJob(try JobPayload(function: "f", arguments: [$0]), options: options) })
            _ = try await JobAdministration(redis.client).cancel(canceled, enqueueDependents: true)
            _ = try await redis.finish(try await redis.take(from: "q", lease: .seconds(60))[0], value: "1")
            _ = try await pieces(of: JobScripts.wake, "", redis)
            #expect(try await queue.counts().queued == count)
        }
    }

    @Test func aBacklogOfDependentsLeavesRoomForTheOtherSteps() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let parent = try await queue.enqueue("parent")
            _ = try await queue.enqueue((0..<2500).map { try NewJob("child", $0, options: [.after(parent)]) })
            _ = try await redis.finish(try await redis.take(from: "q", lease: .seconds(60))[0], value: "1")
            let worker = try Worker(queues: [queue.name], client: redis.client, handlers: HandlerRegistry())
            #expect(await worker.maintainQueues(in: worker.partitions[0]))
            #expect(try await queue.counts().deferred > 0)
            await worker.maintainOnce()
            #expect(try await queue.counts().queued == 2500)
        }
    }

    /// A call begins at either queue, so 40 calls that all begin at the first are as good as impossible.
    @Test func aBacklogOfDueJobsHoldsNoOtherQueueUp() async throws {
        try await withRedis { redis in
            for (name, count) in [("bulk", 41), ("mail", 1)] {
                let due = try (0..<count).map { try NewJob("f", $0, options: [.delay(.seconds(600))]) }
                for id in try await redis.queue(name).enqueue(due) {
                    _ = try await redis.text("ZADD", RedisArgument("rq:scheduled:\(name)"), "1", RedisArgument(id.text))
                }
            }
            for _ in 0..<40 {
                _ = try await redis.client.run(JobScripts.promote, keys: [], arguments: ["rq", 1, "bulk", "mail"])
            }
            #expect(try await redis.queue("mail").counts().queued == 1)
        }
    }

    @Test func aWaitForAGroupDoesNotReadAllOfItAgainAndAgain() async throws {
        try await withRedis { redis in
            let group = JobGroup(try GroupName("g"), client: redis.client)
            _ = try await redis.queue("q").enqueue(
                (0..<2000).map { try NewJob("f", $0, options: [.group(group.name)]) })
            let once = try await redis.commands { _ = try await group.status() }
            let waiting = try await redis.commands {
                await #expect(throws: JobsError.self) { try await group.wait(patience: .seconds(3)) }
            }
            // Once at the start, and once for the message.
            #expect(waiting < 3 * once)
        }
    }

    @Test func aWorkerThatEndsInOrderLeavesNoDependentsAside() async throws {
        try await withRedis { redis in
            let (_, queue) = try await family(redis)
            var handlers = HandlerRegistry()
            handlers.register("parent") { (_: [Int], _) in }
            try await redis.burst(handlers) { $0.maximumJobs = 1 }
            #expect(try await queue.counts().queued == Self.many)
        }
    }

    /// The next pass would come after the test's time limit.
    @Test(.timeLimit(.minutes(1))) func oneMaintenancePassMovesAllDueJobsAndRepairsAllExecutions() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let ids = try await queue.enqueue((0..<600).map { try NewJob("f", $0) })
            #expect(try await redis.take(300, from: "q", lease: .milliseconds(1)).count == 300)
            for id in ids[300...] {
                try await redis.client.send(RedisCommand("HSET", RedisArgument("rq:job:\(id)"), "status", "scheduled"))
                try await redis.client.send(RedisCommand("ZADD", "rq:scheduled:q", 1, RedisArgument(id.text)))
            }
            try await redis.client.send(RedisCommand("DEL", "rq:queue:q"))
            var handlers = HandlerRegistry()
            handlers.register("f") { (number: Int, _) in number }
            var configuration = WorkerConfiguration()
            configuration.maintenanceInterval = .seconds(60)
            let log = EventLog()
            let worker = try Worker(
                queues: [queue.name], client: redis.client, handlers: handlers, configuration: configuration,
                observe: log.add)
            try await withWorker(worker) {
                await log.wait(for: { if case .finished = $0 { true } else { false } }, count: 600)
            }
            #expect(worker.counters.recovered == 300)
            #expect(try await queue.counts().finished == 600)
        }
    }

    /// A scrape reads the worker's own queues, however many others there are.
    @Test func metricsMeasureOnlyTheirOwnQueues() async throws {
        try await withRedis { redis in
            let names = (0..<1000).map { RedisArgument("rq:queue:other-\($0)") }
            try await redis.client.send(RedisCommand("SADD", arguments: ["rq:queues"] + names))
            let meters = StoreMeters(NOOPMetricsHandler.instance, queues: [try QueueName("q")])
            #expect(try await redis.commands { try await meters.refresh(redis.client) } < 30)
            // Names come without measuring: one page, and the command that counts.
            var found = 0
            let commands = try await redis.commands {
                found = try await JobsOverview.queueNames(redis.client).count
            }
            #expect(found == 1000 && commands < 10)
            #expect(try await JobsOverview.read(redis.client).queues.count == 1000)
        }
    }

    /// What Redis 6.0 lacks, by the commands' own documentation. A client refuses the server before a job is taken.
    @Test(arguments: ["ZMSCORE", "ZRANDMEMBER", "HRANDFIELD", "SMISMEMBER", "COPY", "LMOVE", "GETEX", "GETDEL"])
    func scriptsSayWhichRedisTheyNeed(_ command: String) {
        for script in JobScripts.all where script.source.contains("'\(command)'") {
            #expect(script.minimumVersion == "6.2", "\(script.name)")
        }
        // A worker without blocking takes would only look once a second.
        #expect(JobScripts.take.minimumVersion == "6.2")
    }

    /// A job that waits for a running one and for 6000 that are gone, which count as finished. Python allows so many.
    private func collector(_ redis: Fixture) async throws -> (JobID, Execution) {
        let queue = try redis.queue("q")
        let child = try await queue.enqueue("child", options: [.after(try await queue.enqueue("parent"))])
        let others = (0..<6000).map { RedisArgument("other-\($0)") }
        try await redis.client.send(RedisCommand("SADD", arguments: ["rq:job::\(child):dependencies"] + others))
        return (child, try await redis.take(from: "q", lease: .seconds(60))[0])
    }

    /// Repeats a script while it has more to do. Returns the number of commands of each call.
    private func pieces(
        of script: RedisScript, _ argument: RedisArgument, _ redis: Fixture, cursor: [RedisArgument] = []
    ) async throws -> [Int] {
        var (counts, more) = ([Int](), true)
        while more {
            counts.append(
                try await redis.commands {
                    more =
                        try await redis.client.run(script, keys: [], arguments: ["rq", argument] + cursor).array?[1]
                        .integer == 1
                })
        }
        return counts
    }

    @Test func manyDependenciesAreCheckedInPieces() async throws {
        try await withRedis { redis in
            let (child, parent) = try await collector(redis)
            #expect(try await redis.commands { _ = try await redis.finish(parent, value: "1") } <= Self.most)
            #expect(try await pieces(of: JobScripts.wake, "", redis).allSatisfy { $0 <= Self.most })
            #expect(try await redis.queue("q").waiting() == [child])
            #expect(try await redis.commands { try await JobAdministration(redis.client).delete(child) } <= Self.most)
        }
    }

    /// Otherwise each of many parts would pass all that have finished, only to find the same slow one.
    @Test func theDependencyThatBlocksIsCheckedFirst() async throws {
        try await withRedis { redis in
            let (child, parent) = try await collector(redis)
            let set: RedisArgument = "rq:job::\(child):dependencies"
            func start(_ id: String) async throws -> Execution {
                try await redis.queue("parts").enqueue("f", options: [.id(JobID(id))])
                _ = try await redis.text("SADD", set, RedisArgument(id))
                _ = try await redis.text("SADD", "rq:job:\(id):dependents", "\(child)")
                return try await redis.take(from: "parts", lease: .seconds(60))[0]
            }
            let page = try await redis.client.send(RedisCommand("SSCAN", set, 0, "COUNT", 800))
            let slow = try await start(
                try #require(page.array?[1].array?.compactMap(\.text).last { $0.hasPrefix("other") }))
            _ = try await redis.finish(parent, value: "1")
            _ = try await pieces(of: JobScripts.wake, "", redis)
            let next = try await start("next")
            #expect(try await redis.commands { _ = try await redis.finish(next, value: "1") } < 100)
            _ = try await redis.finish(slow, value: "1")
            _ = try await pieces(of: JobScripts.wake, "", redis)
            #expect(try await redis.queue("q").waiting() == [child])
        }
    }

    /// On another server, a dependency that was not checked yet can come before the cursor.
    @Test func aCursorOfAnotherOrderIsNotTrusted() async throws {
        try await withRedis { redis in
            let (child, parent) = try await collector(redis)
            _ = try await redis.finish(parent, value: "1")
            let scan = try #require(try await redis.text("HGET", "rq:job:\(child)", "hf_scan"))
            _ = try await redis.text("HSET", "rq:job:\(child)", "hf_scan", "0\(scan)")
            let page = try await redis.client.send(RedisCommand("SSCAN", "rq:job::\(child):dependencies", 0))
            let early = try #require(page.array?[1].array?.compactMap(\.text).first { $0.hasPrefix("other") })
            try await redis.queue("q").enqueue("f", options: [.id(JobID(early))])
            _ = try await redis.text("SADD", "rq:job:\(early):dependents", "\(child)")
            _ = try await pieces(of: JobScripts.wake, "", redis)
            #expect(try await redis.queue("q").fetch(child)?.status == .deferred)
        }
    }

    @Test func expiredJobsLeaveTheLineOfALimitInPieces() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let ids = try await queue.enqueue(
                (0..<2).map { try NewJob("f", $0, options: [.limit("k", concurrency: 1)]) })
            let expired = (0..<Self.many).flatMap { [RedisArgument(1), RedisArgument("expired-\($0)")] }
            try await redis.client.send(RedisCommand("ZADD", arguments: ["rq:rl:k:rate_limited"] + expired))
            let first = try await redis.take(from: "q", lease: .seconds(60))[0]
            #expect(try await redis.commands { _ = try await redis.finish(first, value: "1") } <= Self.most)
            #expect(try await pieces(of: JobScripts.refill, 1, redis, cursor: [0]).allSatisfy { $0 <= Self.most })
            #expect(try await queue.waiting() == [ids[1]])
        }
    }
}

extension Fixture {
    /// How many commands the server executes during `body`, those of scripts included.
    func commands(_ body: () async throws -> Void) async throws -> Int {
        try await client.send(RedisCommand("CONFIG", "RESETSTAT"))
        try await body()
        let statistics = try #require(try await text("INFO", "commandstats"))
        return statistics.split(whereSeparator: \.isNewline).reduce(0) { sum, line in
            let calls = line.split(separator: "calls=").dropFirst().first?.prefix { $0 != "," }
            return sum + (calls.flatMap { Int($0) } ?? 0)
        }
    }
}
