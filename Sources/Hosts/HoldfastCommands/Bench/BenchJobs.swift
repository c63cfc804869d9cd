import ArgumentParser
import HoldfastChaos
import HoldfastCluster
import HoldfastConnection
import HoldfastJobs
import HoldfastMeasurement
import HoldfastProcess
import HoldfastRedis

struct BenchJobs: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "jobs", abstract: "Measure how fast jobs are enqueued and run.",
        discussion: """
            The jobs do nothing. Without --redis, the command starts a store on this machine, without fsync, and stops \
            it at the end. With --redis it uses that server: all keys of the benchmark begin with 'holdfast-bench:' \
            and are removed at the end. 'holdfast bench capacity jobs' also measures your own jobs.

            First, 16 callers enqueue a tenth of the jobs one by one, and 2 callers enqueue the rest, 1000 per call. \
            Then the workers in this process run all jobs. Finally an idle worker picks up single jobs that become due \
            every 10 ms.

            With --rate or --fault, jobs instead arrive at a fixed rate while the workers run them. With --html and \
            without those or --concurrency, it measures 1, 8 and 64 jobs at once.

            Fields of --json: enqueue_per_s, bulk_enqueue_per_s and drain_per_s count the jobs enqueued singly, \
            enqueued in batches, and run; pickup_us is the time from when a job is due to its handler; \
            round_trips_per_job, cpu_us_per_job and rss_mb are the workers' writes, CPU time and peak memory; \
            commands_per_job and server_cpu_us_per_job are the server's work. With a rate, jobs_per_s, repeated and \
            missed count the jobs run, run again and never accepted.

            Exit status: 0 measured, 1 missing jobs, a missed rate or threshold, or worse than the baseline, 2 the \
            comparison cannot tell, 69 the server does not answer, 130 interrupted.

            Examples:
              holdfast bench jobs --html jobs.html
              holdfast bench jobs --rate 2000 --fault failover --html failover.html
              holdfast bench jobs --jobs 100000 --concurrency 64 --payload 1000
              holdfast bench jobs --drop-results --concurrency 1
              holdfast bench jobs --redis redis://127.0.0.1:6379 --json
            """)

    @Option(help: ArgumentHelp("The server's URL. Default: the command starts a server.", valueName: "url"))
    var redis: String?

    @Option(help: ArgumentHelp("The number of jobs, 1 to 10000000.", valueName: "count"))
    var jobs = 20_000

    @Option(help: ArgumentHelp("The number of workers, 1 to 100.", valueName: "count"))
    var workers = 1

    @Option(
        help: ArgumentHelp(
            "How many jobs each worker runs at the same time, 1 to 10000, or several numbers to compare.",
            valueName: "count,…"))
    var concurrency: CountList = CountList(default: 32)

    @Option(
        help: ArgumentHelp(
            "Enqueue so many jobs a second, also while the store stalls. Default: none, or 1000 with --fault.",
            valueName: "count"))
    var rate: Int?

    @Option(help: ArgumentHelp("How long jobs arrive at --rate, 0.1 to 3600. Default: 10.", valueName: "seconds"))
    var seconds: Double?

    @Option(
        help: ArgumentHelp(
            "Kill or pause the store for the middle third of the time, or give it two replicas and kill its primary. "
                + "Your own store stays untouched: the fault happens in a proxy.",
            valueName: "kill|pause|failover"), completion: .list(["kill", "pause", "failover"]))
    var fault: BenchFaultArgument?

    @Option(help: ArgumentHelp("The bytes of text in each job, 0 to 1000000.", valueName: "bytes"))
    var payload = 64

    @Flag(help: "Store no results. By default results stay for 500 s, as in RQ.")
    var dropResults = false

    @OptionGroup var common: BenchOptions
    @OptionGroup var tls: TLSOptions
    @OptionGroup var passwords: PasswordOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard (1...10_000_000).contains(jobs) else { throw ValidationError("--jobs must be 1 to 10000000.") }
        guard (1...100).contains(workers) else { throw ValidationError("--workers must be 1 to 100.") }
        try concurrency.validate("--concurrency", 1...10_000)
        guard (0...1_000_000).contains(payload) else { throw ValidationError("--payload must be 0 to 1000000.") }
        guard (0.1...3600).contains(span) else { throw ValidationError("--seconds must be 0.1 to 3600.") }
        if let pace, pace < 1 || Double(pace) * span > 10_000_000 {
            throw ValidationError("--rate must be at least 1, and give at most 10000000 jobs in --seconds.")
        }
        if pace == nil, seconds != nil { throw ValidationError("--seconds needs --rate; without it, give --jobs.") }
        guard let fault else { return }
        if fault.count != nil { throw ValidationError("There is one store: give --fault without a count.") }
        if fault.kind == .failover, !strikesProcesses {
            throw ValidationError(
                "--fault failover is for one measurement on a store that the benchmark starts: leave out --redis, "
                    + "--rounds, --baseline and lists of counts.")
        }
    }

    private var strikesProcesses: Bool { redis == nil && common.strikesProcesses(loads: concurrency.counts.count) }

    /// The rate of jobs; nil if they are enqueued first and drained then.
    private var pace: Int? { rate ?? (fault == nil ? nil : 1000) }
    private var span: Double { seconds ?? 10 }
    private var faultWords: [String] { fault.map { ["through the fault \($0.kind.rawValue)"] } ?? [] }

    private var loads: [JobLoad] {
        let isSweep: Bool = common.results.html != nil && !concurrency.isGiven && pace == nil
        return (isSweep ? [1, 8, 64] : concurrency.counts).map { concurrency in
            var load: JobLoad = JobLoad(jobs: jobs)
            (load.workers, load.concurrency, load.payload) = (workers, concurrency, payload)
            (load.keepsResults, load.pickups) = (!dropResults, min(200, jobs))
            return load
        }
    }

    private func description(of load: JobLoad) -> String {
        let amount: String = pace.map { "\($0) jobs a second" } ?? "\(jobs) jobs"
        let parts: [String] = [
            "\(amount) of \(payload) bytes", workers.counted("worker"), "\(load.concurrency) at once",
        ]
        return (parts + (dropResults ? ["results dropped"] : []) + common.distance + faultWords).joined(separator: ", ")
    }

    func run() async throws {
        let subject: BenchPage.Subject = BenchPage.Subject(
            title: "Jobs", unit: "jobs",
            latency: "The time from when a job is due to be enqueued to the start of its handler"
                + (pace == nil ? ", on an idle worker." : "."))
        let session: BenchSession = try BenchSession(subject, loads: loads.map(description), common, output)
        if let redis { return try await measure(session, on: redis, fault: nil) }
        try BenchSession.reportUnusedStore("give its URL with --redis, or use 'holdfast bench capacity jobs'")
        try await withTemporaryCluster(nodes: 0, replicas: fault?.kind == .failover ? 2 : 0, storeFsync: .never) {
            cluster in
            try await cluster.waitForReplicas()
            let strike: BenchFault? = strikesProcesses ? fault.map { BenchFault($0.kind, of: cluster) } : nil
            try await measure(session, on: cluster.storeURLs[0], fault: strike)
        }
    }

    /// - Parameter strike: The fault, if it strikes the store's processes.
    private func measure(_ session: BenchSession, on url: String, fault strike: BenchFault?) async throws {
        let plain: RedisConfiguration = try RedisConfiguration(url: url)
        let provider: NIOTransport.TLSProvider? = try tls.provider(for: [plain])
        // The store that the benchmark starts has no password.
        let server = redis == nil ? plain : try passwords.store.applied(to: [plain], variable: GivenVariable.text)[0]
        let servers = try BenchServers(store: (url, server), tls: provider, areTemporary: redis == nil)
            .behind(delay: common.delay.duration)
        let inProxy: BenchFault.Kind? = strike == nil ? fault?.kind : nil
        try await servers.withLinks(forFaults: inProxy != nil) { links in
            let fault = strike ?? inProxy.map { BenchFault($0, count: nil, in: links.proxies) }
            try await measure(session, servers, links.store ?? server, links.transport, fault)
        }
    }

    private func measure(
        _ session: BenchSession, _ servers: BenchServers, _ server: RedisConfiguration, _ transport: NIOTransport,
        _ fault: BenchFault?
    ) async throws {
        let reference: BenchRounds.Reference = BenchRounds.Reference(server: server, transport: transport)
        let connect: @Sendable () -> RedisClient = {
            RedisClient(server, scripts: JobScripts.all, transport: transport)
        }
        guard let pace else {
            return try await session.run(on: servers, beside: reference) { index in
                BenchJobsReport(loads[index], try await loads[index].run(connect: connect))
            }
        }
        try await session.run(on: servers, beside: reference) { index in
            let (figures, record) = try await BenchStart.run(for: .seconds(span), with: fault) { ready in
                try await JobStream(loads[index], rate: pace, for: .seconds(span)).run(connect: connect, ready: ready)
            }
            return BenchJobStreamReport(loads[index], rate: pace, figures, fault: record)
        }
    }
}

extension JobLoadError: ExplainedFailure {
    var exitCode: ExitCode { .failed }
}
