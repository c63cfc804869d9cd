import ArgumentParser
import HoldfastAgents
import HoldfastConnection
import HoldfastJobs
import HoldfastMeasurement

struct BenchCapacity: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "capacity", abstract: "Find the highest rate that holds a limit for the p99, and the bottleneck.",
        discussion: """
            The search raises an open-loop rate until the p99 breaks its limit or a backlog grows, and confirms the \
            last good rate. It saturates the servers that the options or variables name, and so asks first. \
            If none is named, it starts its own. docs/verify/capacity.md explains the results.

            A stage offers one rate. It breaks if more than 1% of its operations fail or exceed the limit, or if a \
            backlog grows. A confirmation needs at least 149 operations. If the command is killed, the records of its \
            jobs expire after a day, and its runs follow your retention; their ids begin with bench-. Built-in work \
            then leaves Redis keys that begin with holdfast-bench:.

            Fields of --json: capacity_per_s is the confirmed rate or null; samples counts its operations; lower_bound \
            tells whether the load generator or --max-rate has ended the search; p99_limit_us is the limit, and \
            outage_us the longest outage; bottleneck has a kind and its evidence; stages has the figures of each rate.

            Exit status: 0 a rate holds, 1 none holds, the work fails or a threshold is missed, 2 there is no verdict, \
            69 a server does not answer, 130 interrupted.

            Examples:
              holdfast bench capacity locks --p99 20ms --html locks.html
              holdfast bench capacity jobs --function tasks.resize --arguments a.jsonl
              holdfast bench capacity runs --threshold 'rate>=200' --junit bench.xml
            """, subcommands: [Locks.self, Jobs.self, Runs.self])

    struct Locks: AsyncParsableCommand, LockNodeStarter {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Find how many locks a second the lock nodes grant.",
            discussion: """
                It takes the locks bench/shared or bench/0, bench/1, …; a counter for each stays on the nodes.

                Examples:
                  holdfast bench capacity locks --down 2
                  holdfast bench capacity locks --names shared --hold 20ms
                  holdfast bench capacity locks --node-delay 0,1ms,1ms,30ms,30ms
                """)

        @Option(help: "Whether each client locks a name of its own, or all clients lock the same name.")
        var names: LockLoad.Names = .own

        @Option(help: ArgumentHelp("How long each client keeps its lock; at most 4s.", valueName: "time"))
        var hold: SpanArgument = SpanArgument(.zero)

        @Option(help: ArgumentHelp("The most clients at once. Default: 256, or 8 adapters.", valueName: "count"))
        var clients: Int?

        @Option(help: ArgumentHelp("Measure this lock library, as 'holdfast bench locks' does.", valueName: "command"))
        var adapter: String?

        @OptionGroup var nodes: NodeOptions
        @OptionGroup var common: CapacityOptions

        var canStartNodes: Bool { !common.namesStore && common.connection.namedNodes() == nil }

        func validate() throws {
            guard hold.duration <= .seconds(4) else { throw ValidationError("--hold must be at most 4s.") }
            try CountList(default: clients ?? 1).validate("--clients", 1...(adapter == nil ? 10_000 : 64))
        }

        func run() async throws {
            var load = LockLoad(
                clients: clients ?? (adapter == nil ? 256 : 8), names: names, for: .seconds(common.seconds))
            load.hold = hold.duration
            let command = try adapter.map { try InstalledAdapters.command($0) }
            try await common.search(isGiven: !canStartNodes, store: false, nodes: nodes) { benchmark, links in
                try await LockCycles.with(load, over: links, adapter: command) { try await benchmark.run($0) }
            }
        }
    }

    struct Jobs: AsyncParsableCommand, LockNodeStarter {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Find how many jobs a second the store and the workers run.",
            discussion: """
                Without --function, a worker in this process runs empty jobs under Redis keys of its own. With \
                --function, your running workers execute that function, with its real effects. A line of --arguments \
                is an array of arguments, or an object of keyword arguments. The command removes its jobs.

                Examples:
                  holdfast bench capacity jobs --concurrency 8 --sleep 100ms
                  holdfast bench capacity jobs --function tasks.resize --arguments a.jsonl
                """)

        @Option(help: ArgumentHelp("Your job function, such as package.module.function.", valueName: "name"))
        var function: String?

        @Option(
            help: ArgumentHelp("The queue for --function. Default: default.", valueName: "name"), completion: .queues)
        var queue: String?

        @Option(help: ArgumentHelp("The slots of the built-in worker, 1 to 10000. Default: 32.", valueName: "count"))
        var concurrency: Int?

        @Option(help: ArgumentHelp("Let each built-in job sleep so long; at most 60s.", valueName: "time"))
        var sleep: SpanArgument?

        @OptionGroup var work: OwnWorkOptions
        @OptionGroup var common: CapacityOptions

        var canStartNodes: Bool { function == nil && !common.namesStore }

        func validate() throws {
            try CountList(default: concurrency ?? 1).validate("--concurrency", 1...10_000)
            if sleep?.duration ?? .zero > .seconds(60) { throw ValidationError("--sleep must be at most 60s.") }
            if function == nil, queue != nil { throw ValidationError("--queue needs --function.") }
            try work.validate(
                isGiven: function != nil, by: "--function",
                hasBuiltInOptions: concurrency != nil || sleep != nil || common.delay.duration > .zero,
                "--concurrency, --sleep and --delay")
        }

        func run() async throws {
            if let function {
                return try await common.search(work, nodes: false) { client, calls in
                    try await JobCalls(
                        function, calls, in: Queue(queue ?? "default", client: client, keys: .configured()))
                }
            }
            try await common.search(isGiven: common.namesStore, store: true, nodes: nil) { benchmark, links in
                try await JobCalls.with(slots: concurrency ?? 32, sleep: sleep?.duration ?? .zero, over: links) {
                    try await benchmark.run($0)
                }
            }
        }
    }

    struct Runs: AsyncParsableCommand, LockNodeStarter {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Find how many durable runs a second the servers and the workers complete.",
            discussion: """
                Without --workflow, a worker in this process executes runs of three empty steps under Redis keys of \
                its own. With --workflow, your running workers execute that workflow, with its real effects. A line \
                of --arguments is its input; for several parameters, an object. The command removes its runs.

                Examples:
                  holdfast bench capacity runs --p99 200ms --down 1
                  holdfast bench capacity runs --workflow checkout --arguments orders.jsonl
                """)

        @Option(help: ArgumentHelp("The name of your workflow.", valueName: "name")) var workflow: String?

        @Option(help: ArgumentHelp("The slots of the built-in worker, 1 to 10000. Default: 64.", valueName: "count"))
        var concurrency: Int?

        @OptionGroup var work: OwnWorkOptions
        @OptionGroup var nodes: NodeOptions
        @OptionGroup var common: CapacityOptions

        var canStartNodes: Bool { workflow == nil && !common.namesStore }

        func validate() throws {
            try CountList(default: concurrency ?? 1).validate("--concurrency", 1...10_000)
            try work.validate(
                isGiven: workflow != nil, by: "--workflow",
                hasBuiltInOptions: concurrency != nil || nodes.down != 0 || nodes.nodeDelay != nil
                    || common.delay.duration > .zero, "--concurrency, --down, --delay and --node-delay")
        }

        func run() async throws {
            if let workflow {
                return try await common.search(work, nodes: true) { client, calls in
                    try RunCalls(workflow, calls, on: AgentRuns(client, keys: .configured()))
                }
            }
            try await common.search(isGiven: common.namesStore, store: true, nodes: nodes) { benchmark, links in
                try await RunCalls.with(slots: concurrency ?? 64, over: links) { try await benchmark.run($0) }
            }
        }
    }
}
