import ArgumentParser
import HoldfastConnection
import HoldfastJobs
import HoldfastPrograms

struct WorkerCommand: AsyncParsableCommand, ProgramRunner {
    static let configuration = CommandConfiguration(
        commandName: "worker",
        abstract: "Run jobs from queues.",
        discussion: """
            A worker takes jobs from the first queue as long as there are any, then from the next one; see --order. \
            The queues have RQ's format: Python's rq can enqueue jobs (serializer='json'), and 'rq info' shows this \
            worker.

            After the first SIGINT or SIGTERM the worker takes no new jobs and finishes the running ones. After the \
            second signal, or when --grace is over, it gives them back to their queues. After the third signal it ends \
            immediately. A closed terminal counts as a first signal.

            --python runs RQ's jobs as they are, in Python processes that import the application once.

            --handler runs a program, in any language, for the jobs of one function. The program's exit status \
            decides: 0 success; 65 failure, never retry; 75 run again in 30 s without using up a retry; anything else \
            failure. The last part of its standard error is recorded as the reason. Its environment has \
            HOLDFAST_JOB_ID, _FUNCTION, _QUEUE, _ATTEMPT, _TOKEN, _DEADLINE and _IDEMPOTENCY_KEY. If the worker dies, \
            the program is killed.

            Examples:
              holdfast worker high default low
              holdfast worker default --concurrency 16 --store redis://127.0.0.1:6379
              holdfast worker paid free --order weighted --weights 3,1 --max-idle 10m
              holdfast worker default --metrics-port 9464
              holdfast worker default --deliver-webhooks
              holdfast worker agents --agents ./agents/ --dir ./cluster
              holdfast worker default --python shop
              holdfast worker default --handler tasks.add='./add.py'
            """)

    @OptionGroup var options: WorkerOptions

    @Option(help: "The worker's name. Live workers must have different names. Default: a random name.")
    var name: String?

    @Flag(help: ArgumentHelp("Tell of the worker's start and end only.", visibility: .hidden))
    var summary = false

    @OptionGroup var metrics: MetricsOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var program: String? { options.queues.first(where: options.isAgentPath) }

    func run() async throws {
        try await connection.withWitness(try options.registry(ProgramHandlers())) { handlers in
            try await options.python.serving(handlers, options, connection, work)
        }
    }

    private func work(_ handlers: HandlerRegistry) async throws {
        var configuration = options.configuration(name: name)
        configuration.logsEvents = summary || output.logsEvents
        let names = try options.queueNames()
        let keys = try RQKeys.configured()
        let report = WorkerReport(output, summaryOnly: summary)
        let endpoint = metrics.endpoint()
        try await connection.withAgents(options, handlers) {
            [configuration] client, handlers in
            let worker = try Worker(
                queues: names, client: client, handlers: handlers, configuration: configuration,
                keys: keys, observe: report.observe)
            Interruption.current?.handle { signals in
                if signals == 1 { report.stopping(worker) }
                worker.shutdown()
            }
            if let endpoint {
                try await endpoint.serve(worker, client) {
                    try report.metrics(at: $0)
                } while: {
                    try await worker.run()
                }
            } else {
                try await worker.run()
            }
            try report.summary(worker.name, worker.counters)
            if let failure = worker.burstFailure {
                throw CommandFailure("the burst ended because no job could be taken: \(failure)")
            }
        }
    }
}
