import ArgumentParser
import Foundation
import Holdfast
import HoldfastCluster
import HoldfastGateway
import HoldfastHTTP
import Logging
import Synchronization

/// Starts everything on this machine, sends claims, kills processes while they are handled, and checks the payments.
struct Demonstration: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "demonstration", abstract: "Handle claims while processes are killed. This is the default.")

    @Option(help: "The port of the gateway and its dashboard. 0 takes a free one.")
    var port = 7700

    @Option(help: "How many claims to send, 1 to 1000.")
    var claims = 12

    @Option(help: "How many workers and lock nodes to kill, 0 to 1000.")
    var kills = 9

    @Flag(help: "Answer the questions like a clerk, instead of waiting for you in the dashboard.")
    var approve = false

    @Option(help: "The URL of an empty store that is running, such as a Redis Cluster. Default: a store of its own.")
    var store: String?

    @OptionGroup var choice: ModelOptions

    func validate() throws {
        guard (1...1000).contains(claims) else { throw ValidationError("--claims must be 1 to 1000.") }
        guard (0...1000).contains(kills) else { throw ValidationError("--kills must be 0 to 1000.") }
        guard (0...65535).contains(port) else { throw ValidationError("--port must be 0 to 65535.") }
    }

    func run() async throws {
        try await withTemporaryCluster(nodes: 5) { cluster in
            let nodes = try LockClusterConfiguration(urls: cluster.nodeURLs)
            _ = try await LockCluster.initialize(nodes)
            let locks = try await LockCluster.connect(nodes)
            let key = Data(LiveRuntime().randomHex(bytes: 16).utf8).base64EncodedString()
            let servers = try Servers.parse(
                ["--store", store ?? cluster.storeURLs[0], "--webhook-secret", "whsec_\(key)"]
                    + cluster.nodeURLs.flatMap { ["--node", $0] })
            let client = try servers.client()
            let outcome: Result<Void, any Error>
            do {
                outcome = .success(try await show(cluster, servers, client, locks))
            } catch { outcome = .failure(error) }
            await client.close()
            await locks.close()
            try outcome.get()
        }
    }

    private func show(
        _ cluster: LocalCluster, _ servers: Servers, _ client: RedisClient, _ locks: LockCluster
    ) async throws {
        let ledger = Ledger("claims", on: client)
        let accounts = Dictionary(ClaimForm.samples(claims).map { ($0.customer, Int64(0)) }) { first, _ in first }
        _ = try await ledger.create(accounts.merging(["insurer": 1_000_000_000]) { own, _ in own })
        let told = Told()
        let crew = Crew(servers.arguments + choice.arguments)
        let http = HTTPClient()
        try await withThrowingTaskGroup(of: Void.self) { group in
            let secret = try WebhookSecret(servers.webhookSecret)
            let (webhooks, webhook) = AsyncStream.makeStream(of: String.self)
            group.addTask {
                try await WebhookReceiver(secret: secret, told: told.note).run { webhook.yield($0) }
            }
            let (ports, port) = AsyncStream.makeStream(of: Int.self)
            let configuration = gatewayConfiguration
            let gateway = try gateway(configuration, client, locks)
            group.addTask { try await gateway.run { port.yield($0) } }
            group.addTask {
                guard let port = await ports.first(where: { _ in true }),
                    let webhook = await webhooks.first(where: { _ in true })
                else { return }
                let caller = Caller(gateway: "http://127.0.0.1:\(port)", token: configuration.ownToken, http: http)
                print("Watch the claims, and decide about payments: \(configuration.link(port: port))")
                // Also for those who read it through a pipe.
                fflush(nil)
                try await crew.start(3)
                for form in ClaimForm.samples(claims, webhook: webhook) { try await caller.send(form) }
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask { try await crew.strike(kills, cluster.nodes, client.runtime) }
                    group.addTask {
                        while told.count < claims {
                            if approve { try await caller.decide() }
                            try await client.runtime.sleep(for: .milliseconds(200))
                        }
                    }
                    try await group.waitForAll()
                }
            }
            // The servers end only if they fail. The last task ends when every claim is settled.
            defer { group.cancelAll() }
            try await group.next()
        }
        await crew.stop()
        let workflow = try Workflow(try servers.process(client, locks, http).graph)
        let audit = try await Audit(ClaimForm.samples(claims), AgentRuns(client), ledger, workflow)
        await http.close()
        for line in audit.lines { print(line) }
        print("Killed \(await crew.killedWorkers) workers and \(await crew.killedNodes) lock nodes.")
        if !audit.mistakes.isEmpty { throw Mistake(audit.mistakes.joined(separator: "\n")) }
        print("Every approved claim was paid once, and no other.")
    }

    private var gatewayConfiguration: GatewayConfiguration {
        var configuration = GatewayConfiguration()
        configuration.port = port
        return configuration
    }

    private func gateway(
        _ configuration: GatewayConfiguration, _ client: RedisClient, _ locks: LockCluster
    ) throws -> Gateway {
        var logger = Logger(label: "gateway")
        logger.logLevel = .critical
        return try Gateway(configuration, store: client, locks: locks, logger: logger)
    }
}

/// The claims whose end the webhooks have told.
private final class Told: Sendable {
    private let claims = Mutex<Set<String>>([])

    func note(_ claim: String) { _ = claims.withLock { $0.insert(claim) } }

    var count: Int { claims.withLock { $0.count } }
}

extension Servers {
    /// The arguments of a worker.
    var arguments: [String] {
        ["--store", store, "--webhook-secret", webhookSecret] + node.flatMap { ["--node", $0] }
    }
}

extension ClaimForm {
    /// Claims of all sizes. Every sixth uses an invoice again.
    static func samples(_ count: Int, webhook: String = "") -> [ClaimForm] {
        let damages = ["Broken window", "Flooded cellar", "Stolen bicycle", "Burnt kitchen"]
        return (1...count).map { number in
            let invoice = number % 6 == 0 ? number - 1 : number
            let text = """
                \(damages[number % damages.count])
                Invoice \(1000 + invoice)
                Total: \(number * 70) credits
                """
            return ClaimForm(
                number: "claim-\(number)", customer: "customer-\(number % 5)", documents: [text], webhook: webhook)
        }
    }
}
