import CoreMetrics
import Foundation
import Holdfast
import HoldfastMetrics
import HoldfastServices
import Hummingbird
import Logging

/// A web service with a lock, a job and an agent. SIGTERM stops the server first, and then the worker.
@main
struct StockService {
    static func main() async throws {
        let metrics = PrometheusMetrics()
        MetricsSystem.bootstrap(metrics)
        let holdfast = try await HoldfastClient.connect()

        let clerk = Agent(
            model: try model(), tools: try ToolSet([Restock(holdfast: holdfast)]),
            instructions: "You enter delivery notes into the stock.")
        var handlers = HandlerRegistry()
        handlers.register(Reserve.self)
        let worker = try holdfast.worker(queues: ["stock"], handlers: handlers, agents: ["clerk": clerk])

        let port = ProcessInfo.processInfo.environment["PORT"].flatMap(Int.init) ?? 8080
        let application = Application(
            router: try routes(holdfast, metrics), configuration: .init(address: .hostname("127.0.0.1", port: port)),
            services: [worker], logger: Logger(label: "stock"))
        try await application.runService()
    }

    static func routes(_ holdfast: HoldfastClient, _ metrics: PrometheusMetrics) throws -> Router<BasicRequestContext> {
        let queue = try holdfast.queue("stock")
        let router = Router()
        router.add(middleware: LogRequestsMiddleware(.info))
        router.get("metrics") { _, _ in metrics.text() }
        router.get("stock/:item") { _, context in
            let item = try context.parameters.require("item")
            return "\(try await holdfast.value("stock/\(item)", initially: Stock()).read().left) left\n"
        }
        router.put("stock/:item/orders/:order") { _, context in
            let job = try await queue.enqueue(
                Reserve(item: try context.parameters.require("item"), order: try context.parameters.require("order")))
            do {
                return "\(try await queue.wait(for: job, patience: .seconds(30)).value(as: Int.self)) left\n"
            } catch let error as JobsError where error.code == .failed {
                throw HTTPError(.conflict, message: error.message)
            }
        }
        router.put("deliveries/:id") { request, context in
            let note = String(buffer: try await request.body.collect(upTo: 10_000))
            // The same id finds the same run, so a client can repeat its request.
            let run = "delivery-\(try context.parameters.require("id"))"
            _ = try await holdfast.runs.start("clerk", note, id: run)
            return "\(try await holdfast.runs.wait(for: run, patience: .seconds(60)).status)\n"
        }
        return router
    }

    /// Without an API key, a script answers in place of a model.
    static func model() throws -> any Model {
        if let key = ProcessInfo.processInfo.environment["OPENAI_API_KEY"], !key.isEmpty {
            return OpenAIModel(name: "gpt-4.1-mini", apiKey: APIKey(key))
        }
        return try ScriptedModel(
            json: """
                {"turns": [{"calls": [{"tool": "restock", "arguments": {"item": "chair", "count": 5}}]},
                           {"say": "I have entered five chairs."}]}
                """)
    }
}
