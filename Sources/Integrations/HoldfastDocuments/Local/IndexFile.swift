import Dispatch
import Foundation
import GRDB
import HoldfastRuntime
import Synchronization

/// An SQLite file of this module. Any number of tasks and processes can read it while one writes.
final class IndexFile: Sendable {
    /// The marks and tables of one kind of file.
    struct Kind: Sendable {
        var applicationID: Int64
        var version: Int64
        var tables: String
        /// Makes tables that older files lack. Versions of Holdfast that do not know them can use the file too.
        var additions = ""
        /// Adds the words of all texts to the table `word`. In files of earlier versions they have other forms.
        var addWords: @Sendable (Database) throws -> Void
    }

    let path: String
    /// Nil if the file is only read.
    private let pool: DatabasePool?
    /// Writes that have not begun.
    private let waiting = Mutex<[Write]>([])

    private struct Write: Sendable {
        /// Makes the changes, or none. Returns why there are none.
        let run: @Sendable (Database) -> (any Error)?
        /// Tells the caller that all is committed, or why not.
        let end: @Sendable (_ failure: (any Error)?) -> Void
    }

    /// Opens the file. If it is missing, it is made.
    /// - Parameter onlyReads: Never changes the file. A file that the user may not change is always opened so.
    /// - Throws: ``DocumentError`` with `storage`; `invalid` for a file that is another program's.
    init(_ path: String, _ kind: Kind, onlyReads: Bool = false, runtime: any Runtime) async throws(DocumentError) {
        self.path = path
        if onlyReads || Self.isReadOnly(path) {
            pool = nil
            let version: Int64 = try await read { db in try Self.version(db, path, kind) }
            guard onlyReads || version == kind.version else {
                throw DocumentError(
                    .storage, "\(path) has the index of an earlier version: open it once as a user who may change it")
            }
            return
        }
        let deadline = runtime.now.advanced(by: .seconds(30))
        while true {
            let opened: Result<DatabasePool, DocumentError> = await withCheckedContinuation { continuation in
                // SQLite blocks, so not on a thread of Swift's pool.
                DispatchQueue.global().async { continuation.resume(returning: Self.open(path, kind)) }
            }
            switch opened {
            case .success(let pool):
                self.pool = pool
                return
            // Two processes that make the file at the same time refuse each other at once.
            case .failure(let error) where error.message.contains("SQLITE_BUSY") && runtime.now < deadline:
                do { try await runtime.sleep(for: runtime.jitter(upTo: .milliseconds(20))) } catch {
                    throw DocumentError(.cancelled, "cancelled while \(path) was opened")
                }
            case .failure(let error): throw error
            }
        }
    }

    private static func open(_ path: String, _ kind: Kind) -> Result<DatabasePool, DocumentError> {
        var configuration = Configuration()
        configuration.label = "holdfast"
        configuration.busyMode = .timeout(60)
        do {
            let pool = try DatabasePool(path: path, configuration: configuration)
            try pool.writeWithoutTransaction { db in
                // A commit that returned survives a loss of power. The pool itself has chosen NORMAL, which does not
                // promise that.
                try db.execute(sql: "PRAGMA synchronous = FULL")
                try db.inTransaction(.immediate) {
                    try prepare(db, path, kind)
                    return .commit
                }
            }
            return .success(pool)
        } catch {
            return .failure(failure(error, path))
        }
    }

    private static func prepare(_ db: Database, _ path: String, _ kind: Kind) throws {
        let isUnmarked: Bool = try ["application_id", "user_version"].allSatisfy {
            try Int64.fetchOne(db, sql: "PRAGMA \($0)") == 0
        }
        if isUnmarked, try Int.fetchOne(db, sql: "SELECT count(*) FROM sqlite_master") == 0 {
            try db.execute(sql: kind.tables + kind.additions)
            try db.execute(sql: "PRAGMA application_id = \(kind.applicationID)")
            try db.execute(sql: "PRAGMA user_version = \(kind.version)")
            return
        }
        let version: Int64 = try version(db, path, kind)
        try db.execute(sql: kind.additions)
        if version < kind.version {
            try db.execute(sql: "INSERT INTO word (word) VALUES ('delete-all')")
            try kind.addWords(db)
            try db.execute(sql: "PRAGMA user_version = \(kind.version)")
        }
    }

    /// - Throws: ``DocumentError`` with `invalid` if this version of Holdfast cannot use the file.
    private static func version(_ db: Database, _ path: String, _ kind: Kind) throws -> Int64 {
        let id = try Int64.fetchOne(db, sql: "PRAGMA application_id") ?? 0
        let version = try Int64.fetchOne(db, sql: "PRAGMA user_version") ?? 0
        guard id == kind.applicationID else {
            throw DocumentError(.invalid, "\(path) is another program's database: choose another name or directory")
        }
        guard version <= kind.version else {
            throw DocumentError(.invalid, "\(path) was written by a later version of Holdfast: use that one")
        }
        return version
    }

    /// A number that nothing else in the file has had.
    static func nextNumber(_ db: Database) throws -> Int64 {
        try db.execute(sql: "UPDATE counter SET value = value + 1")
        return try Int64.fetchOne(db, sql: "SELECT value FROM counter") ?? 0
    }

    /// - Throws: ``DocumentError`` with `storage` if the file is only read.
    @discardableResult
    func checkWritable() throws(DocumentError) -> DatabasePool {
        guard let pool else {
            throw DocumentError(.storage, "\(path) can only be searched: this user may not change it or its directory")
        }
        return pool
    }

    /// Runs `body` on a state of the file that does not change meanwhile.
    func read<Value: Sendable>(_ body: @escaping @Sendable (Database) throws -> Value) async throws(DocumentError)
        -> Value
    {
        do {
            guard let pool else { return try await Self.readOnce(path, body) }
            return try await pool.read(body)
        } catch { throw Self.failure(error, path) }
    }

    /// Runs `body` while it has the file's write lock, and returns when its changes are on the disk. If it throws,
    /// nothing is changed.
    ///
    /// Writes that wait for each other are committed together, because each commit syncs the file.
    func write<Value: Sendable>(
        _ body: @escaping @Sendable (Database) throws -> Value
    ) async throws(DocumentError) -> Value {
        if Task.isCancelled { throw Self.failure(CancellationError(), path) }
        let pool: DatabasePool = try checkWritable()
        let result: Result<Value, any Error> = await withCheckedContinuation { continuation in
            let result = Mutex<Result<Value, any Error>>(.failure(CancellationError()))
            let write = Write { db in
                do {
                    try db.inSavepoint {
                        let value = try body(db)
                        result.withLock { $0 = .success(value) }
                        return .commit
                    }
                    return nil
                } catch { return error }
            } end: { failure in
                continuation.resume(returning: failure.map { .failure($0) } ?? result.withLock { $0 })
            }
            waiting.withLock { $0.append(write) }
            pool.asyncWriteWithoutTransaction { db in self.commitWaiting(db) }
        }
        do { return try result.get() } catch { throw Self.failure(error, path) }
    }

    /// Rewrites the file and empties its log, so that neither keeps deleted data.
    func compact() async throws(DocumentError) {
        do {
            try await checkWritable().writeWithoutTransaction { db in
                try db.execute(sql: "VACUUM")
                try db.checkpoint(.truncate)
            }
        } catch { throw Self.failure(error, path) }
    }

    private func commitWaiting(_ db: Database) {
        let writes = waiting.withLock { waiting in
            defer { waiting = [] }
            return waiting
        }
        if writes.isEmpty { return }
        var failures = [(any Error)?](repeating: nil, count: writes.count)
        do {
            try db.inTransaction(.immediate) {
                for (index, write) in writes.enumerated() {
                    failures[index] = write.run(db)
                    // A full disk and the like undo the whole transaction.
                    if let failure = failures[index], !db.isInsideTransaction { throw failure }
                }
                return .commit
            }
        } catch { failures = failures.map { $0 ?? error } }
        for (write, failure) in zip(writes, failures) { write.end(failure) }
    }

    private static func failure(_ error: any Error, _ path: String) -> DocumentError {
        switch error {
        case let error as DocumentError: error
        case is CancellationError: DocumentError(.cancelled, "cancelled while \(path) was used")
        case let error as DatabaseError where error.resultCode == .SQLITE_BUSY:
            DocumentError(.storage, "\(path): another process has locked it for too long (SQLITE_BUSY)")
        case let error as DatabaseError where error.resultCode == .SQLITE_NOTADB:
            DocumentError(.invalid, "\(path) is no SQLite database: choose another name or directory")
        case let error as DatabaseError where error.resultCode == .SQLITE_CANTOPEN:
            DocumentError(.storage, "\(path) cannot be opened: check that its directory exists and is yours")
        case let error as DatabaseError:
            DocumentError(.storage, "\(path): \(error.message ?? "SQLite failed") (\(error.resultCode))")
        default: DocumentError(.storage, "\(path): \(error)")
        }
    }
}
