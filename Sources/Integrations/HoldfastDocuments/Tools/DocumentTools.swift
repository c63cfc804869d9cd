public import HoldfastAgents

/// The tools with which an agent uses a collection: `search_NAME`, and `add_to_NAME` if it may load documents.
public struct DocumentTools: Sendable {
    let collection: DocumentCollection
    let loader: DocumentLoader?

    /// - Parameter loader: Loads what the agent names. Nil gives the agent no such tool.
    public init(_ collection: DocumentCollection, loader: DocumentLoader? = nil) {
        self.collection = collection
        self.loader = loader
    }

    public var all: [AnyTool] { [search] + (loader.map { [add($0)] } ?? []) }

    /// The names of the tools for a collection. Models accept fewer characters than collections.
    public static func names(for collection: String, loads: Bool) -> [String] {
        let name = String(collection.map { $0 == "." ? "_" : $0 }.prefix(50))
        return ["search_\(name)"] + (loads ? ["add_to_\(name)"] : [])
    }

    private static let question = JSONSchema.string(
        length: 1...2000, description: "A question or some words. Put words that belong together in double quotes")

    private var search: AnyTool {
        let properties: [JSONSchema.Property] = [
            .required("question", Self.question),
            .optional("count", .integer(1...20, description: "How many passages", default: 5)),
            .optional("document", .string(length: 1...4096, description: "Search only in this document")),
        ]
        return AnyTool(
            name: Self.names(for: collection.name, loads: false)[0],
            description: "Finds passages in the documents of '\(collection.name)'. Cite the source of what you use.",
            parameters: .object(properties), effect: .pure
        ) { arguments, _ in
            let count = arguments["count"]?.integer ?? 5
            return try await found(
                arguments["question"]?.string ?? "", Int(count), in: arguments["document"]?.string)
        }
    }

    private func add(_ loader: DocumentLoader) -> AnyTool {
        let properties: [JSONSchema.Property] = [
            .required("source", .string(length: 1...4096, description: "The URL or the path of a document")),
            .required("question", Self.question),
            .optional("again", .boolean(description: "Load it again, because it may have changed", default: false)),
        ]
        return AnyTool(
            name: Self.names(for: collection.name, loads: true)[1],
            description:
                "Reads a document from \(loader.places), keeps it in '\(collection.name)', and finds passages in "
                + "it.",
            parameters: .object(properties), effect: .idempotent, timeLimit: .seconds(600)
        ) { arguments, _ in
            let source = arguments["source"]?.string ?? ""
            let name = try await Self.refusing {
                try await loader.load(source, into: collection, again: arguments["again"]?.bool ?? false)
            }
            return try await found(arguments["question"]?.string ?? "", 5, in: name)
        }
    }

    private func found(_ question: String, _ count: Int, in document: String?) async throws -> JSONValue {
        let passages = try await Self.refusing {
            if let document, try await collection.document(document) == nil {
                throw DocumentError(.notFound, "there is no document '\(document)'")
            }
            return try await collection.search(question, limit: count, in: document)
        }
        return .array(
            passages.map { passage in
                [
                    "source": .string(passage.place), "document": .string(passage.document),
                    "text": .string(passage.text),
                ]
            })
    }

    /// Tells the model of what it can correct.
    static func refusing<Value>(_ body: () async throws -> Value) async throws -> Value {
        do { return try await body() } catch let error as DocumentError where error.isFinal {
            throw ToolError.refused(error.message)
        }
    }
}
