import Foundation
import HoldfastAgents
import HoldfastCluster
import HoldfastHTTP
import HoldfastJobs
import HoldfastProcess
import HoldfastRedis
import TestTags
import TestWorld
import Testing

/// Commands, pages and health routes while one shard of three is down. Their URL allows an hour for a failover, so
/// one that waits for the shard ends the test at its time limit.
@Suite(.lane(.heavy), .serialized, .timeLimit(.minutes(8))) struct MissingShardTests {
    private enum Outcome {
        /// It shows the item of this kind from every partition that is up, and names the shard.
        case lists(String)
        case namesShard
        case refuses
        case works
    }

    /// `JOB`, `FAILED`, `QUEUE` and `RUN` are on a shard that is up, and `LOST-…` on the missing one.
    private static let table: [(String, Outcome)] = [
        ("info", .lists("queue")), ("info --json", .lists("queue")), ("queue list", .lists("queue")),
        ("job list", .lists("job")), ("failed list broken", .lists("failed")), ("limits", .lists("limit")),
        ("cron list", .lists("cron")), ("agent list", .lists("run")), ("agent approvals", .lists("run")),
        ("runs", .lists("run")), ("cluster doctor", .namesShard),

        ("/", .lists("run")), ("/runs", .lists("run")), ("/jobs", .lists("queue")),
        ("/queues/broken", .namesShard), ("/costs", .namesShard), ("/locks", .namesShard),
        ("/threads/any", .namesShard), ("/runs/RUN", .namesShard), ("/runs/RUN/entries/1", .namesShard),
        ("/approvals/RUN:2:0", .namesShard), ("/jobs/JOB", .namesShard), ("/health", .namesShard),
        ("/health/ready", .namesShard), ("/health/live", .works), ("/runs/LOST-RUN", .refuses),
        ("/jobs/LOST-JOB", .refuses),

        ("/v1/runs", .refuses), ("/v1/queues", .refuses), ("/v1/approvals", .refuses), ("/v1/failures", .refuses),
        ("/v1/schedules", .refuses), ("/v1/runs/LOST-RUN", .refuses), ("/v1/runs/RUN", .works),
        ("/v1/runs/RUN/journal", .works), ("/v1/jobs/JOB", .works),

        ("job show JOB", .works), ("job cancel JOB", .works), ("job delete JOB", .works),
        ("job requeue FAILED", .works), ("agent show RUN", .works), ("agent say RUN Hello", .works),
        ("agent approve RUN:2:0", .works), ("agent cancel RUN", .works),
        ("enqueue served holdfast.echo 1 --wait", .works),

        ("job show LOST-JOB", .refuses), ("job stop LOST-JOB", .refuses), ("job show nowhere", .refuses),
        ("agent show LOST-RUN", .refuses), ("agent cancel LOST-RUN", .refuses),
        ("agent resume LOST-RUN --detach", .refuses),
        ("agent deny LOST-RUN:2:0", .refuses), ("agent delete LOST-RUN", .refuses), ("agent export", .refuses),
        ("agent erase --context customer=ann", .refuses), ("agent schedule daily @daily clerk Pay", .refuses),
        ("enqueue QUEUE holdfast.echo --id mine", .refuses), ("queue pause QUEUE", .refuses),
        ("queue resume QUEUE", .refuses), ("queue empty QUEUE", .refuses),
        ("failed requeue broken --all", .refuses), ("workers forget gone", .refuses), ("cron remove any", .refuses),
    ]

    private func address(of running: inout Running) async throws -> String {
        while true {
            let line = try #require(try await running.line())
            if let found = line.firstMatch(of: /http:\/\/[\d.:]+/) { return String(found.output) }
        }
    }

    /// The shard of the first partition is killed, or another one hangs.
    @Test(arguments: [0, 3]) func everythingAnswersAndNamesTheShard(lost: Int) async throws {
        try await ShardedInstallation.with(shards: 3) { store in
            try await store.fill()
            let shard = store.shard(of: lost)
            let up = (0..<6).filter { store.shard(of: $0) !== shard }
            let options = ["--store", store.url + "&failover_timeout=3600"]
            var worker = try await Running(["worker", "served", "--metrics-port", "0"] + options)
            let workerURL = try await address(of: &worker)
            try #require(try await store.holdfast("enqueue served holdfast.echo 1 --wait").status == .exited(0))
            let node = try await store.client.partitions[lost].send(RedisCommand("CLUSTER", "MYID")).text ?? ""
            if lost == 0 { await shard.kill() } else { await shard.pause() }
            try await eventually { await store.client.missingShards().map(\.node?.isFailing) == [true] }
            var gateway = try await Running(["serve", "--port", "0"] + options, variables: GatewayToken.variables)
            let gatewayURL = try await address(of: &gateway)
            let http = HTTPClient()

            for (template, outcome) in Self.table {
                let line = template.replacing(/(LOST-)?(JOB|FAILED|QUEUE|RUN)/) {
                    store.name($0.2.lowercased(), in: $0.1 == nil ? up[0] : lost)
                }
                let text: String
                let isRight: Bool
                if line.hasPrefix("/") {
                    let response = try await http.send(
                        HTTPRequest(.get, gatewayURL + line, headers: GatewayToken.headers))
                    text = response.text
                    isRight = if case .refuses = outcome { response.status == 503 } else { response.status == 200 }
                } else {
                    let done = try await Invocation.run(line.split(separator: " ").map(String.init) + options)
                    text = done.error + done.output
                    isRight =
                        switch outcome {
                        case .works: done.status == .exited(0)
                        case .lists, .refuses: done.status == .exited(69)
                        case .namesShard: done.status != .exited(0)
                        }
                }
                #expect(isRight, "\(line): \(text)")
                if case .works = outcome { continue }
                let isNamed = text.contains(":\(shard.port)") || text.contains("shard \(node.prefix(8))")
                #expect(isNamed, "\(line): \(text)")
                guard case .lists(let kind) = outcome else { continue }
                #expect((0..<6).filter { text.contains(store.name(kind, in: $0)) } == up, "\(line): \(text)")
            }

            let health = try await http.send(HTTPRequest(.get, workerURL + "/health"))
            #expect(health.status == 200 && health.text.contains("shard 127.0.0.1:\(shard.port)"))
            for url in [workerURL, gatewayURL] {
                let text = try await http.send(HTTPRequest(.get, url + "/metrics", headers: GatewayToken.headers)).text
                for index in 0..<6 {
                    #expect(text.contains("partition_up{partition=\"\(index)\"} \(up.contains(index) ? 1 : 0)"))
                }
            }
            try await checkNewWork(store.url, goesTo: up)

            for other in store.cluster.stores { await other.kill() }
            for url in [workerURL, gatewayURL] {
                try await eventually { try await http.send(HTTPRequest(.get, url + "/health")).status == 503 }
            }
            await http.close()
            for running in [worker, gateway] {
                _ = running.child.signal(.kill)
                _ = await running.child.wait()
            }
        }
    }

    /// The client is new, so it has never seen the missing shard.
    private func checkNewWork(_ url: String, goesTo up: [Int]) async throws {
        let client = RedisClient(try RedisConfiguration(url: url))
        var (jobs, runs): ([String], [String]) = ([], [])
        for _ in 0..<80 {
            jobs.append(try await Queue("new", client: client).enqueue("holdfast.echo").text)
            runs.append(try await AgentRuns(client).start("clerk", "Pay.").id)
        }
        for ids in [jobs, runs] { #expect(Set(ids.map { Int(PartitionLayout.hash($0) % 6) }) == Set(up)) }
        await client.close(grace: .zero)
    }
}
