public import ArgumentParser
import HoldfastAgentFiles
import HoldfastAgents
import HoldfastConnection

/// `holdfast agent run`
struct AgentRun: AsyncParsableCommand, ProgramRunner {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Run an agent: that of an agent file, or one that looks after a ledger of accounts.",
        usage: """
            holdfast agent run <file> <task> [<options>]
            holdfast agent run --model <kind:name> <task> [<options>]
            """,
        discussion: """
            An agent file describes a model, its instructions and its tools: see 'holdfast agent new' and \
            docs/agent-files/writing-a-file.md. --model then replaces the file's model. With --model and without a \
            file, the agent can read a ledger's accounts and move credits between them.

            The run is recorded in the store, step by step. The same request with the same --run-id continues the run \
            after an interruption, or shows its record if it has ended; nothing happens twice. If no servers are \
            given, the command uses the embedded cluster in the project's .holdfast, and starts it if necessary. It \
            keeps its data, and stops when nobody has used it for five minutes. HOLDFAST_EMBEDDED=off forbids it.

            Exit status: 0 the run completed, 77 the run waits for a person's decision.

            Examples:
              holdfast agent run clerk.yml "Refund order 7." --label order=7
              holdfast agent run clerk.yml "Refund this." --attach receipt.png \\
                --context customer=ann --secret token=ANN_TOKEN
              echo '{"turns": [{"calls": [{"tool": "transfer", "arguments":
                {"from": "alice", "to": "bob", "amount": 5}}]}, {"say": "Done."}]}' > pay
              holdfast agent run --model scripted:pay "Move 5 credits from alice to bob."
              holdfast agent run --model openai:gpt-4.1-mini --run-id pay-7 "Pay bob 5."
              holdfast agent run --model anthropic:claude-sonnet-4-5 "Who is the richest?"
              holdfast agent run --model openai:llama3 --thread t1 --on-conflict queue \\
                --base-url http://localhost:11434/v1 --detach "Share all credits evenly."
            """)

    @Option(help: ArgumentHelp("The maximum number of the model's answers, 1 to 1000.", valueName: "count"))
    var maxTurns = AgentLimits().turns

    @Option(help: ArgumentHelp("The ledger's name.", valueName: "name"))
    var ledger = "main"

    @Option(help: ArgumentHelp("The run's id, 1 to 200 bytes. Default: a random id.", valueName: "id"))
    var runID: String?

    @Option(help: ArgumentHelp("The system message.", valueName: "text"))
    var instructions = Self.firstInstructions

    @Option(
        help: ArgumentHelp(
            "Ask a person before each call of this tool: accounts, balance or transfer. Repeatable.",
            valueName: "tool"))
    var approval: [String] = []

    @Option(help: ArgumentHelp("The conversation (thread) that the run continues.", valueName: "name"))
    var thread: String?

    @Option(
        help: ArgumentHelp(
            "If the thread has an active run: reject the new run, queue it, interrupt the active run, or replace the "
                + "active run and remove it from the thread. Default: what the agent file says, or reject.",
            valueName: "policy"))
    var onConflict: AgentRuns.ThreadPolicy?

    @Option(help: ArgumentHelp("A label by which the run can be found. Repeatable.", valueName: "name=value"))
    var label: [String] = []

    @OptionGroup var context: ContextOptions
    @OptionGroup var secrets: SecretOptions

    @Option(help: ArgumentHelp("A picture or a PDF for the model. Repeatable.", valueName: "file"), completion: .file())
    var attach: [String] = []

    @Flag(help: "Only start the run and print its id. A worker with --agents executes it.")
    var detach = false

    @OptionGroup var retention: RetentionOptions
    @OptionGroup var model: ModelOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    @Argument(
        help: ArgumentHelp(
            "An agent file and the task, or with --model the task alone. The task - is read from standard input.",
            valueName: "task"),
        completion: .file())
    var words: [String]

    static let firstInstructions = "You look after a ledger of accounts. Amounts are whole credits."

    /// The agent file; nil for the agent that looks after a ledger.
    var file: String? { words.count == 2 ? words[0] : nil }
    var program: String? { file }
    var prompt: String { words.last ?? "" }

    func validate() throws {
        try validateWords()
        guard (1...1000).contains(maxTurns) else { throw ValidationError("--max-turns must be 1 to 1000.") }
        if let runID, !(1...200).contains(runID.utf8.count) {
            throw ValidationError("--run-id must have 1 to 200 bytes.")
        }
        if let stranger = approval.first(where: { !["accounts", "balance", "transfer"].contains($0) }) {
            throw ValidationError("There is no tool '\(stranger)': --approval takes accounts, balance or transfer.")
        }
    }

    func run() async throws {
        guard let outcome = try await execute(print: { try Output.standard.line($0) }) else { return }
        try outcome.check()
    }

    /// Executes the run and hands over every line as soon as it is known.
    /// - Returns: nil if the run was only started.
    func execute(print: @escaping @Sendable (String) throws -> Void) async throws -> AgentOutcome? {
        // Before anything is started: a wrong file or a missing key must not cost a cluster.
        var order = try order()
        order.request.labels = try RunLabels.parse(label)
        order.request.retention = retention.retention
        order.request.context = RunContext(try context.values(), secrets: try secrets.values())
        try order.request.context.check()
        try order.contextNames.check(order.request.context)
        order.request.attachments = try attach.map { path in
            let bytes: [UInt8] = try GivenFile.bytes(path)
            do { return try ModelAttachment(bytes) } catch {
                throw CommandFailure("\(GivenFile.name(path)): \(error)", code: .usage)
            }
        }
        try await connection.createDefaultCluster()
        let say: @Sendable (String) throws -> Void = { if !output.json && !output.quiet { try print($0) } }
        return try await connection.withAgentHost { [order] host in
            let host = host.serving(order.files)
            if order.files == nil { try await host.open(ledger: ledger, say: say) }
            let runs = try host.witnessedRuns()
            let by = ConnectionOptions.person
            let request = try await host.recorded(order.request, id: runID, say)
            if detach {
                let started = try await runs.start(request, id: runID, policy: order.policy, by: by)
                let id: String = Output.standard.shown(started.id)
                try print(output.json ? JSONValue.object(["run": .string(started.id)]).text : id)
                return nil
            }
            try await host.check(request)
            let started = try await runs.begin(request, id: runID, policy: order.policy, by: by)
            if try await runs.info(started.id)?.status == .pending {
                try say("Another run of the thread must end first, on a worker or with 'holdfast agent resume'.")
            }
            var session = AgentSession(runs, run: started.id, output.runForm, print: print)
            let isAlone: Bool = ConnectionOptions.usesEmbeddedCluster
            session.resumption = connection.resumption(of: started.id)
            if order.asksOthers, !isAlone {
                try say("The agent may ask others, whose runs need a worker: holdfast worker agents --agents PATH")
            }
            return try await host.servingOthers(order.asksOthers && isAlone) { [session] in
                try await session.show { try await runs.perform(started, agent: host.agent) }
            }
        }
    }
}

extension AgentRuns.ThreadPolicy: ExpressibleByArgument {}

extension OutputOptions {
    var runForm: AgentReport.Form { json ? .json : quiet ? .answer : .steps }
}

extension RunError: ExplainedFailure {
    var sentence: String { if case .store(let error) = self { description + error.advice } else { description } }

    var exitCode: ExitCode {
        switch self {
        case .invalid: .usage
        case .store(let error): error.exitCode
        case .threadBusy, .wrongState: .notAcquired
        default: .failed
        }
    }
}

extension ScriptError: ExplainedFailure {
    var exitCode: ExitCode { .usage }
}
