import ArgumentParser
import Glibc
import HoldfastAgentFiles
import HoldfastConnection
import HoldfastDocuments
import HoldfastGateway
import HoldfastHTTP
import HoldfastJobs
import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime

/// `holdfast serve start`, which is also `holdfast serve`.
struct ServeStart: AsyncParsableCommand, ProgramRunner {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Start the server. This is the default.",
        discussion: """
            Open the link that it prints in a browser to start runs, answer agents and repair jobs. /openapi.json \
            describes the routes for programs.

            With --agents, clients can start the agents of these files by name, and the server executes their runs \
            itself. If no servers are named either, it uses the embedded cluster in the project's .holdfast.

            After the first SIGINT or SIGTERM it starts nothing new, lets the calls under way finish within --grace, \
            and hands its runs on.

            Without --tokens the server makes one token that allows everything, and prints it in the link. Set \
            HOLDFAST_GATEWAY_TOKEN to choose that token yourself. On any other address than 127.0.0.1 the server needs \
            --tokens; create the file with 'holdfast serve token'. Put a proxy with TLS before a server that others \
            reach.

            Examples:
              holdfast serve --agents ./agents
              holdfast serve --agents ./agents --no-worker --dir ./cluster
              holdfast serve --host 0.0.0.0 --tokens tokens --name gateway.example.com
            """)

    @OptionGroup var options: ServeOptions

    var program: String? { options.agents }

    func run() async throws { try await options.run() }
}

/// The options and the work of that command, which `holdfast dashboard` shares.
struct ServeOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The address to listen on.", valueName: "address"))
    var host = "127.0.0.1"

    @Option(help: "The port to listen on. 0 takes a free one.")
    var port: UInt16 = 7700

    @Option(help: ArgumentHelp("The file with the clients' tokens.", valueName: "file"), completion: .file())
    var tokens: String?

    @Option(
        help: ArgumentHelp(
            "A name by which clients call the server, beside localhost and addresses. May be repeated.",
            valueName: "name"))
    var name: [String] = []

    @Option(
        help: ArgumentHelp(
            "An agent file, or a folder of them. Clients can start these agents, and no others.", valueName: "path"),
        completion: .file())
    var agents: String?

    @Option(
        help: ArgumentHelp(
            "With --agents: an agent without a file here, which other workers know. May be repeated.",
            valueName: "name"))
    var otherAgent: [String] = []

    @Flag(
        help: "With --agents: do not execute runs. Start workers for them with 'holdfast worker agents --agents PATH'.")
    var noWorker = false

    @Option(help: ArgumentHelp("With --agents: how many runs to execute at the same time.", valueName: "count"))
    var concurrency: Int = 16

    @Option(help: ArgumentHelp("How long calls under way may continue after the first signal.", valueName: "time"))
    var grace = SpanArgument(WorkerConfiguration().grace)

    @Option(
        help: ArgumentHelp("Serve the documents in this directory, or at this postgresql:// URL.", valueName: "dir"),
        completion: .directory)
    var library: String?

    @OptionGroup var retention: RetentionOptions
    @OptionGroup var jobs: JobGuardOptions
    @OptionGroup var proxy: ProxyOptions
    @OptionGroup var webhooks: WebhookOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Started: Encodable {
        var url: String
        /// Nil unless the server has made it.
        var token: String?
    }

    private var isExecuting: Bool { agents != nil && !noWorker }

    private var givenToken: String? { GivenVariable.text(WorkerSecrets.gatewayToken).flatMap { $0.isEmpty ? nil : $0 } }

    func validate() throws {
        // An IPv6 address has more colons.
        if host.contains("/") || host.count(where: { $0 == ":" }) == 1 {
            throw ValidationError("--host takes an address alone, such as 127.0.0.1; give the port with --port.")
        }
        guard (1...10_000).contains(concurrency) else { throw ValidationError("--concurrency must be 1 to 10000.") }
        if agents == nil, noWorker || !otherAgent.isEmpty {
            throw ValidationError("--no-worker and --other-agent need --agents.")
        }
        if !isExecuting, !retention.arguments.isEmpty {
            throw ValidationError("--keep-for and --keep-runs need --agents; otherwise give them to the workers.")
        }
        if !isExecuting, webhooks.deliverWebhooks {
            throw ValidationError("--deliver-webhooks needs --agents; otherwise give it to a worker.")
        }
    }

    func run() async throws {
        var configuration = GatewayConfiguration()
        configuration.host = host
        configuration.port = Int(port)
        configuration.names = name
        configuration.jobs = jobs.jobGuard
        configuration.library = library.map { DocumentLibrary($0, variable: { GivenVariable.text($0) }) }
        proxy.apply(to: &configuration)
        configuration.tokens = try tokens.map { try AccessTokens(file: $0) }
        if let givenToken, tokens == nil { configuration.ownToken = givenToken }
        // Before anything else: an open server must not even connect.
        try configuration.validate()
        let served = try agents.map { try ServedAgents(path: $0, others: otherAgent, isExecuting: isExecuting) }
        let stop = WakeUp()
        // A worker takes the signals over as soon as it runs. The server then ends after it.
        Interruption.current?.handle { _ in stop.signal() }
        if agents != nil, tokens == nil { try await connection.createDefaultCluster() }
        try await ServeServers(connection: connection).with(needsLocks: isExecuting) {
            [configuration] store, locks, transport in
            let gateway = try Gateway(
                configuration, store: store, keys: .configured(), locks: locks, transport: transport,
                metrics: ServeServers.metrics(), agents: served.map { $0.offer })
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await serve(gateway, configuration) }
                if isExecuting, let locks { group.addTask { try await execute(store, locks) } }
                group.addTask { await stop.wait() }
                defer { group.cancelAll() }
                try await group.next()
            }
        }
    }

    private func serve(_ gateway: Gateway, _ configuration: GatewayConfiguration) async throws {
        // A token that the user has chosen stays out of logs.
        let token = tokens == nil && givenToken == nil ? configuration.ownToken : nil
        do {
            try await gateway.run { [output] port in
                let url = configuration.url(port: port)
                let link = token == nil ? url : configuration.link(port: port)
                // A closed output must not end the server.
                if output.json {
                    try? Output.standard.jsonLine(Started(url: url, token: token))
                } else {
                    try? Output.standard.line(output.quiet ? link : "Serving at \(link)")
                }
            }
        } catch {
            let address = host.contains(":") ? "[\(host)]" : host
            throw CommandFailure("cannot serve on \(address):\(port): \(error)", code: .unavailable)
        }
    }

    /// Executes the runs of the agent files.
    private func execute(_ store: RedisClient, _ locks: LockCluster) async throws {
        let files = try agents.map { try AgentCatalogue(path: $0) }
        let http = HTTPClient(AgentHost.httpConfiguration)
        var host = AgentHost(
            store: store, keys: try .configured(), locks: locks, http: http, who: "serve-\(getpid())",
            apiKey: ModelChoice.key)
        host.library.location = library
        host.retention = retention.retention
        host = host.serving(files)
        var configuration: WorkerConfiguration = WorkerConfiguration()
        configuration.concurrency = concurrency
        configuration.grace = grace.duration
        try await withCleanUp(http.close) {
            try await host.executeRuns(configuration, webhooks, WorkerReport(output, summaryOnly: true))
        }
    }
}
