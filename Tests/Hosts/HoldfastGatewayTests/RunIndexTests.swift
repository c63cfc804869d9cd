import HoldfastAgents
import HoldfastHTTP
import HoldfastRedis
import Testing

/// How an operator finds runs, and repairs many.
@Suite(.serialized, .timeLimit(.minutes(2))) struct RunIndexTests {
    /// Writes ended runs as a worker of the release does, which knows no index. Ten share each millisecond, and each
    /// tenth has failed.
    private static func store(_ numbers: ClosedRange<Int>, _ store: RedisClient) async throws {
        let script = """
            for n = tonumber(ARGV[1]), tonumber(ARGV[2]) do
              local id, status = 'r' .. n, n % 10 == 0 and 'failed' or 'completed'
              local time = string.format('%d', 1790000000000 + math.floor(n / 10))
              redis.call('HSET', 'rq:hf:run:' .. id, 'status', status, 'updated', time, 'created', time .. '000',
                'agent', 'clerk', 'thread', '', 'parent', '', 'entries', 2, 'queue', 'agents', 'home', 'agents',
                'stem', 'run-' .. id, 'trace', '', 'keep', -1, 'summary', '{"turns":1,"input":1000,"output":100}')
              redis.call('XADD', 'rq:hf:journal:' .. id, '1-0', 'kind', 'created', 'at', time .. '000', 'data',
                '{"agent":"clerk","input":"Pay.","settings":{"agent_file":{"price":{"input":500,"output":0}}}}')
              local reason = n % 20 == 0 and 'the bank answered 503 at ' .. n or 'no such account'
              redis.call('XADD', 'rq:hf:journal:' .. id, '2-0', 'kind', 'finished', 'at', time .. '000', 'data',
                cjson.encode({ status = status, reason = reason }))
              redis.call('ZADD', 'rq:hf:runs:' .. status, time, id)
            end
            """
        _ = try await store.send(
            RedisCommand(
                "EVAL", RedisArgument(script), 0, RedisArgument(numbers.lowerBound), RedisArgument(numbers.upperBound)))
    }

    private static func commands(_ store: RedisClient) async throws -> Int {
        let text = try await store.send(RedisCommand("INFO", "stats")).text ?? ""
        return try #require(text.firstMatch(of: /total_commands_processed:(\d+)/).flatMap { Int($0.output.1) })
    }

    @Test func aPageCostsTheSameWithManyRuns() async throws {
        try await GatewayFixture.with { fixture in
            var filter = RunFilter()
            (filter.agents, filter.statuses) = (["clerk"], [.failed])
            var costs: [Int] = []
            // The second ones are older than the first, as after the store's clock was set back.
            for numbers in [3001...3300, 1...3000] {
                try await Self.store(numbers, fixture.store)
                _ = try await AgentRuns(fixture.store).find(filter)
                let before = try await Self.commands(fixture.store)
                let page = try await AgentRuns(fixture.store).find(filter, limit: 20)
                costs.append(try await Self.commands(fixture.store) - before)
                #expect(page.runs.count == 20 && page.count == (costs.count == 1 ? 30 : 330))
            }
            #expect(costs[0] == costs[1])
        }
    }

    @Test func pagesHaveEachRunOnce() async throws {
        try await GatewayFixture.with { fixture in
            try await Self.store(1...45, fixture.store)
            var filter = RunFilter()
            filter.text = "clerk"
            for filter in [RunFilter(), filter] {
                var page = try await AgentRuns(fixture.store).find(filter, limit: 7)
                var ids = page.runs.map(\.info.id)
                while let next = page.next {
                    page = try await AgentRuns(fixture.store).find(filter, before: next, limit: 7)
                    ids += page.runs.map(\.info.id)
                }
                #expect(ids.sorted() == (1...45).map { "r\($0)" }.sorted())
            }
        }
    }

    @Test func aRunThatEndsMeanwhileIsOnTheFirstPageAndIsCounted() async throws {
        let script = """
            redis.call('ZREM', 'rq:hf:runs:' .. redis.call('HGET', 'rq:hf:run:r1', 'status'), 'r1')
            redis.call('HSET', 'rq:hf:run:r1', 'status', ARGV[1])
            local time = string.format('%d', redis.call('HINCRBY', 'rq:hf:run:r1', 'updated', 1))
            redis.call('ZADD', 'rq:hf:runs:' .. ARGV[1], time, 'r1')
            """
        try await GatewayFixture.with { fixture in
            try await Self.store(1...1, fixture.store)
            let (store, runs) = (fixture.store, AgentRuns(fixture.store))
            @Sendable func change(to status: String, afterRoundTrips trips: Int) async throws {
                for _ in 0..<trips { _ = try await store.send(RedisCommand("PING")) }
                _ = try await store.send(RedisCommand("EVAL", RedisArgument(script), 0, RedisArgument(status)))
            }
            var clerks = RunFilter()
            clerks.agents = ["clerk"]
            for round in 0..<60 {
                for filter in [RunFilter(), clerks] {
                    try await change(to: "running", afterRoundTrips: 0)
                    async let end: Void = change(to: "completed", afterRoundTrips: round % 15)
                    async let page = runs.find(filter)
                    let count = try await runs.count(filter)
                    let ids = try await page.runs.map(\.info.id)
                    try await end
                    try #require(count == 1 && ids == ["r1"], "round \(round)")
                }
            }
        }
    }

    @Test func runsAreFoundByWhatPeopleKnow() async throws {
        try await GatewayFixture.with { fixture in
            try await Self.store(1...20, fixture.store)
            try await fixture.serving { (client) async throws in
                let run: JSONValue = [
                    "agent": "mail", "input": "Write.", "id": "m", "thread": "t",
                    "labels": ["order": 4711, "shop": "é 1"],
                ]
                #expect(try await client.post("/v1/runs", run).status == 201)
                for query in [
                    "label=order=4711", "label=order=4711,shop=%C3%A9%201", "q=4711", "q=order=4711", "q=m",
                    "agent=mail",
                    "thread=t", "startedBy=local", "status=queued", "since=2026-09-22",
                ] {
                    #expect(try await client.ids("/v1/runs?\(query)") == ["m"], "\(query)")
                }
                for query in ["label=order=471", "label=order=4711&agent=clerk", "q=m&until=2026-01-01T01:00%2B01:00"] {
                    #expect(try await client.ids("/v1/runs?\(query)") == [], "\(query)")
                }
                #expect(try await client.get("/runs?q=4711+&agent=&since=").text.contains("1 run matches"))
                #expect(try await client.get("/?q=4711").text.contains("/runs?q=4711"))
                #expect(try await client.get("/threads/t").text.contains("Write."))
                let wrong: JSONValue = ["agent": "mail", "input": "", "labels": ["a=b": "c"]]
                #expect(try await client.post("/v1/runs", wrong).status == 400)
            }
        }
    }

    @Test func theRunsOfOneOutageAreContinuedTogether() async throws {
        try await GatewayFixture.with { fixture in
            try await Self.store(1...60, fixture.store)
            try await fixture.serving { (client) async throws in
                let failures = try await client.get("/v1/failures").json["failures"]?.array ?? []
                #expect(failures.map { $0["count"] } == [3, 3])
                let outage = try #require(failures.first { $0["reason"] == "the bank answered 503 at 60" }?["key"])
                let group = try await client.get("/runs?failure=\(outage.string ?? "")").text
                #expect(group.contains("the bank answered 503 at 60 ✕"))
                #expect(try await client.post("/v1/run-batches", ["action": "delete", "filter": [:]]).status == 422)
                let batch = try await client.post(
                    "/v1/run-batches", ["action": "continue", "filter": ["failure": outage]])
                #expect(batch.json["done"] == ["r20", "r40", "r60"])
                #expect(try await client.ids("/v1/runs?agent=clerk&status=queued").sorted() == ["r20", "r40", "r60"])

                let deleted = try await client.post("/v1/run-batches", ["action": "delete", "ids": ["r20", "r30"]]).json
                #expect(deleted["done"] == ["r30"] && deleted["refused"]?[0]?["id"] == "r20")
                #expect(try await client.form("/run-batches", "chosen=delete&run:r50=1").text.contains("Delete 1 run?"))
                #expect(
                    try await client.form("/run-batches", "review=delete&show=failed").text.contains("Delete 2 runs?"))
                #expect(
                    try await client.form("/run-batches", "chosen=continue&run:r50=1").text.contains("Resumed 1 run"))
                // As if it had expired.
                _ = try await fixture.store.send(RedisCommand("DEL", "rq:hf:run:r10", "rq:hf:journal:r10"))
                #expect(try await client.get("/v1/failures").json["failures"] == [])

                let metrics = try await client.get("/metrics").text
                for line in [
                    "runs{agent=\"clerk\",state=\"queued\"} 4.0", "runs{agent=\"clerk\",state=\"failed\"} 0.0",
                    "runs_ended_total{agent=\"clerk\",state=\"failed\"} 6.0", "run_cost_total{agent=\"clerk\"} 30.0",
                ] {
                    #expect(metrics.contains("holdfast_\(line)\n"), "\(line)")
                }
                #expect(try await client.get("/v1/runs/r1").json["cost"] == 0.5)
            }
        }
    }
}
