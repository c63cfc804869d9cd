import Foundation
import HoldfastAgents
import HoldfastDocuments
import HoldfastHTTP
import HoldfastJobs
import HoldfastRuntime

/// The tools of collections of documents, and of long-term memory.
struct LibraryTools: Sendable {
    let runs: AgentRuns
    let context: RunContext
    let http: HTTPClient
    let runtime: any Runtime
    let variable: @Sendable (String) -> String?

    /// - Returns: nil if the description is that of another tool.
    func tools(_ tool: ToolDescription, in directory: String) async throws -> [any Tool]? {
        let given = tool.library.map { FileReview.resolve($0, in: directory) }
        let library = DocumentLibrary(
            DocumentLibrary.directory(given, variable: variable), variable: variable, runtime: runtime)
        if let namespace = tool.memory {
            let embeddings = try tool.embeddings.map { model throws(DocumentError) in
                try library.model(
                    EmbeddingSettings(
                        name: model.name ?? "", baseURL: model.baseURL ?? OpenAIEmbeddings.defaultBaseURL,
                        keyVariable: model.keyVariable))
            }
            let store = try await MemoryStore.open(in: library.directory, embeddings: embeddings, runtime: runtime)
            do { try await runs.record(library: URL(filePath: library.directory).standardizedFileURL.path) } catch {
                // Any other error would fail the run.
                throw RetryLater(after: .seconds(1), maximum: .max, error.description)
            }
            return MemoryTools(try store.namespace(Template.fill(namespace, context))).all
        }
        guard let name = tool.documents else { return nil }
        let places = (tool.load ?? []).map { $0.contains("://") ? $0 : FileReview.resolve($0, in: directory) }
        let loader = places.isEmpty ? nil : try DocumentLoader(from: places, client: http)
        // A misspelt name would be an empty collection.
        return DocumentTools(try await library.collection(name, mustExist: loader == nil), loader: loader).all
    }
}
