import ArgumentParser
import Holdfast
import HoldfastHTTP
import HoldfastProcess

/// A worker process: it executes the graph and its jobs. Start as many as you like.
struct ClaimWorker: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "worker", abstract: "Execute claims.")

    @OptionGroup var servers: Servers
    @OptionGroup var choice: ModelOptions

    func run() async throws {
        let http = HTTPClient()
        let client = try servers.client()
        let locks = try await LockCluster.connect(try LockClusterConfiguration(urls: servers.node))
        let runs = AgentRuns(client)
        var handlers = HandlerRegistry(locks: locks)
        // The customers of this example are on the loopback address, which webhooks may not reach otherwise.
        let hooks = HTTPClient(WebhookDelivery.configuration(allowsInternalAddresses: true))
        let graph: Graph<Claim> = try servers.process(client, locks, hooks).graph
        runs.serve(in: &handlers, workflows: try Workflow(graph))
        try await runs.publish(graph)
        let read = ReadDocuments(model: choice.model(http))
        handlers.register(ReadDocuments.name) { (order: ReadDocuments.Order, context) in
            try await read(order, context)
        }
        let check = CheckForFraud(client: client)
        handlers.register(CheckForFraud.name) { (order: ReadDocuments.Order, context) in
            try await check(order, context)
        }
        var configuration = WorkerConfiguration()
        configuration.concurrency = 4
        // Another worker continues the work of a killed one after this time.
        configuration.lease = .seconds(1)
        configuration.maintenanceInterval = .milliseconds(250)
        try await Worker(
            queues: [runs.queue, Servers.jobs], client: client, handlers: handlers, configuration: configuration
        ).run()
        await hooks.close()
        await http.close()
        await locks.close()
        await client.close()
    }
}

/// The servers that the workers share.
struct Servers: ParsableArguments {
    @Option(help: "The URL of the store.")
    var store: String

    @Option(help: "The URL of a lock node. Repeat it for each.")
    var node: [String]

    @Option(help: "The secret that signs webhooks.")
    var webhookSecret: String

    // The name is a constant and valid.
    static let jobs = try! QueueName("claims")

    func client() throws -> RedisClient {
        RedisClient(try RedisConfiguration(url: store), scripts: JobScripts.all)
    }

    func process(_ client: RedisClient, _ locks: LockCluster, _ http: HTTPClient) throws -> ClaimProcess {
        let tools = LedgerTools(Ledger("claims", on: client), locks: locks, who: "claims", ttl: .seconds(2))
        guard let transfer = try ToolSet(tools.all)["transfer"] else {
            preconditionFailure("the tools of a ledger contain 'transfer'")
        }
        return ClaimProcess(
            jobs: Queue(Self.jobs, client: client), transfer: transfer,
            notifier: Notifier(http: http, secret: try WebhookSecret(webhookSecret)))
    }
}

/// The model that reads the documents.
struct ModelOptions: ParsableArguments {
    @Option(help: "The name of a model behind an OpenAI-compatible API. Default: a script that needs no model.")
    var model: String?

    @Option(help: "The address of that API. Its key is read from OPENAI_API_KEY.")
    var baseURL = OpenAIModel.defaultBaseURL

    func model(_ http: HTTPClient) -> any Model {
        guard let model else { return ScriptedReader() }
        let key = Environment.variable("OPENAI_API_KEY").map { APIKey($0) }
        return OpenAIModel(name: model, baseURL: baseURL, apiKey: key, client: http)
    }

    var arguments: [String] { model.map { ["--model", $0, "--base-url", baseURL] } ?? [] }
}
