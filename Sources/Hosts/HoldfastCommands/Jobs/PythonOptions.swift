import ArgumentParser
import HoldfastBridge
import HoldfastConnection
import HoldfastJobs
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime

/// The options of a worker for jobs that are Python functions.
struct PythonOptions: ParsableArguments {
    @Option(
        name: .customLong("python"),
        help: ArgumentHelp(
            "Run the jobs of this Python module or package, such as shop.tasks. Repeatable. The interpreter is "
                + "HOLDFAST_PYTHON, or python3, and needs the package holdfast-agents.", valueName: "module"))
    var modules: [String] = []

    @Flag(
        help: ArgumentHelp(
            "With --python: also run pickled jobs, RQ's default. Then anyone who can write to the queue can run "
                + "anything as this user."))
    var allowPickle: Bool = false

    @Option(
        name: .customLong("exception-handler"),
        help: ArgumentHelp(
            "With --python: call this function when a job raises an exception, as 'rq worker' does. Repeatable. "
                + "Default: Django's setting RQ_EXCEPTION_HANDLERS.", valueName: "function"))
    var exceptionHandlers: [String] = []

    @Option(help: ArgumentHelp("Replace a Python process after this many jobs, such as 1000.", valueName: "count"))
    var pythonMaxJobs: Int?

    @Option(
        help: ArgumentHelp(
            "Replace a Python process that has more resident memory than this after a job, such as 500MB. "
                + "No job is interrupted.", valueName: "size"), transform: SizeArgument.init(written:))
    var pythonMaxMemory: SizeArgument?

    func validate() throws {
        if modules.isEmpty, pythonMaxJobs != nil || pythonMaxMemory != nil {
            throw ValidationError("Give --python-max-jobs and --python-max-memory together with --python.")
        }
        if let pythonMaxJobs, pythonMaxJobs < 1 { throw ValidationError("--python-max-jobs must be at least 1.") }
        if allowPickle, modules.isEmpty { throw ValidationError("Give --allow-pickle together with --python.") }
        if modules.isEmpty, !exceptionHandlers.isEmpty {
            throw ValidationError("Give --exception-handler together with --python.")
        }
        if let wrong = exceptionHandlers.first(where: { !PythonCommand.isModule($0) }) {
            throw ValidationError(
                "--exception-handler takes the name of a function, such as shop.errors.report, and not '\(wrong)'.")
        }
        if let wrong = modules.first(where: { !PythonCommand.isModule($0) }) {
            throw ValidationError("--python takes the name of a module, such as shop.tasks, and not '\(wrong)'.")
        }
    }

    /// The same options again, for a worker process.
    var arguments: [String] {
        var arguments: [String] = modules.flatMap { ["--python", $0] } + (allowPickle ? ["--allow-pickle"] : [])
        arguments += exceptionHandlers.flatMap { ["--exception-handler", $0] }
        if let pythonMaxJobs { arguments += ["--python-max-jobs", "\(pythonMaxJobs)"] }
        if let pythonMaxMemory { arguments += ["--python-max-memory", pythonMaxMemory.written] }
        return arguments
    }

    /// Runs `body` with handlers that pass the jobs of the modules to Python, and ends its processes afterwards.
    func serving(
        _ handlers: HandlerRegistry, _ worker: WorkerOptions, _ connection: ConnectionOptions,
        _ body: (HandlerRegistry) async throws -> Void
    ) async throws {
        guard !modules.isEmpty else { return try await body(handlers) }
        var variables: [String: String] = connection.variables
        variables["HOLDFAST_JOB_STORE"] = try connection.requiredStoreURL()
        variables["HOLDFAST_JOB_EXCEPTION_HANDLERS"] = exceptionHandlers.joined(separator: " ")
        if try connection.storeConfiguration().passwordSource == nil {
            // Otherwise `job.connection` would send a password that is meant for another store.
            (variables["HOLDFAST_STORE_PASSWORD_FILE"], variables["HOLDFAST_STORE_PASSWORD_COMMAND"]) = ("", "")
        }
        let pool: WarmPool = WarmPool(
            PythonCommand.host(modules: modules, variables: variables), size: max(1, worker.concurrency),
            killAfter: worker.killAfter.duration,
            limits: WarmPool.Limits(calls: pythonMaxJobs, memory: pythonMaxMemory?.bytes), guardian: GroupGuard(),
            runtime: LiveRuntime())
        var handlers: HandlerRegistry = handlers
        try await withCleanUp({ await pool.close() }) {
            try await PythonJobs(pool, modules: modules, allowsPickle: allowPickle).register(in: &handlers)
            try await body(handlers)
        }
    }
}

extension WarmPool.NotStarted: ExplainedFailure {
    var exitCode: ExitCode { .unavailable }
}
