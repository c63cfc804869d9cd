import Foundation
import HoldfastPostgres
import HoldfastProcess
public import HoldfastRuntime

/// Collections of documents: in a directory of this machine, or in a PostgreSQL database that machines share.
public struct DocumentLibrary: Sendable {
    /// An absolute path, or the URL of a shared library without its password and its parameters.
    public let directory: String
    /// Nil for a directory.
    private let shared: SharedLibrary?
    private let runtime: any Runtime
    private let models: @Sendable (EmbeddingSettings) throws(DocumentError) -> any EmbeddingModel

    /// - Parameters:
    ///   - directory: On a disk of this machine. It is made when the first document is added. A URL that begins with
    ///     `postgresql://` or `postgres://` names a shared library instead.
    ///   - models: Makes the embedding model that a collection was made with. Only needed for collections that have
    ///     one.
    public init(
        _ directory: String, runtime: any Runtime = LiveRuntime(),
        models: @escaping @Sendable (EmbeddingSettings) throws(DocumentError) -> any EmbeddingModel = {
            settings throws(DocumentError) in
            throw DocumentError(
                .invalid, "the collection needs the embedding model \(settings.name), and none was given")
        }
    ) {
        shared = PostgresURL(directory).map { SharedLibrary(database: LibraryDatabase($0), runtime: runtime) }
        self.directory = shared?.database.url.description ?? URL(filePath: directory).standardizedFileURL.path
        self.runtime = runtime
        self.models = models
    }

    /// Whether the library is in PostgreSQL.
    public var isShared: Bool { shared != nil }

    /// The names of the collections, sorted.
    /// - Throws: ``DocumentError`` with `storage` if the server of a shared library does not answer.
    public func collectionNames() async throws(DocumentError) -> [String] {
        guard let shared else { return collections }
        return try await shared.database.use(SharedLibrary.names)
    }

    /// Like ``collectionNames()``, but it blocks while a server is asked, and is empty after a failure.
    public var collections: [String] {
        if let shared { return (try? shared.database.useBlocking(SharedLibrary.names)) ?? [] }
        let files = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
        return files.filter { $0.hasSuffix(Self.suffix) }.map { String($0.dropLast(Self.suffix.count)) }.sorted()
    }

    private static let suffix = ".documents"

    /// The embedding model with these settings.
    public func model(_ settings: EmbeddingSettings) throws(DocumentError) -> any EmbeddingModel {
        try models(settings)
    }

    /// Opens a collection. If it is missing, it is made, unless `mustExist`.
    /// - Parameters:
    ///   - name: 1 to 100 letters, digits, `-`, `_` and `.`, not beginning with a dot.
    ///   - embeddings: Makes this the collection's embedding model from now on. Nil leaves it as it is.
    ///   - vectors: Only for a directory. A shared library has its own index of vectors.
    public func collection(
        _ name: String, mustExist: Bool = false, embeddings: EmbeddingSettings? = nil,
        vectors: (any VectorIndex)? = nil
    ) async throws(DocumentError) -> DocumentCollection {
        try Self.check(name)
        if shared != nil, vectors != nil {
            throw DocumentError(.invalid, "a shared library has its own index of vectors: give it none")
        }
        let wanted: String? = try embeddings?.json()
        let found: (storage: any CollectionStorage, settings: String?)? =
            if let shared { try await shared.open(name, mustExist: mustExist, settings: wanted) } else {
                try await openFile(name, mustExist: mustExist, settings: wanted, vectors: vectors)
            }
        guard let (storage, settings) = found else {
            let known = try await collectionNames()
            throw DocumentError(
                .notFound,
                "there is no collection \(name) in \(directory); "
                    + (known.isEmpty ? "it has none" : "it has: \(known.prefix(20).joined(separator: ", "))"))
        }
        let model: (any EmbeddingModel)? = try settings.map(EmbeddingSettings.init(json:)).map(models)
        return DocumentCollection(name, storage: storage, embeddings: model, runtime: runtime)
    }

    private func openFile(
        _ name: String, mustExist: Bool, settings: String?, vectors: (any VectorIndex)?
    ) async throws(DocumentError) -> (storage: any CollectionStorage, settings: String?)? {
        let path = "\(directory)/\(name)\(Self.suffix)"
        if mustExist, !FileManager.default.fileExists(atPath: path) { return nil }
        let file: CollectionFile = try await CollectionFile(
            path, uploads: "\(directory)/\(name).uploads", vectors: vectors, runtime: runtime)
        if let settings { try await file.set("embeddings", to: settings) }
        return (file, try await file.setting("embeddings"))
    }

    /// Removes a collection with all its documents. It blocks until that is done.
    /// - Returns: Whether it was there.
    public func remove(_ name: String) throws(DocumentError) -> Bool {
        try Self.check(name)
        if let shared { return try shared.remove(name) }
        let path = "\(directory)/\(name)\(Self.suffix)"
        let isThere = FileManager.default.fileExists(atPath: path)
        do {
            for path in [path, path + "-wal", path + "-shm", "\(directory)/\(name).uploads"]
            where FileManager.default.fileExists(atPath: path) {
                try FileManager.default.removeItem(atPath: path)
            }
        } catch {
            throw DocumentError(.storage, "cannot remove the collection \(name): \(error.systemReason)")
        }
        return isThere
    }

    /// - Throws: ``DocumentError`` with `invalid` if this cannot be the name of a collection.
    public static func check(_ name: String) throws(DocumentError) {
        let isName =
            (1...100).contains(name.utf8.count) && name.first != "."
            && name.utf8.allSatisfy { $0.isASCIIWord || "-_.".utf8.contains($0) }
        if !isName {
            throw DocumentError(
                .invalid, "'\(name.prefix(100))' cannot name a collection: use 1 to 100 letters, digits, -, _ and .")
        }
    }
}
