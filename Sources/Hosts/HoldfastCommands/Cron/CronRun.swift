import ArgumentParser
import HoldfastConnection
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime

struct CronRun: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Enqueue the jobs of the entries when they are due, until interrupted.",
        discussion: """
            You can run several of these processes: each due job is still enqueued only once. If an option or a \
            variable names lock nodes, the processes elect a leader, and the others stand by until the leader is gone.

            Examples:
              holdfast cron run --store redis://127.0.0.1:6379
              holdfast cron run --dir ./cluster --json
            """)

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Report: Encodable {
        var event: String
        var entry: String?
        var job: String?
        var due: String?
        var reason: String?
    }

    func run() async throws {
        try await connection.withJobsClient { client in
            guard connection.namesNodes, try connection.canLock() else { return try await obey(client, nil) }
            let configuration = try connection.lockConfiguration()
            // No tick needs a leader, so none should wait for a store's old leases.
            guard !configuration.isStore else { return try await obey(client, nil) }
            let locks = try await LockCluster.connect(
                configuration, transport: try connection.transport(to: configuration.nodes)
            ).registered(with: client)
            try await withCleanUp({ await locks.close() }) { try await obey(client, locks) }
        }
    }

    private func obey(_ client: RedisClient, _ locks: LockCluster?) async throws {
        let json = output.json
        let quiet = output.quiet
        let news = NewsFilter(client.runtime)
        var scheduler = try CronScheduler(client: client, keys: .configured(), locks: locks) { event in
            if case .troubled(let reason) = event, !news.isNews(reason) { return }
            Self.tell(event, json: json, quiet: quiet)
        }
        scheduler.logsEvents = output.logsEvents
        try await scheduler.run()
        try Task.checkCancellation()
    }

    /// Neither a full disk nor a slow reader may stop the scheduler.
    private static func tell(_ event: CronEvent, json: Bool, quiet: Bool) {
        let report: Report
        let line: String
        switch event {
        case .working: (report, line) = (Report(event: "working"), "working")
        case .enqueued(let entry, let job, let due):
            report = Report(event: "enqueued", entry: entry, job: job.text, due: due.text)
            line = "\(entry): enqueued \(job)"
        case .skipped(let entry, let due):
            report = Report(event: "skipped", entry: entry, due: due.text)
            line = "\(entry): skipped, because its previous job still waits or runs"
        case .unreadable(let error):
            (report, line) = (Report(event: "unreadable", reason: error.message), error.message)
        case .troubled(let reason):
            (report, line) = (Report(event: "waiting", reason: reason), "waiting: \(reason)")
        }
        if json { return OutputBacklog.standard.write(json: report) }
        if !quiet { OutputBacklog.error.write(line.visible + "\n") }
    }
}
