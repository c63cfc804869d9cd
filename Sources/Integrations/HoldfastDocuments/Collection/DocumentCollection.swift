import Foundation
import HoldfastRuntime

/// Documents that can be searched together. Open it with `DocumentLibrary.collection(_:)`.
///
/// Any number of tasks and processes can add, search and remove at the same time. If the library is a directory, they
/// must be on the machine that has it.
public final class DocumentCollection: Sendable {
    public let name: String
    let storage: any CollectionStorage
    let embeddings: (any EmbeddingModel)?
    let runtime: any Runtime
    /// Documents that are read at the same time: each may need a program and much memory.
    let reading = AsyncSemaphore(permits: max(2, ProcessInfo.processInfo.activeProcessorCount))
    /// Requests to the embedding model at the same time.
    let asking = AsyncSemaphore(permits: 8)

    init(_ name: String, storage: any CollectionStorage, embeddings: (any EmbeddingModel)?, runtime: any Runtime) {
        self.name = name
        self.storage = storage
        self.embeddings = embeddings
        self.runtime = runtime
    }

    /// All documents, sorted by name.
    public func documents() async throws(DocumentError) -> [DocumentInfo] { try await storage.documents() }

    /// - Returns: nil if there is none of this name.
    public func document(_ name: String) async throws(DocumentError) -> DocumentInfo? {
        try await storage.document(name)
    }

    /// Removes a document. A job that indexes it now ends without effect.
    /// - Returns: Whether it was there.
    public func remove(_ name: String) async throws(DocumentError) -> Bool { try await storage.remove(name) }

    /// Tells this collection from others of the same name.
    func id() async throws(DocumentError) -> String { try await storage.id() }
}
