import ArgumentParser
import HoldfastAgents
import HoldfastDocuments
import HoldfastJobs
import HoldfastProcess
import HoldfastPrograms

/// The options that `holdfast worker` and `holdfast pool` share.
struct WorkerOptions: ParsableArguments {
    @Argument(help: "The names of the queues, most urgent first.", completion: .queues)
    var queues: [String]

    @Option(help: ArgumentHelp("How many jobs to run at the same time.", valueName: "count"))
    var concurrency = 4

    @Option(
        name: .customLong("handler"),
        help: ArgumentHelp(
            "Run a program for the jobs of this function. Repeatable. It reads {\"args\": […], \"kwargs\": {…}} from "
                + "standard input and writes its result as JSON.", valueName: "function=command"))
    var handlers: [HandlerArgument] = []

    @Flag(
        help: ArgumentHelp(
            "Also run the commands of 'holdfast enqueue QUEUE -- command'. Then anyone who can write to the queue can "
                + "run anything as this user."))
    var allowCommands = false

    @Option(help: ArgumentHelp("How long a program may continue after SIGTERM.", valueName: "time"))
    var killAfter = SpanArgument(.seconds(5))

    @Option(
        help: ArgumentHelp(
            "The lease of a running job. If it is not renewed for this long, another worker runs the job again.",
            valueName: "time"))
    var lease = SpanArgument(.seconds(15))

    @Option(help: ArgumentHelp("How long running jobs may continue after the first signal.", valueName: "time"))
    var grace = SpanArgument(WorkerConfiguration().grace)

    @Option(help: ArgumentHelp("Fail a job after its worker was lost this many times.", valueName: "count"))
    var crashLimit = 5

    @Option(
        help: ArgumentHelp(
            "Which queue comes first: strict (in the given order), round-robin, random, or weighted (see --weights).",
            valueName: "order"))
    var order = OrderArgument.strict

    @Option(
        help: ArgumentHelp(
            "With --order weighted: the weight of each queue, 1 to 1000.", valueName: "3,1,…"))
    var weights: WeightsArgument?

    @Option(help: ArgumentHelp("End after this many executions.", valueName: "count"))
    var maxJobs: Int?

    @Option(help: ArgumentHelp("End after this much time without a job.", valueName: "time"))
    var maxIdle: SpanArgument?

    @Flag(help: "End when the queues are empty, or with status 1 after ten failures in a row to take a job.")
    var burst = false

    @Flag(
        help: ArgumentHelp(
            "Also execute agent runs, which wait in the queue 'agents'; see 'holdfast agent run --detach'. This needs "
                + "lock nodes. A path after it, such as ./agents/, is the folder of the agent files."))
    var agents = false

    @Flag(
        help: ArgumentHelp(
            "Also index documents that 'holdfast documents add --detach' left to workers, in the queue 'documents'."))
    var documents = false

    @OptionGroup var python: PythonOptions
    @OptionGroup var library: LibraryOptions
    @OptionGroup var retention: RetentionOptions
    @OptionGroup var webhooks: WebhookOptions

    func validate() throws {
        if (order == .weighted) != (weights != nil) {
            throw ValidationError("Give --order weighted and --weights together.")
        }
        if !agents, !retention.arguments.isEmpty { throw ValidationError("--keep-for and --keep-runs need --agents.") }
        try validateAgentFiles()
    }

    /// - Throws: `JobsError` with `invalid` for a name that is none.
    func queueNames() throws -> [QueueName] {
        let names = queues.filter { !isAgentPath($0) }
        return names.isEmpty ? [.agents] : try names.map { try QueueName($0) }
    }

    func configuration(name: String?) -> WorkerConfiguration {
        var configuration = WorkerConfiguration()
        configuration.name = name
        configuration.concurrency = concurrency
        configuration.lease = lease.duration
        configuration.grace = grace.duration
        configuration.crashLimit = crashLimit
        configuration.burst = burst
        configuration.maximumJobs = maxJobs
        configuration.maximumIdle = maxIdle?.duration
        configuration.order =
            switch order {
            case .strict: .strict
            case .roundRobin: .roundRobin
            case .random: .random
            case .weighted: .weighted(weights?.values ?? [])
            }
        return configuration
    }

    /// What the worker can run: the built-in functions, and the programs.
    ///
    /// - Throws: `CommandFailure` for a function that has two handlers, a program that is not there or a webhook secret
    ///   that is none.
    func registry(_ programs: ProgramHandlers) throws -> HandlerRegistry {
        var registry = BuiltInFunctions.registry()
        try webhooks.register(in: &registry)
        if documents { library.open().serve(in: &registry) }
        if allowCommands {
            programs.registerCommands(in: &registry, killAfter: killAfter.duration)
        } else {
            CommandJob.registerRefusal(in: &registry)
        }
        for handler in handlers {
            guard !registry.functions.contains(handler.function) else {
                throw CommandFailure("the function \(handler.function) already has a handler", code: .usage)
            }
            var program: ProgramHandler
            do { program = try ProgramHandler(handler.commandLine) } catch {
                throw CommandFailure("--handler \(handler.function): \(error)", code: .usage)
            }
            if let problem = ScriptStart.problem(of: try Executable.find(program.words[0])) {
                throw CommandFailure("--handler \(handler.function): \(problem)", code: .usage)
            }
            program.killAfter = killAfter.duration
            programs.register(program, for: handler.function, in: &registry)
        }
        return registry
    }

    /// The same options again, for a worker process.
    var arguments: [String] {
        var arguments = queues
        for (option, value) in [
            ("--concurrency", "\(concurrency)"), ("--kill-after", killAfter.exact), ("--lease", lease.exact),
            ("--grace", grace.exact), ("--crash-limit", "\(crashLimit)"), ("--order", order.rawValue),
        ] { arguments += [option, value] }
        if let weights { arguments += ["--weights", weights.text] }
        if let maxJobs { arguments += ["--max-jobs", "\(maxJobs)"] }
        if let maxIdle { arguments += ["--max-idle", maxIdle.exact] }
        for handler in handlers { arguments += ["--handler", handler.text] }
        if allowCommands { arguments.append("--allow-commands") }
        if burst { arguments.append("--burst") }
        if agents { arguments.append("--agents") }
        if documents { arguments.append("--documents") }
        // The variable is inherited. Its URL may have a password, which must not stand in a command line.
        if let location = library.library { arguments += ["--library", location] }
        return arguments + retention.arguments + python.arguments + webhooks.arguments
    }
}
