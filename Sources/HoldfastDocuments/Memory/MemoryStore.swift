import Foundation
import GRDB
import HoldfastProcess
public import HoldfastRuntime

/// A file with facts that agents remember. Any number of processes on this machine can use it at the same time.
public final class MemoryStore: Sendable {
    let file: IndexFile
    let embeddings: (any EmbeddingModel)?
    let runtime: any Runtime

    /// "HFME", for `file(1)` and for us.
    private static let kind = IndexFile.Kind(
        applicationID: 0x4846_4D45, version: 2,
        tables: """
            CREATE TABLE counter (value INTEGER NOT NULL) STRICT;
            INSERT INTO counter VALUES (0);
            CREATE TABLE fact (
                id INTEGER PRIMARY KEY,
                namespace TEXT NOT NULL,
                name TEXT NOT NULL,
                text TEXT NOT NULL,
                revision INTEGER NOT NULL,
                written INTEGER NOT NULL,
                expires INTEGER,
                UNIQUE (namespace, name)
            ) STRICT;
            CREATE INDEX fact_expires ON fact (expires);
            CREATE TABLE once (
                key TEXT NOT NULL PRIMARY KEY,
                digest BLOB NOT NULL,
                revision INTEGER NOT NULL,
                expires INTEGER NOT NULL
            ) STRICT;
            CREATE INDEX once_expires ON once (expires);
            CREATE VIRTUAL TABLE word USING fts5(
                name, text, content='', tokenize='porter unicode61 remove_diacritics 2'
            );
            """,
        additions: """
            CREATE TABLE IF NOT EXISTS vector (
                fact INTEGER PRIMARY KEY,
                revision INTEGER NOT NULL,
                model TEXT NOT NULL,
                value BLOB NOT NULL
            ) STRICT;
            CREATE TABLE IF NOT EXISTS owner (
                key TEXT NOT NULL,
                namespace TEXT NOT NULL,
                name TEXT NOT NULL,
                PRIMARY KEY (key, namespace, name)
            ) STRICT, WITHOUT ROWID;
            """, addWords: Memory.addWords)

    private init(_ file: IndexFile, _ embeddings: (any EmbeddingModel)?, _ runtime: any Runtime) {
        self.file = file
        self.embeddings = embeddings
        self.runtime = runtime
    }

    /// Opens the memory of a library, the file `memory` in its directory. If it is missing, it is made.
    /// - Parameter embeddings: Lets searches find facts of a similar meaning too.
    public static func open(
        in directory: String, embeddings: (any EmbeddingModel)? = nil, runtime: any Runtime = LiveRuntime()
    ) async throws(DocumentError) -> MemoryStore {
        do { try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true) } catch {
            throw DocumentError(.storage, "cannot make the directory \(directory): \(error.systemReason)")
        }
        return MemoryStore(try await IndexFile("\(directory)/memory", kind, runtime: runtime), embeddings, runtime)
    }

    /// The facts of one namespace, for example those about a customer.
    /// - Parameter name: 1 to 400 bytes.
    public func namespace(_ name: String) throws(DocumentError) -> Memory {
        try Memory.check(name, "a namespace", longest: 400)
        return Memory(namespace: name, store: self)
    }

    /// The names of the namespaces that have facts, sorted.
    public func namespaces() async throws(DocumentError) -> [String] {
        let now = runtime.wallTime.microseconds
        return try await file.read { db in
            try String.fetchAll(
                db,
                sql: "SELECT DISTINCT namespace FROM fact WHERE expires IS NULL OR expires > ? ORDER BY namespace",
                arguments: [now])
        }
    }
}
