import HoldfastAgents
import HoldfastCelery
import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// The Celery installations that agents of this process use, each with one client.
final class CeleryClients: Sendable {
    private let clients = Mutex<[[String]: CeleryClient]>([:])

    /// - Throws: `CeleryError` if a URL cannot be used.
    func tool(
        _ tool: ToolDescription, _ effect: ToolEffect, store: RedisClient, _ runtime: any Runtime,
        _ variable: (String) -> String?
    ) throws -> AnyTool {
        let urls = try [tool.broker ?? "", tool.results ?? ""].map { text in
            try Template(text).filled { _ in
                ""
            } variable: {
                variable($0) ?? ""
            }
        }
        let client = try clients.withLock { clients in
            if let client = clients[urls] { return client }
            let client = try CeleryClient(broker: urls[0], results: urls[1], store: store, runtime: runtime)
            clients[urls] = client
            return client
        }
        var options: CeleryOptions = CeleryOptions(
            expires: tool.expires?.duration ?? .seconds(86_400), timeLimit: tool.timeLimit?.duration)
        options.brokerKeyPrefix = tool.brokerKeyPrefix ?? ""
        options.resultKeyPrefix = tool.resultKeyPrefix ?? options.brokerKeyPrefix
        options.linksResult = tool.linksResult ?? false
        return .celery(
            name: tool.name ?? "", description: tool.description ?? "", parameters: try tool.parameters(),
            task: tool.celery ?? "", queue: tool.queue ?? "celery", effect: effect, client: client,
            options: options)
    }
}
