import HoldfastRedis
import HoldfastRuntime
import Testing

@testable import HoldfastJobs

/// What operators see of jobs that do not run.
@Suite(.timeLimit(.minutes(1))) struct ListTests {
    @Test func waitingForAJobThatWillNotRunEndsAtOnce() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let administration = JobAdministration(redis.client)
            func refusal(_ id: JobID) async -> String? {
                let error = await #expect(throws: JobsError.self) {
                    _ = try await queue.wait(for: id, patience: .seconds(3600))
                }
                #expect(error?.code == .wrongState)
                return error?.message
            }
            let parent = try await queue.enqueue("f")
            let child = try await queue.enqueue("f", options: [.after(parent)])
            let grandchild = try await queue.enqueue("f", options: [.after(child)])
            let tolerant = try await queue.enqueue("f", options: [.after(child, orFailed: true)])
            let cleanUp = try await queue.enqueue("f", options: [.after(child, parent, orFailed: true)])
            let execution = try await redis.take(from: "q", lease: .seconds(60))[0]
            #expect(try await redis.complete([(execution, .failure(reason: "no", retry: .never))]) == ["failed"])
            for id in [child, grandchild, tolerant, cleanUp] {
                #expect(await refusal(id)?.contains("waits for \(parent), which has failed") == true)
            }
            try await administration.cancel(child)
            #expect(await refusal(child)?.contains("was canceled") == true)
            #expect(await refusal(grandchild)?.contains("waits for \(child), which was canceled") == true)
            for id in [grandchild, tolerant, cleanUp] { try await administration.delete(id) }
        }
    }

    @Test func aWorkerIsForgottenWhenItsLeaseHasEnded() async throws {
        try await withRedis { redis in
            let id = try await redis.queue("q").enqueue("f")
            _ = try await redis.take(from: "q", worker: "w", lease: .seconds(3600))
            func register(_ seconds: RedisArgument) async throws {
                try await redis.client.run(
                    JobScripts.register, keys: [], arguments: ["rq", "w", "one", 3600, seconds, 1, "q", "queues", "q"])
            }
            let administration = JobAdministration(redis.client)
            let start = redis.client.runtime.now
            try await register("30")
            let refusal = await #expect(throws: JobsError.self) { try await administration.forget(worker: "w") }
            let passed = Int(start.duration(to: redis.client.runtime.now).seconds)
            #expect(refusal?.code == .wrongState)
            #expect((30 - passed...30).contains { refusal?.message.contains("wait \($0) s") == true })
            // Its record stays for an hour, but it has its name only until now.
            try await register("0")
            #expect(try await administration.forget(worker: "w") == 1)
            #expect(try await redis.queue("q").waiting() == [id])
        }
    }

    @Test func jobsAreListedByStateAndAge() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let due = WallTime(microseconds: 4_000_000_000_000_000)
            let scheduled = try await queue.enqueue("later", options: [.at(due)])
            let administration = JobAdministration(redis.client)
            #expect(try await administration.details(of: scheduled).due == due)
            let ids = try await queue.enqueue((0..<1200).map { try NewJob("f", $0) })
            let running = try await redis.take(from: "q", lease: .seconds(60))[0]
            try await redis.client.send(
                RedisCommand("HSET", RedisArgument("rq:job:\(ids[1100])"), "enqueued_at", "2001-09-09T01:46:40Z"))

            let waiting = try await administration.jobs(in: queue.name, .queued, limit: 2000)
            #expect(waiting.map(\.id) == Array(ids[1...]) && waiting[0].description == "f(1)")
            #expect(try await administration.jobs(in: queue.name, .queued, limit: 7).map(\.id) == Array(ids[1...7]))
            let old = try await administration.jobs(in: queue.name, .queued, olderThan: .seconds(3600))
            #expect(old.map(\.id) == [ids[1100]])
            let started = try await administration.jobs(in: queue.name, .started)
            #expect(started.map(\.id) == [running.job] && started[0].since != nil)
            let later = try await administration.jobs(in: queue.name, .scheduled)
            #expect(later.map(\.id) == [scheduled] && later[0].due == due && later[0].status == .scheduled)
            #expect(try await administration.jobs(in: queue.name, .failed).isEmpty)
        }
    }

    @Test(arguments: [
        ("kaputt", "kaputt"), ("the program x ended with exit status 1:\nwarning\nno such file\n \n", "no such file"),
        (
            "Traceback (most recent call last):\n  File \"a.py\", line 1, in f\n    g()\n"
                + "OperationalError: no connection\n(Background on this error at: https://sqlalche.me/e/20/e3q8)\n",
            "OperationalError: no connection"
        ),
        (
            "Traceback (most recent call last):\n  File \"a.py\"\nKeyError: 1\n\n"
                + "During handling of the above exception, another exception occurred:\n\n"
                + "Traceback (most recent call last):\n  File \"b.py\"\nValueError: two\n",
            "ValueError: two"
        ),
        (
            "  + Exception Group Traceback (most recent call last):\n  |   File \"a.py\"\n  | ExceptionGroup: g\n"
                + "  +-+---- 1 ----\n    | Traceback (most recent call last):\n    |   File \"b.py\"\n"
                + "    | KeyError: 1\n    +---------\n", "KeyError: 1"
        ),
        (
            "  throw err;\n  ^\n\nError: Cannot find module 'x'\nRequire stack:\n- /a.js\n    at f (a.js:1:1) {\n"
                + "  code: 'MODULE_NOT_FOUND'\n}\n\nNode.js v20.19.0\n", "Error: Cannot find module 'x'"
        ),
        (
            "Exception in thread \"main\" a.Outer\n\tat A.main(A.java:1)\nCaused by: a.Inner: full\n"
                + "\tat A.f(A.java:2)\n\t... 1 more\n", "Caused by: a.Inner: full"
        ),
        ("panic: full\n\ngoroutine 1 [running]:\nmain.main()\n\t/a.go:4 +0x25\n", "panic: full"),
        ("thread 'main' panicked at a.rs:1:1:\nfull\nstack backtrace:\n   0: a::main\nnote: details", "full"),
        ("Error: logged\n    at f (a.js:1:1)\ngiving up", "giving up"),
        ("the program sh was ended by SIGKILL:\nbegun\nworking", "the program sh was ended by SIGKILL: working"),
    ])
    func theReasonIsTheLineThatNamesTheError(_ failure: String, _ reason: String) throws {
        let fields = ["type": Array("2".utf8), "exc_string": Array(JobResult.encode(failure: failure).utf8)]
        #expect(try JobResult(jobID: JobID("j"), entry: "1-0", fields: fields).reason == reason)
    }

    private static let trace = "Traceback (most recent call last):\n  File \"a.py\", line 1\n"

    @Test(arguments: [
        ("the program p exited with 1:\n\(trace)KeyError: 1\nfatal: no password", "KeyError: 1 … fatal: no password"),
        ("the program p was ended by SIGKILL:\n\(trace)KeyError: 1", "the program p was ended by SIGKILL: KeyError: 1"),
        ("\(trace)KeyError: 1\nException ignored in: <f>\n\(trace)OSError: closed", "KeyError: 1"),
        ("a\nb\nException ignored in: <f>\n\(trace)OSError: closed\n\(trace)KeyError: 1", "KeyError: 1"),
        ("ls: unrecognized option\nTry 'ls --help' for more information.\n\u{1B}[0m", "ls: unrecognized option"),
        ("connecting\nNo token. See --help for more information.", "No token. See --help for more information."),
        ("grep: no option\nUsage: grep\npg: hint: Try \"pg --help\" for more information.", "grep: no option"),
        ("the program p exited with 1:\npg: refused\n\tIs it running?", "pg: refused … Is it running?"),
        ("old config\nUsage: backup SRC", "Usage: backup SRC"),
        ("\(trace)ValueError: \n  no such order", "ValueError: no such order"),
        ("throw 'no'\n^\nno\n(Use `node --trace-uncaught ...` to show where)\nNode.js v20", "no"),
    ])
    func anotherErrorInTheOutputHidesNoReason(_ failure: String, _ reason: String) {
        #expect(StackTrace(failure).reason == reason)
    }
}
