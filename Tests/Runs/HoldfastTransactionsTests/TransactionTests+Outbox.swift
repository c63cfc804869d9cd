import HoldfastAgents
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime
import HoldfastTesting
import HoldfastWorkflows
import TestWorld
import Testing
import TransactionFaults

@testable import HoldfastTransactions

extension TransactionTests {
    private static let echo = Workflow("echo") { (run, _: Int) in try await run.receive("word", as: String.self) }

    @Test func onlyCommittedRowsAreSentAndABadOneHoldsUpNoOther() async throws {
        let site = try await Site()
        await #expect(throws: CancellationError.self) {
            try await site.database.transaction { db in
                try await db.start(Self.echo, 1, id: "rolled-back")
                throw CancellationError()
            }
        }
        let run = try await site.database.transaction { db in
            try await db.send("word", "lost", to: "nobody")
            try await db.execute("INSERT INTO holdfast.outbox (operation, request) VALUES ('run.start', '{')")
            let run = try await db.start(Self.echo, 2)
            try await db.send("word", "hello", to: run)
            return run
        }
        let outbox = try await site.database.transaction {
            try await $0.first("SELECT holdfast.outbox_state() ->> 'outbox'", as: String.self)
        }
        func report() async throws -> OutboxReport? {
            try await site.runs.outboxes(at: LiveRuntime().wallTime).first { $0.name == outbox }
        }
        try await eventually { try await report()?.isOfRelay == false }

        // The relay dies between its sending and its commit, so the next one sends the rows again.
        let dying = try site.tapped { statement in
            if statement.sql.text == "COMMIT" { throw SQLError(message: "the connection has broken") }
            return try await statement.pass()
        }
        await #expect(throws: SQLError.self) { try await OutboxRelay(dying.connections).sendBatch() }
        let relay = OutboxRelay(site.database.connections)
        #expect(try await relay.sendBatch() == 4)
        #expect(try await site.serving(Self.echo) { try await site.result(of: run, Self.echo) } == "hello")
        #expect(try await site.runs.entries(of: run).count { $0.event.kind == "sent" } == 1)
        #expect(try await site.runs.info("rolled-back") == nil)
        try await relay.report()
        let reported = try #require(try await report())
        #expect(reported.failed == 2 && reported.waiting == 0 && reported.isOfRelay)
    }

    @Test func aRestoredStoreGetsTheRowsAgainAndAnErasureDeletesThem() async throws {
        let site = try await Site()
        try await TestCluster.with { cluster in
            let database = try Database(url: site.url, runs: cluster.runs)
            let relay = OutboxRelay(database.connections)
            let payout = Workflow("payout") { (_, cents: Int) in cents }
            let book = database.write("book") { (db, _: NoResult) in try await db.start(payout, 1, id: "payout") }
            let workflow = Workflow("book") { (run, input: NoResult) in try await book(run, input) }
            var request = RunRequest(agent: "book", input: "{}")
            request.context = RunContext(["customer": "ann"], secrets: ["token": "a long secret"])
            _ = try await cluster.runs.start(request, id: "booking")
            #expect(try await cluster.runs.resume("booking", workflow).status == .completed)
            try await relay.sendBatch()

            // The backup is from before the start, and has only the store's id.
            let store = cluster.runs.store.first
            let id = try await store.storeID()
            try await cluster.store.send(RedisCommand("FLUSHALL"))
            try await cluster.store.send(
                RedisCommand("SET", RedisArgument(store.key(.outbox, "store")), RedisArgument(id)))
            #expect(try await relay.sendBatch() == 1)
            #expect(try await relay.sendBatch() == 0)
            guard case .created(let started) = try await cluster.runs.entries(of: "payout")[0].event else {
                throw UnexpectedEntry()
            }
            #expect(started.context == RunContext(["customer": "ann"]) && started.labels == ["starter": "booking"])

            #expect(try await cluster.runs.resume("payout", payout).status == .completed)
            try await relay.report()
            let sentRows: SQL = "SELECT count(*) FROM holdfast.keys WHERE result ->> 'run' = 'payout'"
            #expect(try await site.number(sentRows) == 1)
            _ = try await cluster.runs.erase(.context(name: "customer", value: "ann"))
            try await relay.report()
            #expect(try await site.number(sentRows) == 0)
        }
    }

    @Test func aStartKeepsItsOptionsOrIsRefused() async throws {
        let site = try await Site()
        var request = RunRequest(agent: "unserved", input: "x", thread: "chat")
        request.limits = RunLimits(
            concurrency: RunConcurrency(runs: 2), rate: RunLimits.Rate(runs: 3), deadline: .seconds(7200))
        request.delay = .seconds(3600)
        let run = try await site.database.transaction { try await $0.start(request) }
        try await OutboxRelay(site.database.connections).sendBatch()
        guard case .created(let started) = try await site.runs.entries(of: run)[0].event else {
            throw UnexpectedEntry()
        }
        #expect(started.limits == request.limits && started.thread == "chat" && started.delay != nil)

        request.context.secrets = ["token": "a long secret"]
        await #expect(throws: RunError.self) { try await site.database.transaction { try await $0.start(request) } }
    }

    @Test func eachLanguageRelaysTheRowsOfTheOther() async throws {
        let site = try await Site()
        #expect(try await site.python("start").wait().isSuccess)
        #expect(try await OutboxRelay(site.database.connections).sendBatch() == 1)
        #expect(try await site.runs.info("from-python")?.agent == "try_to_leave")

        let worker = try await site.python("serve")
        defer { worker.signal(.kill) }
        #expect(try await site.cluster.end(of: "from-python").text == "true")
        let run = try await site.database.transaction { try await $0.start(Self.echo, 1) }
        try await eventually { try await site.runs.currentInfo(run) != nil }
        _ = await worker.terminate(grace: .seconds(10))
        #expect(try await site.runs.cancel(run))
    }
}

private struct UnexpectedEntry: Error {}
