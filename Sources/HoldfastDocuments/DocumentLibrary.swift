import Foundation
import HoldfastProcess
public import HoldfastRuntime

/// A directory with collections of documents.
public struct DocumentLibrary: Sendable {
    /// An absolute path.
    public let directory: String
    private let runtime: any Runtime
    private let models: @Sendable (EmbeddingSettings) throws(DocumentError) -> any EmbeddingModel

    /// - Parameters:
    ///   - directory: On a disk of this machine. It is made when the first document is added.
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
        self.directory = URL(filePath: directory).standardizedFileURL.path
        self.runtime = runtime
        self.models = models
    }

    /// The names of the collections, sorted.
    public var collections: [String] {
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
    public func collection(
        _ name: String, mustExist: Bool = false, embeddings: EmbeddingSettings? = nil,
        vectors: (any VectorIndex)? = nil
    ) async throws(DocumentError) -> DocumentCollection {
        try Self.check(name)
        let path = "\(directory)/\(name)\(Self.suffix)"
        if mustExist, !FileManager.default.fileExists(atPath: path) {
            let known = collections
            throw DocumentError(
                .notFound,
                "there is no collection \(name) in \(directory); "
                    + (known.isEmpty ? "it has none" : "it has: \(known.prefix(20).joined(separator: ", "))"))
        }
        let uploads = "\(directory)/\(name).uploads"
        do {
            try FileManager.default.createDirectory(
                atPath: uploads, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        } catch {
            throw DocumentError(.storage, "cannot make the directory \(uploads): \(error.systemReason)")
        }
        let kind = IndexFile.Kind(
            applicationID: CollectionSchema.applicationID, version: CollectionSchema.version,
            tables: CollectionSchema.tables, additions: CollectionSchema.indexes, addWords: DocumentCollection.addWords)
        let file = try await IndexFile(path, kind, runtime: runtime)
        if let embeddings { try await embeddings.save(in: file) }
        let settings = try await EmbeddingSettings(in: file)
        return DocumentCollection(
            name, file: file, uploads: uploads, embeddings: try settings.map(models), vectors: vectors, runtime: runtime
        )
    }

    /// Removes a collection with all its documents.
    /// - Returns: Whether it was there.
    public func remove(_ name: String) throws(DocumentError) -> Bool {
        try Self.check(name)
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
