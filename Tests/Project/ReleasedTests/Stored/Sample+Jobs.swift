import HoldfastJobs
import HoldfastProcess
import HoldfastRedis
import Testing

/// Jobs in every state, made by a worker of a release and finished by one of today.
extension Sample {
    private var administration: JobAdministration { JobAdministration(store) }

    private func queue(_ name: String) throws -> Queue { try Queue(name, client: store) }

    private func enqueue(
        _ id: String, _ function: String, _ argument: some Encodable, in name: String = "reports",
        _ options: JobOption...
    ) async throws {
        let kept: JobOptions = [.id(try JobID(id)), .resultTTL(.forever), .failureTTL(.forever)]
        try await queue(name).enqueue(function, argument, options: kept.adding(options))
    }

    private static let rate = JobLimit.Rate(100, per: .seconds(60))
    /// So large that its payload is stored compressed.
    private static let largeText = String(repeating: "large ", count: 1000)

    func storeJobs() async throws {
        try await enqueue("finished", "sample.echo", "hello", .meta("asked by", "alice"))
        try await enqueue("failed", "sample.refuse", "no account")
        try await enqueue("retried", "sample.fail", "", .retry(RetryPolicy(maximum: 3, intervals: [.seconds(3600)])))
        try await enqueue("repeated", "sample.echo", "again", .repeated(1, every: .seconds(3600)))
        try await enqueue("hooked", "sample.echo", "", .webhook(Webhook("https://hooks.example/jobs", on: .finished)))
        try await work(["reports"]) { $0.burst = true }

        let nightly = try GroupName("nightly")
        try await enqueue(
            "waiting", "sample.echo", "waited", .group(nightly), .unique("only one"), .retry(.exponential(3)),
            .queueTTL(.seconds(10_000_000)), .onSuccess("sample.tell"), .onFailure("sample.tell"),
            .onStopped("sample.tell"))
        try await enqueue("large", "sample.echo", Self.largeText)
        try await enqueue("dependent", "sample.echo", "followed", .after(try JobID("waiting")), .group(nightly))
        try await enqueue("blocked", "sample.echo", "followed late", .after(try JobID("failed")))
        try await enqueue("scheduled", "sample.echo", "later", .delay(.seconds(3600)))
        try await enqueue("canceled", "sample.echo", "never", .delay(.seconds(3600)))
        try await administration.cancel(JobID("canceled"))
        for id in ["first", "second"] {
            try await enqueue(id, "sample.echo", id, .limit("crm", concurrency: 1, rate: Self.rate))
        }
        try await enqueue("held-back", "sample.echo", "released", in: "paused")
        try await administration.pause(QueueName("paused"))
        try await queue("reports").retain(.init(finished: 1000))
        try await loseWorker()

        let table = CronTable(client: store)
        let report = try NewJob("sample.echo", "cron", options: [.resultTTL(.forever), .unique("cron")])
        try await table.define(
            CronEntry("often", .every(.seconds(900)), queue: QueueName("reports"), report))
        try await table.define(
            CronEntry(
                "nightly", CronSchedule("30 2 * * mon-fri", zone: "Europe/Vienna"), queue: QueueName("reports"), report)
        )
        try await administration.suspend()
    }

    /// Leaves a job that was stopped, and one whose worker died, under a lease of an hour.
    private func loseWorker() async throws {
        for id in ["stopped", "left"] { try await enqueue(id, "holdfast.sleep", 3600.0, in: "long", .timeout(nil)) }
        var command = Command(BuiltModules.holdfast)
        command.arguments = ["worker", "long", "--lease", "1h", "--json"] + storeOption
        command.output = .pipe
        let worker = try await ChildProcess.start(command)
        defer { worker.signal(.kill) }
        var taken = 0
        for try await line in try #require(worker.output).lines() where line.contains(#""taken""#) {
            taken += 1
            if taken == 2 { break }
        }
        try await administration.stop(JobID("stopped"))
        worker.signal(.kill)
        _ = await worker.wait()
    }

    /// Every job, limit and cron entry is known, and a job that a worker of the release runs is left to it.
    func checkJobs() async throws {
        #expect(try await administration.resume(), "the store was suspended")
        let reports = try queue("reports")
        let counts = try await reports.counts()
        #expect(
            counts.finished == 2 && counts.failed == 1 && counts.scheduled == 3 && counts.canceled == 1, "\(counts)")
        #expect(counts.deferred == 2 && counts.queued == 3, "\(counts)")
        #expect(try await reports.result(of: JobID("finished"))?.value(as: String.self) == "hello")
        let finished = try #require(try await reports.fetch(JobID("finished")))
        #expect(finished.progress == 1 && finished.executions == 1)
        #expect(try finished.meta("asked by", as: String.self) == "alice")
        let failed = try await administration.failed(reports.name)
        #expect(failed.map(\.id.text) == ["failed"] && failed.first?.reason.contains("no account") == true, "\(failed)")
        #expect(try await reports.retained() == .init(finished: 1000))
        let live = await #expect(throws: JobsError.self) {
            try await enqueue("another", "sample.echo", "", .unique("only one"))
        }
        #expect(live?.ids.map(\.text) == ["waiting"])
        let limits = try await administration.limits()
        #expect(limits.map(\.limit) == [JobLimit("crm", concurrency: 1, rate: Self.rate)])
        #expect(limits.first?.allowed == 1 && limits.first?.waiting == 1)
        #expect(try await JobGroup(GroupName("nightly"), client: store).status().live == 2)
        let delivery = try #require(try await Queue(WebhookDelivery.queue, client: store).waiting().first)
        #expect(try await reports.fetch(delivery)?.payload() != nil)
        let entries = try await CronTable(client: store).entries()
        #expect(entries.map(\.name) == ["nightly", "often"] && entries.allSatisfy { $0.due != nil })
        #expect(
            entries.first?.schedule.description == "30 2 * * mon-fri" && entries.first?.schedule.zone == "Europe/Vienna"
        )

        // Long enough for some rounds of maintenance.
        try await work(["long"]) { $0.maximumIdle = .milliseconds(300) }
        #expect(try await reports.fetch(JobID("left"))?.status == .started)
        #expect(try await reports.fetch(JobID("stopped"))?.status == .stopped)
    }

    /// Everything that was waiting runs when its time has come.
    func checkLateJobs() async throws {
        let reports = try queue("reports")
        try await administration.requeue(JobID("failed"))
        try await administration.resume(QueueName("paused"))
        // The jobs that are told to a callback, and the entries of which a job is enqueued.
        let (events, told) = AsyncStream.makeStream(of: String.self)
        let scheduler = CronScheduler(client: store) { event in
            if case .enqueued(let entry, _, _) = event { told.yield(entry) }
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await work(["reports", "paused", "long"], told: told) }
            group.addTask { try await scheduler.run() }
            let results = [
                "waiting": "waited", "dependent": "followed", "failed": "paid", "blocked": "followed late",
                "scheduled": "later", "repeated": "again", "first": "first", "second": "second",
                "held-back": "released", "large": Self.largeText,
            ]
            for (id, result) in results {
                let found = try await reports.wait(for: JobID(id), patience: .seconds(30))
                #expect(try found.value(as: String.self) == result, "\(id)")
            }
            // The key under which an effect happens once is the same as before the upgrade.
            let retried = try await reports.wait(for: JobID("retried"), patience: .seconds(30))
            let key = try await reports.fetch(JobID("retried"))?.meta("key", as: String.self)
            #expect(try retried.value(as: String.self) == key)
            let left = try await reports.wait(for: JobID("left"), patience: .seconds(30))
            #expect(try left.value(as: Double.self) == 3600)
            var missing: Set = ["waiting", "often"]
            for await event in events {
                missing.remove(event)
                if missing.isEmpty { break }
            }
            group.cancelAll()
        }
    }

    /// Runs a worker until it is done, or its task is cancelled.
    private func work(
        _ queues: [String], told: AsyncStream<String>.Continuation? = nil,
        _ configure: (inout WorkerConfiguration) -> Void = { _ in }
    ) async throws {
        var handlers = HandlerRegistry()
        handlers.register("sample.echo") { (text: String, context: JobContext) in
            context.report(progress: 1)
            return text
        }
        handlers.register("sample.refuse") { (reason: String, context: JobContext) in
            if context.attempt == 1 { throw PermanentFailure(reason) }
            return "paid"
        }
        handlers.register("sample.fail") { (_: String, context: JobContext) in
            let key = context.idempotencyKey(step: "pay")
            if context.attempt > 1 { return key }
            try context.setMeta("key", key)
            throw NotYet()
        }
        handlers.register("holdfast.sleep") { (seconds: Double, _: JobContext) in seconds }
        handlers.register("sample.tell") { (call: CallbackCall, _: JobContext) in _ = told?.yield(call.jobID) }
        var configuration = WorkerConfiguration()
        configuration.maintenanceInterval = .milliseconds(50)
        configure(&configuration)
        let worker = try Worker(
            queues: queues.map { try QueueName($0) }, client: store, handlers: handlers, configuration: configuration)
        try await worker.run()
    }
}

private struct NotYet: Error {}
