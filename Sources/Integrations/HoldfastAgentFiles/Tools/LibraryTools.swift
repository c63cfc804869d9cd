import Foundation
import HoldfastAgents
import HoldfastDocuments
import HoldfastHTTP
import HoldfastJobs
import HoldfastPostgres
import HoldfastRuntime

/// The tools of collections of documents, and of long-term memory.
struct LibraryTools: Sendable {
    let runs: AgentRuns
    let context: RunContext
    let http: HTTPClient
    let runtime: any Runtime
    let variable: @Sendable (String) -> String?
    let settings: AgentWorkshop.LibrarySettings

    /// - Returns: nil if the description is that of another tool.
    /// - Throws: `RetryLater` if this process cannot reach the library or the facts, so that others take the run.
    func tools(_ tool: ToolDescription, in directory: String) async throws -> [any Tool]? {
        if let namespace = tool.memory {
            let store: MemoryStore = try await leavingToOthers { try await memory(tool, in: directory) }
            return MemoryTools(try store.namespace(Template.fill(namespace, context))).all
        }
        guard let name = tool.documents else { return nil }
        let places = (tool.load ?? []).map { $0.contains("://") ? $0 : FileReview.resolve($0, in: directory) }
        let loader = places.isEmpty ? nil : try DocumentLoader(from: places, client: http)
        // A misspelt name would be an empty collection.
        let collection: DocumentCollection = try await leavingToOthers {
            try await library(tool, in: directory).collection(name, mustExist: loader == nil)
        }
        return DocumentTools(collection, loader: loader).all
    }

    /// Does for a tool what its first run would do, without making a collection.
    /// - Returns: what the person who starts a worker should know.
    func prepare(_ tool: ToolDescription, of agent: AgentDescription) async -> [String] {
        do {
            if let name = tool.documents {
                let library: DocumentLibrary = library(tool, in: agent.directory)
                let isThere: Bool = try await library.collectionNames().contains(name)
                if isThere || (tool.load ?? []).isEmpty { _ = try await library.collection(name, mustExist: true) }
            }
            guard tool.memory != nil else { return [] }
            var notes: [String] = []
            for directory in factDirectories(tool, in: agent.directory) {
                if !MemoryStore.hasFile(in: directory) { try await runs.unrecord(library: directory) }
                let count: Int = try await copyFacts(from: directory)
                if count > 0 { notes.append("facts copied from \(directory)/memory to the store: \(count)") }
            }
            return notes
        } catch {
            return ["this worker leaves the runs of \(agent.name) to others: \(error)"]
        }
    }

    private func leavingToOthers<Value>(_ body: () async throws -> Value) async throws -> Value {
        do { return try await body() } catch {
            try Task.checkCancellation()
            throw RetryLater(after: .seconds(2), maximum: .max, "\(error)")
        }
    }

    private func library(_ tool: ToolDescription, in directory: String) -> DocumentLibrary {
        let given: String? = tool.library.map { PostgresURL($0) == nil ? FileReview.resolve($0, in: directory) : $0 }
        return DocumentLibrary(
            DocumentLibrary.directory(given ?? settings.location, variable: variable), variable: variable,
            runtime: runtime)
    }

    private func memory(_ tool: ToolDescription, in directory: String) async throws -> MemoryStore {
        let embeddings = try tool.embeddings.map { model throws(DocumentError) in
            try library(tool, in: directory).model(
                EmbeddingSettings(
                    name: model.name ?? "", baseURL: model.baseURL ?? OpenAIEmbeddings.defaultBaseURL,
                    keyVariable: model.keyVariable))
        }
        for directory in factDirectories(tool, in: directory) { _ = try await copyFacts(from: directory) }
        return MemoryStore(runs.client, keys: runs.keys, embeddings: embeddings)
    }

    /// The directories that may have a file with the tool's facts. Earlier releases ignored a worker's `--library`.
    private func factDirectories(_ tool: ToolDescription, in directory: String) -> [String] {
        var libraries: [DocumentLibrary] = [library(tool, in: directory)]
        if tool.library == nil, settings.location != nil {
            libraries.append(DocumentLibrary(DocumentLibrary.directory(nil, variable: variable)))
        }
        return libraries.map(\.factDirectory)
    }

    private func copyFacts(from directory: String) async throws -> Int {
        guard MemoryStore.hasFile(in: directory) else { return 0 }
        // The file keeps its facts, so an erasure must know of it.
        try await runs.record(library: directory)
        return try await MemoryStore(runs.client, keys: runs.keys).copyFacts(from: directory)
    }
}

extension AgentWorkshop {
    /// Where a process has documents and facts.
    package struct LibrarySettings: Sendable {
        /// The library of the tools that name none. Nil leaves it to the variable.
        package var location: String?

        package init() {}
    }

    /// Opens the collections that these agents search, and copies the facts of their libraries to the store.
    /// - Returns: what the person who starts a worker should know.
    package func prepareLibraries(of files: AgentCatalogue) async -> [String] {
        var notes: [String] = []
        for agent in files.agents.sorted(by: { $0.name < $1.name }) {
            for tool in agent.tools ?? [] { notes += await libraryTools.prepare(tool, of: agent) }
        }
        return notes
    }
}
