package import HoldfastRedis

/// Brings the jobs and runs under one prefix to the current ``StoredFormat``, before a client first writes them.
///
/// Each partition has its own number. A client that only reads migrates nothing, so a new release can examine a store
/// while the old one still works with it.
package struct StoreFormat: Sendable {
    private let client: RedisClient
    private let prefix: String

    /// - Parameters:
    ///   - client: That of one partition.
    ///   - keys: With that partition's hash tag.
    package init(_ client: RedisClient, _ keys: RQKeys) { (self.client, prefix) = (client, keys.prefix) }

    /// Runs the migrations that are due. After the first success of a client, it sends nothing.
    /// - Throws: `handshakeRefused` while workers of an earlier format live; `server` if the store has a later one.
    package func migrate() async throws(RedisError) {
        if client.storage.change(Migrated(), { $0.prefixes.contains(prefix) }) { return }
        while try await !advance(by: 200) {}
        client.storage.change(Migrated()) { _ = $0.prefixes.insert(prefix) }
    }

    /// Changes nothing.
    /// - Throws: As ``migrate()``, but workers of an earlier format are right in a store of that format.
    package func check() async throws(RedisError) { _ = try await advance(by: 0) }

    /// Migrates at most so many items, in one atomic step.
    /// - Returns: Whether the store has the current format.
    package func advance(by most: Int) async throws(RedisError) -> Bool {
        let reply = try await client.run(
            JobScripts.migrate, keys: [], arguments: [RedisArgument(prefix), RedisArgument(most)], idempotent: true)
        guard let workers = reply.array?.compactMap(\.text) else { return reply.integer == Int64(StoredFormat.current) }
        let names = workers.sorted().prefix(5) + (workers.count > 5 ? ["\(workers.count - 5) more"] : [])
        var error = RedisError(
            .handshakeRefused, .notSent,
            "workers of an earlier release still use the store (\(names.joined(separator: ", "))): stop them, and "
                + "start this release afterwards. One that was killed counts until its lease ends, or until "
                + "'holdfast workers forget NAME --alive'", server: client.server)
        error.source = .settings
        throw error
    }

    private struct Migrated { var prefixes: Set<String> = [] }
}
