import HoldfastCrypto
package import HoldfastRedis
import HoldfastRuntime

/// A fenced map in the store: its values, the order of their keys, and its fence. One with the checkpoints of a thread
/// may move to the archive, and returns when it is used.
package struct StoredMap: Sendable {
    package let store: RunStore
    package let name: String

    /// Begins a script for ``run(_:_:isIdempotent:)``, which has the map's `name` and its `keys`, and ends it if the
    /// map is in the archive. `changed(hasDeleted)` must follow a change.
    package static let lua: String =
        ArchiveGate.lua + """
            local name, keys = $arg.map, keysOf('map', $arg.map)
            local mayMove = string.find(name, '\(CheckpointThread.mapMark)', 1, true)
            local question = mayMove and missing('map', name)
            if question then return question end
            local function changed(hasDeleted)
              if mayMove and hasDeleted then bury('map', name) elseif mayMove then touch('map', name) end
            end

            """

    package func run(
        _ script: RedisScript, _ arguments: [RedisArgument], isIdempotent: Bool = true
    ) async throws(RunError) -> RedisReply {
        try await store.callGated(script, [RedisArgument(name)] + arguments, isIdempotent: isIdempotent)
    }

    /// Runs a script that stores values. ``StoreCipher/guardLua(key:)`` must follow ``lua`` in it.
    /// - Parameter arguments: Gets a function that gives the value of a key its stored form.
    package func write(
        _ script: RedisScript,
        _ arguments: (_ stored: (_ key: String, _ value: String) -> RedisArgument) -> [RedisArgument]
    ) async throws(RunError) -> RedisReply {
        try await store.write(script, isIdempotent: false) { sealer in
            [RedisArgument(name)] + arguments { sealer.seal(text: $1, for: .value($0, ofMap: name), as: .binary) }
        }
    }

    /// The value of a key in clear. Nil if the store has none.
    package func value(of key: String, _ stored: RedisReply?) throws(RunError) -> String? {
        guard let bytes = stored?.bytes else { return nil }
        return String(decoding: try store.cipher.open(bytes, for: .value(key, ofMap: name), as: .binary), as: UTF8.self)
    }

    /// Lets the archive delete its copy of a map that was emptied.
    package func settle() async throws(RunError) { if store.hasArchiveURL { try await store.settleTombstones() } }

    /// If this map lists the threads of a framework, those that have left it for the archive. The keys lie between the
    /// bounds, or are equal to the lower one.
    package func archivedKeys(
        from lower: String, before upper: String, isReversed: Bool, limit: Int
    ) async throws(RunError) -> [String] {
        guard let namespace = CheckpointThread.namespace(ofList: name), let archive = try await store.checkedArchive(),
            try await store.installation.checkpointNamespaces().contains(namespace)
        else { return [] }
        let prefix: String = CheckpointThread(namespace: namespace, name: "").map
        return try await archive.maps(
            from: prefix + lower, before: prefix + upper, isReversed: isReversed, limit: limit
        )
        .map { String(decoding: $0.utf8.dropFirst(prefix.utf8.count), as: UTF8.self) }
    }

    /// The keys and the values in turn, unless a run with a larger token has used the map. It stays where it is.
    func export(upTo token: String) async throws(RunError) -> [RedisReply] {
        try await store.read(.map, name, [ArchivedItem.Selection(.values)]) {
            () async throws(RunError) -> [RedisReply]? in
            let reply: RedisReply = try await store.callOnce(
                CheckpointScripts.export, [RedisArgument(name), RedisArgument(token)])
            return ArchiveGate.Question(reply) == nil ? reply.array ?? [] : nil
        } archived: { item throws(RunError) in
            item.fields["fence"]?.integer ?? 0 > Int64(token) ?? 0 ? [] : try item.content(of: .values)
        } ?? []
    }
}

extension PartitionedRunStore {
    package func map(_ name: String) async throws(RunError) -> StoredMap {
        do { return StoredMap(store: part(in: try await client.partition(ofValue: name)), name: name) } catch {
            throw .store(error)
        }
    }

    /// Takes threads out of their frameworks' lists, so that the store keeps nothing of them.
    package func unlist(archivedMaps names: [String]) async throws(RunError) {
        let namespaces: [String] = names.isEmpty ? [] : try await checkpointNamespaces()
        let threads: [CheckpointThread] = names.compactMap(CheckpointThread.init(map:))
        _ = try await threads.filter { namespaces.contains($0.namespace) }.concurrentMap { thread throws(RunError) in
            try await map(thread.list).run(CheckpointScripts.unlist, [RedisArgument(thread.name)])
        }
    }

    func checkpointNamespaces() async throws(RunError) -> [String] {
        let chosen: RedisReply = try await first.send(RedisCommand("SMEMBERS", first.checkpointKey("namespaces")))
        return [CheckpointThread.usualNamespace] + (chosen.array ?? []).compactMap(\.text)
    }
}

extension AgentRuns {
    package func map(_ name: String) async throws(RunError) -> StoredMap { try await store.map(name) }
}
