import Foundation
import GRDB
public import HoldfastAgents

extension Memory {
    /// Records that a run of these owners is about to write a fact. The record stays if others change the fact, since
    /// they may keep its words.
    func claim(_ name: String, for owners: [RunOwner]) async throws(DocumentError) {
        guard !owners.isEmpty else { return }
        let namespace: String = namespace
        try await store.file.write { db in
            for owner in owners {
                try db.execute(
                    sql: "INSERT OR IGNORE INTO owner VALUES (?, ?, ?)", arguments: [owner.key, namespace, name])
            }
        }
    }
}

extension MemoryStore {
    /// Deletes the facts that runs of an owner have written, and rewrites the file so that their text is gone.
    ///
    /// - Parameter namespaces: All facts of these are deleted too, whoever wrote them.
    /// - Returns: the number of deleted facts.
    public func erase(_ owner: RunOwner, namespaces: [String] = []) async throws(DocumentError) -> Int {
        let count: Int = try await file.write { db in
            var facts: [Row] = try Row.fetchAll(
                db, sql: "SELECT fact.* FROM owner JOIN fact USING (namespace, name) WHERE key = ?",
                arguments: [owner.key])
            for namespace in namespaces {
                facts += try Row.fetchAll(db, sql: "SELECT * FROM fact WHERE namespace = ?", arguments: [namespace])
                try db.execute(sql: "DELETE FROM owner WHERE namespace = ?", arguments: [namespace])
            }
            var deleted: Set<Int64> = []
            for fact in facts where deleted.insert(fact["id"]).inserted { try Memory.delete(fact, db) }
            try db.execute(
                sql: "DELETE FROM owner WHERE (namespace, name) IN (SELECT namespace, name FROM owner WHERE key = ?)",
                arguments: [owner.key])
            // The index keeps deleted words until its parts are merged.
            try db.execute(sql: "INSERT INTO word (word) VALUES ('optimize')")
            return deleted.count
        }
        try await file.compact()
        return count
    }
}

extension AgentRuns {
    /// Erases an owner's runs like ``HoldfastAgents/AgentRuns/erase(_:patience:by:)``, and then the facts that they
    /// have written.
    ///
    /// - Parameters:
    ///   - libraries: The directories to look in, beside those that workers of agent files have used.
    ///   - namespaces: All facts of these are deleted too, whoever wrote them.
    public func erase(
        _ owner: RunOwner, libraries: [String], namespaces: [String] = [], patience: Duration = .seconds(30),
        by: String = ""
    ) async throws -> Erasure {
        var erasure: Erasure = try await erase(owner, patience: patience, by: by)
        guard erasure.active.isEmpty else { return erasure }
        let recorded: [String] = try await recordedLibraries()
        for directory in Set(recorded + libraries.map { URL(filePath: $0).standardizedFileURL.path }).sorted() {
            if FileManager.default.fileExists(atPath: "\(directory)/memory") {
                erasure.facts += try await MemoryStore.open(in: directory).erase(owner, namespaces: namespaces)
            } else if recorded.contains(directory) {
                erasure.missingLibraries.append(directory)
            }
        }
        return erasure
    }
}
