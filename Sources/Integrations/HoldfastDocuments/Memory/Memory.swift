import Foundation
import HoldfastAgents
import HoldfastCrypto
import HoldfastRuntime

/// The facts of one namespace. Make it with ``MemoryStore/namespace(_:)``.
public struct Memory: Sendable {
    public let namespace: String
    let store: MemoryStore

    public static let longestText = 100_000

    private var now: WallTime { store.runtime.wallTime }

    /// - Returns: nil if there is none, or it has expired.
    public func get(_ name: String) async throws(DocumentError) -> Fact? {
        try await store.storage.get(name, in: namespace, at: now)
    }

    /// Writes a fact.
    ///
    /// Nobody's update is lost: a write that does not know the latest revision is refused.
    /// - Parameters:
    ///   - revision: That of the fact that `text` replaces; nil for a new fact.
    ///   - ttl: How long the fact is kept; nil for ever.
    ///   - key: Makes the write happen once, however often it is repeated within a week.
    /// - Throws: ``DocumentError`` with `changed` if the fact has another revision, or there is none; `invalid`.
    @discardableResult
    public func put(
        _ name: String, _ text: String, replacing revision: Int64? = nil, ttl: Duration? = nil, key: String? = nil
    ) async throws(DocumentError) -> Fact {
        try await put(name, text, replacing: revision, ttl: ttl, key: key, for: [])
    }

    /// - Parameter owners: See ``FactWrite/owners``.
    func put(
        _ name: String, _ text: String, replacing revision: Int64?, ttl: Duration?, key: String?, for owners: [RunOwner]
    ) async throws(DocumentError) -> Fact {
        try Self.check(name, "a fact's name", longest: 400)
        guard !text.isEmpty, text.utf8.count <= Self.longestText, !text.utf8.contains(0) else {
            throw DocumentError(.invalid, "a fact has 1 to \(Self.longestText) bytes of text without NUL")
        }
        if let ttl, ttl <= .zero { throw DocumentError(.invalid, "a fact's time to live must be longer than zero") }
        let time: WallTime = now
        let content = [namespace, name, text, revision.map { "\($0)" } ?? ""].joined(separator: "\u{0}")
        let write: FactWrite = FactWrite(
            id: FactID(namespace: namespace, name: name), text: text, replaced: revision, time: time,
            expires: ttl.map { time.advanced(by: $0) }, key: key, digest: Data(SHA256.digest(of: Array(content.utf8))),
            owners: owners)
        // The fact may have changed since, but a repeat returns the result of the first write.
        return Fact(
            name: name, text: text, revision: try await store.storage.put(write), written: time, expires: write.expires)
    }

    /// Changes a fact on the basis of what it says now. If somebody else changes it meanwhile, `change` is called
    /// again.
    /// - Parameter change: Gets nil if there is no such fact.
    @discardableResult
    public func update(
        _ name: String, ttl: Duration? = nil, _ change: @Sendable (String?) throws -> String
    ) async throws -> Fact {
        while true {
            try Task.checkCancellation()
            let old = try await get(name)
            do throws(DocumentError) {
                return try await put(name, try changed(old?.text, change), replacing: old?.revision, ttl: ttl)
            } catch {
                if error.code != .changed { throw error }
            }
        }
    }

    private func changed(_ text: String?, _ change: (String?) throws -> String) throws(DocumentError) -> String {
        do { return try change(text) } catch { throw error as? DocumentError ?? DocumentError(.invalid, "\(error)") }
    }

    /// Forgets a fact.
    /// - Parameter revision: The revision that the caller knows; nil for any.
    /// - Returns: Whether it was there.
    /// - Throws: ``DocumentError`` with `changed` if it has another revision.
    @discardableResult
    public func delete(_ name: String, revision: Int64? = nil) async throws(DocumentError) -> Bool {
        try await store.storage.delete(name, in: namespace, revision: revision, at: now)
    }

    /// The facts by name, beginning behind `name`.
    /// - Parameter limit: 1 to 100.
    public func list(after name: String = "", limit: Int = 100) async throws(DocumentError) -> [Fact] {
        try Self.check(limit: limit)
        return try await store.storage.list(namespace, after: name, limit: limit, at: now)
    }

    /// The facts that fit a question best. They have some of its words or, with an embedding model, a similar meaning.
    /// - Parameter limit: 1 to 100.
    /// - Throws: ``DocumentError`` with `invalid`; with `service` if the embedding model gives no answer.
    public func search(_ question: String, limit: Int = 8) async throws(DocumentError) -> [Fact] {
        try Self.check(limit: limit)
        return try await store.storage.search(
            question, in: namespace, limit: limit, embeddings: store.embeddings, at: now)
    }

    // MARK: -

    static func check(_ name: String, _ what: String, longest: Int) throws(DocumentError) {
        guard (1...longest).contains(name.utf8.count), !name.utf8.contains(0) else {
            throw DocumentError(.invalid, "\(what) has 1 to \(longest) bytes and no NUL")
        }
    }

    static func check(limit: Int) throws(DocumentError) {
        if !(1...100).contains(limit) { throw DocumentError(.invalid, "at most 1 to 100 facts, not \(limit)") }
    }
}
