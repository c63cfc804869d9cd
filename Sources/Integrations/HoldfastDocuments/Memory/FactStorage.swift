import Foundation
import HoldfastAgents
import HoldfastRuntime

/// Keeps facts: in the store, or in an SQLite file. Facts that have expired at `now` count as missing.
protocol FactStorage: Sendable {
    func get(_ name: String, in namespace: String, at now: WallTime) async throws(DocumentError) -> Fact?
    /// Returns the revision of the fact. A repeat under the same key returns that of the first write.
    func put(_ write: FactWrite) async throws(DocumentError) -> Int64
    /// Returns whether the fact was there.
    func delete(_ name: String, in namespace: String, revision: Int64?, at now: WallTime) async throws(DocumentError)
        -> Bool
    func list(_ namespace: String, after name: String, limit: Int, at now: WallTime) async throws(DocumentError)
        -> [Fact]
    func search(
        _ question: String, in namespace: String, limit: Int, embeddings: (any EmbeddingModel)?, at now: WallTime
    ) async throws(DocumentError) -> [Fact]
    func namespaces(at now: WallTime) async throws(DocumentError) -> [String]
    /// Deletes the facts that runs of an owner have written, and all facts of these namespaces.
    func erase(_ owner: RunOwner, namespaces: [String]) async throws(DocumentError) -> Set<FactID>
}

struct FactID: Sendable, Hashable {
    let namespace: String
    let name: String
}

/// A request to write a fact.
struct FactWrite: Sendable {
    /// How long the key of a write is recognised.
    static let keyTime: Duration = .seconds(7 * 86_400)

    let id: FactID
    let text: String
    /// The revision of the fact that is replaced; nil for a new fact.
    let replaced: Int64?
    let time: WallTime
    let expires: WallTime?
    let key: String?
    /// Tells a repeat from another write under the same key.
    let digest: Data
    /// An erasure of one of these deletes the fact, also after others have changed it, since they may keep its words.
    let owners: [RunOwner]
}

extension DocumentError {
    /// - Parameter fact: What holds now, in place of the revision that the caller knows.
    static func changed(_ name: String, to fact: Fact?) -> DocumentError {
        guard let fact else {
            return DocumentError(.changed, "there is no fact '\(name)' any more: write it without a revision")
        }
        return DocumentError(
            .changed,
            "the fact '\(name)' has the revision \(fact.revision): write what holds now, with that revision. "
                + "It says: \(fact.text)")
    }

    static func reused(key: String) -> DocumentError {
        DocumentError(.invalid, "the key \(key) was used for another write")
    }
}
