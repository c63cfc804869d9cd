import HoldfastDocuments
import HoldfastJobs
import Testing

/// A library with documents and facts.
extension Sample {
    var libraryPath: String { "\(directory)/library" }

    /// Knows two topics, each by two words, so a search can find a text that has no word of the question.
    private struct Topics: EmbeddingModel {
        let name = "topics"

        func vectors(for texts: [String]) -> [[Float]] {
            texts.map { text in
                [["descale", "limestone"], ["warranty", "guarantee"]].map { words in
                    words.contains { text.lowercased().contains($0) } ? 1 : 0.01
                }
            }
        }
    }

    private var library: DocumentLibrary { DocumentLibrary(libraryPath, runtime: clock) { _ in Topics() } }

    private static let manual = Array("# Machine\n\n## Care\n\nDescale it every month.\n".utf8)

    /// Two documents that are indexed, and one whose job still waits.
    func storeDocuments() async throws {
        let settings = EmbeddingSettings(name: "topics", baseURL: "https://model.example/v1")
        let manuals = try await library.collection("manuals", embeddings: settings)
        try await manuals.add(Self.manual, as: "machine.md")
        try await manuals.add(Array("<title>Terms</title><p>The warranty lasts two years.".utf8), as: "terms.html")
        let upload = try await manuals.upload(Array("The kettle is recalled.\n".utf8), as: "recall.txt")
        try await library.enqueue(upload, of: manuals, on: Queue("documents", client: store))
    }

    /// Documents are found by their words and by their vectors, and the waiting one is indexed.
    func checkDocuments() async throws {
        let manuals = try await library.collection("manuals", mustExist: true)
        let documents = try await manuals.documents()
        #expect(documents.map(\.name) == ["machine.md", "recall.txt", "terms.html"])
        #expect(documents.map(\.state) == [.indexed, .waiting, .indexed] && documents.last?.title == "Terms")
        let passage = try #require(try await manuals.search("descaling", wordsOnly: true).first)
        #expect(passage.document == "machine.md" && passage.heading == "Machine > Care")
        #expect(passage.text.contains("Descale it every month."))
        #expect(try await manuals.search("guarantee").first?.document == "terms.html")
        #expect(try await manuals.search("limestone").first?.document == "machine.md")

        var handlers = HandlerRegistry()
        library.serve(in: &handlers)
        var configuration = WorkerConfiguration()
        configuration.burst = true
        let queue = try QueueName("documents")
        try await Worker(queues: [queue], client: store, handlers: handlers, configuration: configuration).run()
        #expect(try await manuals.search("kettle", wordsOnly: true).map(\.document) == ["recall.txt"])
        try await manuals.add(Array("Rinse it every week.\n".utf8), as: "machine.md")
        #expect(try await manuals.search("descale", wordsOnly: true).isEmpty)
    }

    private func memory() async throws -> Memory {
        try await MemoryStore.open(in: libraryPath, embeddings: Topics(), runtime: clock).namespace("customers")
    }

    func storeFacts() async throws {
        let memory = try await memory()
        try await memory.put("ann", "Ann has a warranty.", key: "run:1:0")
        try await memory.put("bob", "Bob must descale today.", ttl: .seconds(3600))
        // A search stores the vectors.
        _ = try await memory.search("guarantee")
    }

    /// Facts are found, a repeated write changes nothing, and revisions still protect updates.
    /// That holds for their copies in the store too.
    func checkFacts() async throws {
        let copies = MemoryStore(store, embeddings: Topics())
        #expect(try await copies.copyFacts(from: libraryPath) == 2)
        try await check(try copies.namespace("customers"))
        try await check(try await memory())
    }

    private func check(_ memory: Memory) async throws {
        #expect(try await memory.list().map(\.text) == ["Ann has a warranty.", "Bob must descale today."])
        #expect(try await memory.search("guarantee").first?.name == "ann")
        let revision = try #require(try await memory.get("ann")).revision
        #expect(try await memory.put("ann", "Ann has a warranty.", key: "run:1:0").revision == revision)
        #expect(try await memory.put("ann", "Ann has none.", replacing: revision).revision > revision)
        await #expect(throws: DocumentError.self) { try await memory.put("ann", "Too late.", replacing: revision) }
    }

    /// A fact expires at the time that it was given.
    func checkLateFacts() async throws {
        #expect(try await memory().list().map(\.name) == ["ann"])
        #expect(try await MemoryStore(store).namespace("customers").list().map(\.name) == ["ann"])
    }
}
