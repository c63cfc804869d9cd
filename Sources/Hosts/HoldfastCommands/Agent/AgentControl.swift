import ArgumentParser
import HoldfastAgentFiles
import HoldfastAgents

/// `holdfast agent resume`
struct AgentResume: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "Resume a run in this terminal, also a failed or stopped one.",
        discussion: """
            Exit status: as for 'holdfast agent run'.

            Examples:
              holdfast agent resume pay-7
              holdfast agent resume pay-7 --turns 50
              holdfast agent resume claim-7 --detach
              holdfast agent resume pay-7 --secret token=SHOP_TOKEN
            """)

    @Argument(help: "The run's id.")
    var id: String

    @Option(help: ArgumentHelp("How many more turns a run gets that had ended, 1 to 1000.", valueName: "count"))
    var turns = AgentLimits().turns

    @Flag(help: "Leave the run to your workers. Needed for the workflows and agents of a Swift program.")
    var detach = false

    @Flag(help: "Take a parked workflow back to its failure, past the steps that its obstacle lists. Implies --detach.")
    var rewind = false

    @Option(help: .agentFilesOfRun, completion: .file())
    var agents: String?

    @OptionGroup var secrets: SecretOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard (1...1000).contains(turns) else { throw ValidationError("--turns must be 1 to 1000.") }
    }

    func run() async throws {
        let renewed: [String: String] = try secrets.values()
        if !renewed.isEmpty { try await connection.withAgentRuns { try await $0.renew(renewed, of: id) } }
        if rewind {
            try await connection.withAgentRuns { try await $0.rewind(id, by: ConnectionOptions.person) }
            return try output.done("a worker resumes \(id) at its failure", ["run": id])
        }
        if detach {
            try await connection.withAgentRuns { try await $0.reopen(id, turns: turns, by: ConnectionOptions.person) }
            return try output.done("a worker resumes \(id)", ["run": id])
        }
        let outcome = try await connection.withAgentHost { host in
            let runs = try host.witnessedRuns()
            guard let info = try await runs.info(id) else {
                throw CommandFailure("there is no run \(id); 'holdfast agent list' shows the runs")
            }
            let host = try await host.serving(filesOf: id, agents)
            if info.status.isOver { try await runs.reopen(id, turns: turns, by: ConnectionOptions.person) }
            var session = AgentSession(runs, run: id, output.runForm) { try Output.standard.line($0) }
            session.resumption = connection.resumption(of: id)
            return try await session.show { try await runs.resume(id, agent: host.agent) }
        }
        try outcome.check()
    }
}

/// `holdfast agent cancel`
struct AgentCancel: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cancel", abstract: "Cancel a run. Tool calls in progress finish first and are recorded.",
        discussion: """
            The run ends in the process that executes it: a worker with --agents, or another terminal.

            Examples:
              holdfast agent cancel pay-7
              holdfast agent cancel pay-7 --reason "wrong customer"
            """)

    @Argument(help: "The run's id.")
    var id: String

    @Option(help: ArgumentHelp("The reason, recorded with the run.", valueName: "text"))
    var reason = ""

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let refusal = try await connection.withAgentRuns { runs -> String? in
            if try await runs.cancel(id, reason: reason, by: ConnectionOptions.person) { return nil }
            return try await runs.store.holding(id).refusal(ofEnded: id, otherwise: "\(id) had already ended")
                .description
        }
        try output.done(refusal ?? "cancelling \(id)", ["cancelling": refusal == nil])
    }
}

/// `holdfast agent say`
struct AgentSay: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "say", abstract: "Send a message to a run. The model gets it with the next request.",
        discussion: """
            A workflow receives it as the event "message".

            Examples:
              holdfast agent say pay-7 "Only half of it, please."
            """)

    @Argument(help: "The run's id.")
    var id: String

    @Argument(help: "The message.")
    var text: String

    @Option(help: AgentSend.keyHelp)
    var key: String?

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let isNew: Bool = try await connection.withAgentRuns {
            try await $0.send(EventRules.message, .string(text), to: id, key: key, by: ConnectionOptions.person)
        }
        try output.done(
            isNew ? "message sent to \(id)" : "\(id) already has this message", AgentSend.Report(run: id, new: isNew))
    }
}

/// `holdfast agent fork`
struct AgentFork: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fork", abstract: "Start a new run with the first turns of an existing run.",
        discussion: """
            The tool calls of those turns are listed and not repeated; their effects stay. If the existing run has not \
            completed, it ends for good. The new run is executed in this terminal, or with --detach by workers. For \
            a workflow, --at names the position of a step, which is the number before the dot in 'holdfast agent show'.

            Examples:
              holdfast agent fork pay-7 --at 3
              holdfast agent fork pay-7 --at 3 --run-id pay-7b \\
                --say "Use carol's account."
            """)

    @Argument(help: "The run's id.")
    var id: String

    @Option(help: ArgumentHelp("Keep the turns up to this one, counted from 1; 0 keeps none.", valueName: "turn"))
    var at: Int

    @Option(help: ArgumentHelp("The new run's id. Default: a random id.", valueName: "id"))
    var runID: String?

    @Option(help: ArgumentHelp("A message for the model, added after those turns.", valueName: "text"))
    var say: String?

    @OptionGroup var secrets: SecretOptions

    @Flag(help: "Only start the run and print its id. A worker with --agents executes it.")
    var detach = false

    @Option(help: .agentFilesOfRun, completion: .file())
    var agents: String?

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let outcome: AgentOutcome? = try await connection.withAgentHost { host in
            let runs = try host.witnessedRuns()
            let host = detach ? host : try await host.serving(filesOf: id, agents, secrets: try secrets.values())
            let fork = try await runs.fork(id, at: at, saying: say)
            var request: RunRequest = fork.request
            request.context.secrets.merge(try secrets.values()) { $1 }
            for call in fork.calls { try output.remark("already done: \(call.tool) \(call.arguments)") }
            if detach {
                let started = try await runs.start(request, id: runID, by: ConnectionOptions.person)
                try Output.standard.line(output.json ? JSONValue.object(["run": .string(started.id)]).text : started.id)
                return nil
            }
            let begun = try await runs.begin(request, id: runID, policy: .reject, by: ConnectionOptions.person)
            var session = AgentSession(runs, run: begun.id, output.runForm) { try Output.standard.line($0) }
            session.resumption = connection.resumption(of: begun.id)
            return try await session.show { try await runs.perform(begun, agent: host.agent) }
        }
        if let outcome { try outcome.check() }
    }
}

extension ArgumentHelp {
    fileprivate static let agentFilesOfRun: ArgumentHelp = ArgumentHelp(
        "Where the agent file of the run is now, or its folder. Default: where the run began.", valueName: "path")
}
