import Foundation
import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime
import HoldfastWorkflows
import Synchronization
import TestTags
import TestWorld
import Testing

/// `holdfast bench capacity`, as a user runs it.
@Suite("The search for the capacity", .serialized, .timeLimit(.minutes(5)), .lane(.heavy)) struct BenchCapacityTests {
    private struct Report: Decodable {
        struct Bottleneck: Decodable { var kind: String }
        struct Spans: Decodable { var p50: Double }
        struct Stage: Decodable {
            var rate: Double
            var due: Int
            var latency_us, working_us: Spans?
        }
        struct Server: Decodable { var temporary, down: Bool }

        var capacity_per_s: Double?
        var lower_bound: Bool
        var interrupted: Bool?
        var bottleneck: Bottleneck?
        var headline: [String]
        var stages: [Stage]
        var servers: [Server]
    }

    /// The inputs that the user's work has got.
    private final class Inputs: Sendable {
        let all = Mutex<[String]>([])
        let process = Mutex<ChildProcess?>(nil)
    }

    /// A generous limit and a low ceiling, so that a busy machine holds it too.
    private static let brief = "--seconds 0.3 --max-rate 10 --p99 20s --accept-partial"

    private func arguments(_ line: String, _ more: [String]) -> [String] {
        ["bench", "capacity"] + line.split(separator: " ").map(String.init) + more
    }

    private func capacity(_ line: String, _ more: String..., store: String = "") async throws -> Invocation {
        try await Invocation.run(
            arguments(line, more), variables: ["HOLDFAST_NODES": "", "HOLDFAST_DIR": "", "HOLDFAST_STORE": store])
    }

    private func report(_ outcome: Invocation, status: Int32 = 0) throws -> Report {
        try #require(outcome.status == .exited(status), "\(outcome)")
        return try JSONDecoder().decode(Report.self, from: Data(outcome.output.utf8))
    }

    private func keys(_ pattern: String, on client: RedisClient) async throws -> [String] {
        try await client.send(RedisCommand("KEYS", RedisArgument(pattern))).array?.compactMap(\.text).sorted() ?? []
    }

    /// Calls `body` beside a worker with one slot for the job `shop.pay` and the workflow `checkout`.
    private func withUsersSystem(
        _ body: @escaping @Sendable (_ url: String, RedisClient, Inputs, _ directory: String) async throws -> Void
    ) async throws {
        try await withTemporaryCluster(nodes: 0) { cluster in
            let url = cluster.storeURLs[0]
            let client = RedisClient(try RedisConfiguration(url: url), scripts: JobScripts.all)
            let inputs = Inputs()
            var handlers = HandlerRegistry()
            struct Payment: Decodable { var order: String }
            handlers.register("shop.pay") { (payment: Payment, context: JobContext) in
                if payment.order == "bad" { throw PermanentFailure("no such order") }
                inputs.all.withLock { $0.append(payment.order) }
                // The seventh job is the first of a stage. It keeps the slot until the benchmark has ended.
                guard let process = inputs.process.withLock({ $0 }), inputs.all.withLock({ $0.count }) == 7 else {
                    return
                }
                let queue = try Queue("default", client: client)
                while try await queue.counts().queued < 3 { try await context.runtime.sleep(for: .milliseconds(10)) }
                process.signal(.terminate)
                _ = await process.wait()
            }
            let checkout = Workflow<String, Bool>("checkout") { run, order in
                try await run.step("pay", with: order) { order, _ in
                    inputs.all.withLock { $0.append(order) }
                    return true
                }
            }
            let runs = AgentRuns(client)
            runs.serve(in: &handlers, workflows: checkout)
            var configuration = WorkerConfiguration()
            configuration.concurrency = 1
            let worker = try Worker(
                queues: [QueueName("default"), runs.queue], client: client, handlers: handlers,
                configuration: configuration)
            try await worker.run(while: {
                while try await !Queue("default", client: client).hasWorkers() {
                    try await client.runtime.sleep(for: .milliseconds(10))
                }
                try await withTemporaryDirectory { try await body(url, client, inputs, $0) }
            })
            await client.close()
        }
    }

    @Test func slotsLimitJobsThatSleep() async throws {
        try await withTemporaryDirectory { directory in
            let page = directory + "/page.html"
            let result = try report(
                try await capacity("jobs --concurrency 2 --sleep 200ms --p99 20s --accept-partial --json --html", page))
            #expect(try #require(result.capacity_per_s) <= 10 && !result.lower_bound)
            #expect(result.bottleneck?.kind == "the workers' slots", "\(result.headline)")
            let html = try String(contentsOfFile: page, encoding: .utf8)
            #expect(
                html.contains("Latency over throughput") && html.contains("knee: ") && html.contains("in the queue"))
            #expect(!html.contains(/<script|src=|href=|url\(|\bnan\b|\binf\b/))
        }
    }

    @Test func aLockThatIsHeldLimitsItsOwnRateAlsoWithANodeDown() async throws {
        let result = try report(
            try await capacity("locks --names shared --hold 200ms --p99 20s --down 1 --accept-partial --json"))
        #expect(
            try #require(result.capacity_per_s) <= 5
                && result.servers.map(\.down) == [true, false, false, false, false])
        #expect(result.bottleneck?.kind == "a contended lock", "\(result.headline)")
    }

    @Test func aRateIsConfirmedByEnoughOperationsOrSaysItsShare() async throws {
        let whole = try report(try await capacity("jobs --seconds 0.3 --max-rate 50 --p99 20s --json"))
        #expect(whole.stages.filter { $0.rate == whole.capacity_per_s }.map(\.due).reduce(0, +) >= 149)
        let partial = try report(try await capacity("jobs \(Self.brief) --json"))
        #expect(partial.headline[0].hasPrefix("Partial test of "), "\(partial.headline)")
    }

    @Test func theQuorumWaitsForItsFarthestNode() async throws {
        let result = try report(try await capacity("locks \(Self.brief) --node-delay 0,0,40ms,40ms,40ms --json"))
        #expect(try #require(result.stages.last?.latency_us).p50 >= 40_000)
    }

    @Test(arguments: ["locks", "jobs", "runs"])
    func builtInWorkUsesTheNamedStoreAndLeavesNoWorkThere(_ subject: String) async throws {
        try await withTemporaryCluster(nodes: 0) { cluster in
            let client = RedisClient(try RedisConfiguration(url: cluster.storeURLs[0]))
            let line = "\(subject) \(Self.brief) --json"
            let unconfirmed = try await capacity(line, store: cluster.storeURLs[0])
            #expect(unconfirmed.status == .exited(2) && unconfirmed.error.contains("--yes"), "\(unconfirmed)")
            let result = try report(try await capacity(line, "--yes", store: cluster.storeURLs[0]))
            #expect(result.servers.map(\.temporary) == [false] && result.stages.allSatisfy { $0.rate <= 10 })
            #expect(try await keys("holdfast-bench:*", on: client) + keys("rq:*job*", on: client) == [])
            await client.close()
        }
    }

    @Test func theUsersJobsNeedAConfirmationAndOnlyTheyAreRemoved() async throws {
        try await withUsersSystem { url, client, inputs, directory in
            let queue = try Queue("default", client: client)
            let theirs = try await queue.enqueue("shop.pay", "theirs")
            _ = try await queue.wait(for: theirs, patience: .seconds(60))
            let (file, junit) = (directory + "/orders.jsonl", directory + "/bench.xml")
            try "[\"a, \\\"b\\\"\"]\r\n\r\n{\"order\": \"c\"}".write(toFile: file, atomically: true, encoding: .utf8)
            let line = "jobs --function shop.pay \(Self.brief) --arguments"

            let unconfirmed = try await capacity(line, file, store: url)
            #expect(unconfirmed.status == .exited(2) && inputs.all.withLock { $0 } == ["theirs"], "\(unconfirmed)")

            let outcome = try await capacity(
                line, file, "--yes", "--json", "--threshold", "rate>10", "--threshold", "errors<=0", "--junit", junit,
                store: url)
            let result = try report(outcome, status: 1)
            #expect(outcome.error.contains("the threshold rate>10 does not hold"))
            #expect(inputs.all.withLock { Set($0) } == ["theirs", "a, \"b\"", "c"])
            #expect(inputs.all.withLock { $0.count } > result.stages.map(\.due).reduce(0, +))
            #expect(try await keys("rq:job:*", on: client) == ["rq:job:\(theirs)"])
            #expect(try String(contentsOfFile: junit, encoding: .utf8).contains(#"tests="4" failures="1""#))
        }
    }

    @Test func workThatFailsEndsTheSearchAtItsFirstExecution() async throws {
        try await withUsersSystem { url, client, _, directory in
            let file = directory + "/orders.jsonl"
            for (text, status, complaint) in [
                ("[\"bad\"]", 1, "no such order"), ("[\"a\"]\n[\"b\",", 2, "line 2"), ("7", 2, "as an array"),
                ("\n", 2, "is empty"),
            ] as [(String, Int32, String)] {
                try text.write(toFile: file, atomically: true, encoding: .utf8)
                let outcome = try await capacity("jobs --function shop.pay --yes --arguments", file, store: url)
                #expect(outcome.status == .exited(status) && outcome.error.contains(complaint), "\(outcome)")
            }
            let unserved = try await capacity("jobs --function shop.pay --yes --queue other", store: url)
            #expect(unserved.status == .exited(1) && unserved.error.contains("no worker serves"), "\(unserved)")
            #expect(try await keys("rq:job:*", on: client) == [])
        }
    }

    @Test func theUsersRunsAreRemoved() async throws {
        try await withUsersSystem { url, client, inputs, directory in
            let runs = AgentRuns(client)
            try await runs.start("checkout", "theirs", id: "theirs")
            let file = directory + "/orders.jsonl"
            try "\"a\"\n\"b\"\n".write(toFile: file, atomically: true, encoding: .utf8)
            _ = try report(
                try await capacity("runs --workflow checkout \(Self.brief) --yes --json --arguments", file, store: url))
            #expect(inputs.all.withLock { Set($0) } == ["theirs", "a", "b"])
            #expect(try await runs.list().map(\.id) == ["theirs"])
        }
    }

    @Test func anInterruptionWithdrawsWhatWaitsAndLetsWorkFinish() async throws {
        try await withUsersSystem { url, client, inputs, directory in
            let file = directory + "/orders.jsonl"
            try "[\"a\"]".write(toFile: file, atomically: true, encoding: .utf8)
            var command = Command(
                CommandLineTests.path,
                arguments("jobs --function shop.pay --seconds 60 --yes --json --store", [url, "--arguments", file]))
            command.output = .pipe
            let child = try await ChildProcess.start(command)
            inputs.process.withLock { $0 = child }
            let output = try #require(try await child.output?.readAll())
            let result = try JSONDecoder().decode(Report.self, from: Data(output))
            #expect(await child.wait() == .exited(130) && result.interrupted == true && result.capacity_per_s == nil)
            #expect(result.headline.contains { $0.hasPrefix("The store keeps ") }, "\(result.headline)")
            let counts = try await Queue("default", client: client).counts()
            #expect(counts.queued == 0 && counts.failed == 0 && counts.started + counts.finished >= 1)
        }
    }

    @Test(arguments: [
        "locks --down 3", "locks --node-delay 1ms,2ms", "locks --node-delay 1,x", "locks --hold 5s", "jobs --p99 0",
        "jobs --max-rate 0", "jobs --seconds nan", "jobs --arguments a.jsonl", "jobs --function f --sleep 1s",
        "jobs --threshold p99<5", "runs --workflow w --down 1", "runs --junit /no/such/bench.xml",
    ])
    func aWrongCommandLineIsRefused(_ line: String) async throws {
        let outcome = try await capacity(line)
        #expect(outcome.status == .exited(2) && outcome.error.hasPrefix("holdfast: "), "\(outcome)")
        #expect(!outcome.error.contains("there is no command"))
    }
}
