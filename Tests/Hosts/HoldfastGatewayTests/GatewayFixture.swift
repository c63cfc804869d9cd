import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime
import Logging
import HoldfastTesting
import Testing

typealias Answer = HoldfastHTTP.HTTPResponse

/// Servers of its own for a test, and a client of a gateway on them.
struct GatewayFixture: Sendable {
    let store: RedisClient
    let locks: LockCluster
    let http: HTTPClient

    static func with(_ body: @escaping @Sendable (GatewayFixture) async throws -> Void) async throws {
        try await TestCluster.with(configure: { $0.asks = .all }) { servers in
            let http = HTTPClient()
            let result: Result<Void, any Error>
            do {
                result = .success(
                    try await body(GatewayFixture(store: servers.store, locks: servers.locks, http: http)))
            } catch { result = .failure(error) }
            await http.close()
            try result.get()
        }
    }

    /// Runs a gateway as long as `body` runs.
    func serving(
        _ configuration: GatewayConfiguration = GatewayConfiguration(),
        agents: (@Sendable () -> AgentOffer)? = nil, logger: Logger? = nil,
        _ body: @escaping @Sendable (GatewayClient) async throws -> Void
    ) async throws {
        var configuration = configuration
        configuration.port = 0
        configuration.ownToken = GatewayClient.ownToken
        var silent = Logger(label: "test")
        silent.logLevel = .critical
        let gateway = try Gateway(
            configuration, store: store, locks: locks, agents: agents, logger: logger ?? silent)
        let (ports, started) = AsyncStream<Int>.makeStream()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                defer { started.finish() }
                try await gateway.run { started.yield($0) }
            }
            var port: Int?
            for await found in ports {
                port = found
                break
            }
            defer { group.cancelAll() }
            // Without a port the gateway has failed, and its error is thrown below.
            if let port {
                let client = GatewayClient(url: configuration.url(port: port), http: http)
                try await body(configuration.tokens == nil ? client.asOwner : client)
            }
            if port == nil { try await group.next() }
        }
    }

    /// Runs a worker of an agent as long as `body` runs.
    func working(
        _ agent: Agent, webhooks: WebhookDelivery? = nil, _ body: @escaping @Sendable () async throws -> Void
    ) async throws {
        var handlers = HandlerRegistry()
        if let webhooks { handlers.deliver(webhooks) }
        var runs = AgentRuns(store)
        runs.locks = locks
        runs.serve(in: &handlers) { $0.agent == "clerk" ? agent : nil }
        handlers.register("add") { (numbers: Numbers, _) in numbers.left + numbers.right }
        var configuration = WorkerConfiguration()
        configuration.maintenanceInterval = .milliseconds(100)
        let worker = try Worker(
            queues: [runs.queue, QueueName("default")], client: store, handlers: handlers, configuration: configuration)
        try await worker.run(while: body)
    }

    private struct Numbers: Decodable { var left: Int, right: Int }
}

/// Sends requests to a gateway.
struct GatewayClient: Sendable {
    let url: String
    let http: HTTPClient
    var headers: HTTPHeaders = [:]

    /// The token of the tests' gateways that have no token file.
    static let ownToken = "the-token-of-these-tests"

    var asOwner: GatewayClient { with("Authorization", "Bearer \(Self.ownToken)") }

    func with(_ name: String, _ value: String) -> GatewayClient {
        var client = self
        client.headers[name] = value
        return client
    }

    func send(_ method: HTTPMethod, _ path: String, _ body: JSONValue? = nil) async throws -> Answer {
        var headers = headers
        if body != nil, headers["Content-Type"] == nil { headers["Content-Type"] = "application/json" }
        return try await http.send(
            HTTPRequest(method, url + path, headers: headers, body: body?.bytes))
    }

    func get(_ path: String) async throws -> Answer { try await send(.get, path) }

    func post(_ path: String, _ body: JSONValue? = [:]) async throws -> Answer { try await send(.post, path, body) }

    /// Reads the events of a stream until `body` returns false, or until the end.
    func events(_ path: String, _ body: (ServerSentEvent) async throws -> Bool) async throws -> Int {
        let stream = try await http.stream(HTTPRequest(.get, url + path, headers: headers))
        var decoder = ServerSentEventDecoder()
        for try await bytes in stream.body {
            for event in try decoder.feed(bytes) where try await !body(event) { return stream.status }
        }
        return stream.status
    }
}

extension Answer {
    var json: JSONValue { (try? JSONValue(bytes: body)) ?? .null }
}

extension Agent {
    /// Pays after a person has allowed it, and says so.
    static func clerk() throws -> Agent {
        var pay = AnyTool(
            name: "pay", description: "Pays.", parameters: .object([.required("cents", .integer())]),
            effect: .idempotent
        ) { arguments, _ in arguments }
        pay.approval = .always
        let model = ScriptedModel(turns: [
            .init(calls: [.init("pay", ["cents": 5])]), .init(say: "<b>Paid</b>\n\nid: 99\ndata: x"),
        ])
        return Agent(model: model, tools: try ToolSet([pay]))
    }
}
