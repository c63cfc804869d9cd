import HoldfastRedis
import Testing

@testable import HoldfastJobs

/// A dependent runs only after a recorded success, and finds its result.
@Suite(.timeLimit(.minutes(1))) struct ReaderTests {
    enum End: CaseIterable { case failsAndExpires, isDeleted, isDiscarded, isCanceledAndExpires }

    @Test(arguments: End.allCases, [false, true]) func aDependencyVanishes(_ end: End, _ orFailed: Bool) async throws {
        try await withRedis { redis in
            let (queue, last) = (try redis.queue("q"), try redis.queue("last"))
            let test = try await redis.queue("tests").enqueue("test", options: [.failureTTL(.span(.zero))])
            let deploy = try await last.enqueue(
                "deploy", options: [.after(test, try await queue.enqueue("build"), orFailed: orFailed)])
            switch end {
            case .failsAndExpires:
                _ = try await redis.complete([(try await redis.next("tests"), .failure(reason: "no", retry: .never))])
            case .isDeleted: try await JobAdministration(redis.client).delete(test)
            case .isDiscarded:
                _ = try await redis.client.run(JobScripts.empty, keys: [], arguments: ["rq", "tests", 1])
            case .isCanceledAndExpires: try await JobAdministration(redis.client).cancel(test)
            }
            _ = try await redis.finish(try await redis.next("q"), value: "1")
            #expect(try await last.waiting() == (orFailed ? [deploy] : []))
            try await redis.review()
            #expect(try await last.fetch(deploy)?.status == (orFailed ? .queued : .canceled))
            guard !orFailed else { return }
            let error = await #expect(throws: JobsError.self) { try await last.wait(for: deploy, patience: .zero) }
            #expect("\(error as Any)".contains("\(test) is gone without a success"))
        }
    }

    @Test func aDependentThatAllowsAFailureRunsWhenItsOnlyDependencyIsGone() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let parent = try await queue.enqueue("f")
            let child = try await queue.enqueue("g", options: [.after(parent, orFailed: true)])
            try await JobAdministration(redis.client).delete(parent)
            try await redis.review()
            #expect(try await queue.waiting() == [child])
        }
    }

    @Test(arguments: [1, 3000]) func anUnknownDependencyIsRefused(_ count: Int) async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let jobs = try (1..<count).map { try NewJob("f", $0) } + [NewJob("g", options: [.after(JobID("typo"))])]
            let error = await #expect(throws: JobsError.self) { try await queue.enqueue(jobs) }
            #expect(error?.code == .noSuchJob)
            #expect(try await queue.waiting().isEmpty)
        }
    }

    @Test(arguments: [0, 600]) func aResultStaysUntilItsDependentHasEnded(_ seconds: Int) async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let parent = try await queue.enqueue("f", options: [.resultTTL(.span(.seconds(seconds)))])
            _ = try await queue.enqueue("g", options: [.after(parent)])
            _ = try await redis.finish(try await redis.next("q"), value: "7")
            let child = try await redis.next("q")
            try await redis.review()
            for key in ["job", "results"] { #expect(try await redis.text("TTL", "rq:\(key):\(parent)") == "-1") }
            _ = try await redis.finish(child, value: "1")
            try await redis.review()
            for key in ["job", "results"] {
                let left = try #require(try await redis.text("TTL", "rq:\(key):\(parent)").flatMap { Int($0) })
                #expect(seconds == 0 ? left < 2 && left != -1 : (500...601).contains(left))
            }
            #expect(try await redis.text("EXISTS", "rq:hf:awaited", "rq:hf:readers:\(parent)") == "0")
        }
    }

    @Test(arguments: [true, false]) func aDeletedJobCountsIfItHasFinishedOrAnOperatorSaysSo(_ hasFinished: Bool)
        async throws
    {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let (first, second) = (try await queue.enqueue("f"), try await queue.enqueue("f"))
            let child = try await queue.enqueue("g", options: [.after(first, second)])
            if hasFinished { _ = try await redis.finish(try await redis.next("q"), value: "1") }
            try await JobAdministration(redis.client).delete(first, enqueueDependents: !hasFinished)
            try await redis.review()
            _ = try await redis.finish(try await redis.next("q"), value: "1")
            #expect(try await queue.waiting() == [child])
        }
    }

    @Test func aDependentWaitsForTheNewJobOfADeletedID() async throws {
        try await withRedis { redis in
            let (queue, id) = (try redis.queue("q"), try JobID("test"))
            _ = try await queue.enqueue("f", options: [.id(id)])
            let child = try await queue.enqueue("g", options: [.after(id)])
            try await JobAdministration(redis.client).delete(id)
            _ = try await queue.enqueue("f", options: [.id(id), .again])
            try await redis.review()
            _ = try await redis.finish(try await redis.next("q"), value: "1")
            #expect(try await queue.waiting() == [child])
        }
    }
}

extension Fixture {
    fileprivate func next(_ queue: String) async throws -> Execution {
        try #require(try await take(from: queue, lease: .seconds(60)).first)
    }

    /// Reviews all jobs with readers, as if their time had come.
    func review() async throws {
        try await client.send(RedisCommand("ZUNIONSTORE", "rq:hf:awaited", 1, "rq:hf:awaited", "WEIGHTS", 0))
        while true {
            let reply = try await client.run(JobScripts.review, keys: [], arguments: ["rq"]).array
            #expect(reply?.first?.text == "")
            if reply?.last?.integer != 1 { return }
        }
    }
}
