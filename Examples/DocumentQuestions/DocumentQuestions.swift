import ArgumentParser
import Foundation
import Holdfast
import HoldfastCluster
import HoldfastDocuments
import HoldfastHTTP
import Hummingbird
import Logging

/// Starts a service for questions about documents on this machine, uploads documents, and asks.
@main
struct DocumentQuestions: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "DocumentQuestions", abstract: "Upload documents over HTTP, and ask a model about them.")

    @Option(help: "A model behind OpenAI's API, such as gpt-4.1-mini. Default: a scripted answer.")
    var model: String?

    @Option(help: "The URL of the model's API, without /chat/completions. Default: OpenAI's, with OPENAI_API_KEY.")
    var baseURL: String?

    @Option(help: "The port of the service. 0 takes a free one.")
    var port = 7710

    @Option(help: "The question.")
    var question = Samples.question

    @Flag(help: "Keep the service and its page running until control-C.")
    var serve = false

    @Option(help: "The URL of a store that is running. Default: a store of its own.")
    var store: String?

    @Option(help: "The library: a directory, or a postgresql:// URL. Default: a temporary directory.")
    var library: String?

    @Flag(help: "Leave the indexing to 'holdfast worker documents --documents' with the same store and library.")
    var noWorker: Bool = false

    @Argument(help: "Files to upload. Default: the papers of a coffee machine.")
    var files: [String] = []

    func validate() throws {
        guard (0...65535).contains(port) else { throw ValidationError("--port must be 0 to 65535.") }
        guard !noWorker || store != nil && library != nil else {
            throw ValidationError("--no-worker needs --store and --library.")
        }
        guard model != nil || question == Samples.question && files.isEmpty else {
            throw ValidationError("The script only knows the answer to its own question. Give --model.")
        }
    }

    func run() async throws {
        LoggingSystem.bootstrap { label in
            var handler = StreamLogHandler.standardError(label: label)
            handler.logLevel = .critical
            return handler
        }
        let directory = FileManager.default.temporaryDirectory.path + "/questions-\(LiveRuntime().randomHex(bytes: 8))"
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let library = DocumentLibrary(library ?? directory)
        if let store { return try await run(on: store, library) }
        try await withTemporaryCluster(nodes: 0, stores: 1) { try await run(on: $0.storeURLs[0], library) }
    }

    private func run(on url: String, _ library: DocumentLibrary) async throws {
        let http = HTTPClient()
        let store = RedisClient(try RedisConfiguration(url: url), scripts: JobScripts.all)
        let service = QuestionService(
            library: library, papers: try await library.collection("papers"),
            queue: try Queue("documents", client: store), model: answering(http))
        var handlers = HandlerRegistry()
        library.serve(in: &handlers)
        let worker = try Worker(queues: [service.queue.name], client: store, handlers: handlers)
        try await withThrowingTaskGroup(of: Void.self) { group in
            let (addresses, found) = AsyncStream.makeStream(of: String.self)
            if !noWorker { group.addTask { try await worker.run() } }
            group.addTask { [port] in try await service.run(port: port) { found.yield($0) } }
            group.addTask {
                for await address in addresses {
                    print("The service listens on \(address).")
                    try await Visitor(service: address, http: http).visit(documents(), question)
                    if !serve { break }
                    print("\nAsk more on \(address), until control-C.")
                    // Also for those who read it through a pipe.
                    fflush(nil)
                }
            }
            // The visit ends first, unless something fails.
            try await group.next()
            worker.shutdown()
            group.cancelAll()
        }
        await store.close()
        await http.close()
    }

    private func answering(_ http: HTTPClient) -> @Sendable (String) throws -> any Model {
        guard let model else {
            return { question in
                guard question == Samples.question else {
                    throw HTTPError(.badRequest, message: "The script only knows its own question. Start with --model.")
                }
                return try ScriptedModel(json: Samples.script)
            }
        }
        let key = baseURL == nil ? ProcessInfo.processInfo.environment["OPENAI_API_KEY"].map { APIKey($0) } : nil
        let answering = OpenAIModel(
            name: model, baseURL: baseURL ?? OpenAIModel.defaultBaseURL, apiKey: key, client: http)
        return { _ in answering }
    }

    private func documents() throws -> [(name: String, content: [UInt8])] {
        if files.isEmpty { return Samples.documents }
        return try files.map { path in
            (URL(filePath: path).lastPathComponent, Array(try Data(contentsOf: URL(filePath: path))))
        }
    }
}
