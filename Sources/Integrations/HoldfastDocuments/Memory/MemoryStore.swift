import Foundation
public import HoldfastJobs
import HoldfastPostgres
import HoldfastProcess
public import HoldfastRedis
public import HoldfastRuntime

/// The facts that agents remember: in the store, where all workers share them, or in a file of this machine.
public final class MemoryStore: Sendable {
    let storage: any FactStorage
    let embeddings: (any EmbeddingModel)?
    let runtime: any Runtime

    init(_ storage: any FactStorage, _ embeddings: (any EmbeddingModel)?, _ runtime: any Runtime) {
        self.storage = storage
        self.embeddings = embeddings
        self.runtime = runtime
    }

    /// The facts in the store. Agent files and the gateway use the same ones.
    /// - Parameter embeddings: Lets searches find facts of a similar meaning too.
    public convenience init(_ client: RedisClient, keys: RQKeys = .standard, embeddings: (any EmbeddingModel)? = nil) {
        self.init(StoredFacts(client: client, keys: keys.on(client)), embeddings, client.runtime)
    }

    /// Opens the file `memory` in a directory, for a program without a store. If it is missing, it is made. Any number
    /// of processes on this machine can use it at the same time.
    /// - Parameter embeddings: Lets searches find facts of a similar meaning too.
    public static func open(
        in directory: String, embeddings: (any EmbeddingModel)? = nil, runtime: any Runtime = LiveRuntime()
    ) async throws(DocumentError) -> MemoryStore {
        guard PostgresURL(directory) == nil else {
            throw DocumentError(.invalid, "a shared library has no facts: keep them in the store")
        }
        do { try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true) } catch {
            throw DocumentError(.storage, "cannot make the directory \(directory): \(error.systemReason)")
        }
        return MemoryStore(try await FactFile(in: directory, runtime: runtime), embeddings, runtime)
    }

    /// The facts of one namespace, for example those about a customer.
    /// - Parameter name: 1 to 400 bytes.
    public func namespace(_ name: String) throws(DocumentError) -> Memory {
        try Memory.check(name, "a namespace", longest: 400)
        return Memory(namespace: name, store: self)
    }

    /// The names of the namespaces that have facts, sorted.
    public func namespaces() async throws(DocumentError) -> [String] {
        try await storage.namespaces(at: runtime.wallTime)
    }
}
