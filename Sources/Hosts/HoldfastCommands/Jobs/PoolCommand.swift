import ArgumentParser
import HoldfastJobs
import HoldfastPrograms
import HoldfastProcess
import HoldfastRuntime

struct PoolCommand: AsyncParsableCommand, ProgramRunner {
    static let configuration = CommandConfiguration(
        commandName: "pool", abstract: "Run several worker processes, and restart those that die.",
        discussion: """
            One worker process already uses all processors. A pool is for handlers that can crash their process. The \
            workers are named NAME.1, NAME.2, …. A worker that dies is restarted after 0.5 s; the pause doubles each \
            time, up to 30 s. A worker that was shut down is replaced immediately.

            SIGINT and SIGTERM are passed on to the workers: the first signal lets running jobs finish, the second \
            gives them back to their queues, the third ends everything immediately.

            Exit status: 0 after a signal or, with --burst, when the queues are empty; 1 if a burst could not \
            take its jobs.

            Examples:
              holdfast pool default --workers 4
              holdfast pool high low --concurrency 8 --handler tasks.add=./add.py
            """)

    @OptionGroup var options: WorkerOptions

    @Option(name: .shortAndLong, help: ArgumentHelp("The number of worker processes, 1 to 256.", valueName: "count"))
    var workers = 2

    @Option(help: "The pool's name, with which its workers' names begin. Default: a random name.")
    var name: String?

    @Option(
        help: ArgumentHelp(
            "Serve the first worker's Prometheus metrics on this port, the second's on the next port, and so on.",
            valueName: "port"))
    var metricsPort: UInt16?

    @Option(help: ArgumentHelp("The address for --metrics-port.", valueName: "address"))
    var metricsHost = "127.0.0.1"

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard (1...256).contains(workers) else { throw ValidationError("--workers must be 1 to 256.") }
        if let metricsPort, metricsPort == 0 || Int(metricsPort) + workers > 65_536 {
            throw ValidationError("--metrics-port must not be 0, and must leave a port for each worker.")
        }
    }

    var program: String? { options.queues.first(where: options.isAgentPath) }

    func run() async throws {
        let runtime = LiveRuntime()
        let name = name ?? "pool-\(runtime.randomHex(bytes: 4))"
        try await check(name)
        let program = try OwnProgram.path()
        let arguments = ["worker"] + options.arguments + connection.tls.arguments
        let variables = connection.variables
        let isQuiet = output.quiet
        let (metricsPort, metricsHost) = (metricsPort, metricsHost)
        let report = PoolReport(output)
        let pool = Pool(name: name, size: workers, burst: options.burst) { worker, place in
            var arguments = arguments + ["--name", worker, "--json"] + (isQuiet ? ["--summary"] : [])
            if let metricsPort {
                arguments += ["--metrics-port", "\(Int(metricsPort) + place - 1)", "--metrics-host", metricsHost]
            }
            var command = Command(program, arguments)
            command.environment = .inheritAnd(variables)
            return command
        } tell: { _, worker, line in
            report.tell(worker, line)
        }
        Interruption.current?.handle { _ in pool.end() }
        let summary = try await pool.run()
        try report.summary(name, workers: workers, summary)
        if summary.gaveUp {
            throw CommandFailure("a worker rejected its options; its own message says why", code: .usage)
        }
        if summary.hasFailed { throw CommandFailure("a worker's burst has failed; its own message says why") }
    }

    /// Says here and once what would fail in every worker.
    private func check(_ name: String) async throws {
        try options.webhooks.checkSharing()
        let names = try options.queueNames()
        let handlers = try options.registry(ProgramHandlers())
        let configuration = options.configuration(name: "\(name).\(workers)")
        try await connection.withJobsClient { client in
            _ = try Worker(queues: names, client: client, handlers: handlers, configuration: configuration)
        }
    }
}

/// What a pool prints.
struct PoolReport: Sendable {
    let output: OutputOptions

    init(_ output: OutputOptions) { self.output = output }

    private struct Line: Encodable {
        var event = "pool-stopped"
        var pool: String
        var workers: Int
        var respawned: Int
        var lost: Int
        var counters: WorkerCounters
    }

    /// Neither a full disk nor a slow reader may stop the workers.
    func tell(_ worker: String, _ line: WorkerReport.Line) {
        if output.quiet { return }
        var line = line
        line.worker = worker
        if output.json {
            OutputBacklog.standard.write(json: line)
        } else if line.counters == nil {
            // The worker's name stands in front of each line, not in it.
            line.worker = nil
            OutputBacklog.standard.write("\(worker): \(WorkerReport.text(line))\n")
        }
    }

    func summary(_ name: String, workers: Int, _ summary: Pool.Summary) throws {
        OutputBacklog.standard.drain()
        if output.json {
            return try Output.standard.jsonLine(
                Line(
                    pool: name, workers: workers, respawned: summary.respawned, lost: summary.lost,
                    counters: summary.counters))
        }
        let lost = summary.lost > 0 ? "; the work of \(summary.lost) that died is not included" : ""
        let done = WorkerReport.text(summary.counters)
        try output.remark("\(workers.counted("worker")), \(summary.respawned) restarted: \(done)\(lost)")
    }
}
