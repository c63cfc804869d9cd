public import HoldfastRedis

/// Copies a stopped installation from a single store into a partition of a Redis Cluster.
///
/// The source is only read, so going back needs no more than its URL. An interrupted copy can be repeated.
public struct StoreMigration: Sendable {
    /// The beginnings of the keys to copy: those of jobs and runs, and `holdfast:` for fenced values. Add the prefixes
    /// that you have given to resources.
    public var prefixes: [String]
    private let keys: RQKeys
    private let source: RedisClient
    private let target: RedisClient

    private static let page: Int = 200
    /// Exists in the target from the first key to the last.
    private static let unfinished: String = "holdfast:migration"

    public init(from source: RedisClient, to target: RedisClient, keys: RQKeys = .standard) {
        (self.source, self.target, self.keys) = (source, target, keys)
        prefixes = [keys.prefix + ":", "holdfast:"]
    }

    /// - Parameter ignoringWorkers: Also copies if workers are registered, as they are for a while after a kill.
    /// - Parameter progress: Gets the number of keys that were copied so far.
    /// - Returns: The number of keys.
    /// - Throws: ``JobsError``: `invalid` for the wrong kind of server; `wrongState` if workers still use the source,
    ///   or the partition has other data; `redis`.
    public func run(ignoringWorkers: Bool = false, progress: (Int) -> Void = { _ in }) async throws(JobsError) -> Int {
        guard source.configuration.partition == nil, target.configuration.partition != nil else {
            throw JobsError(.invalid, "the source must be a single store, and the target redis+cluster://…")
        }
        let workers: [String] = try await JobsOverview.read(source, keys: keys).workers.map(\.name)
        guard ignoringWorkers || workers.isEmpty else {
            throw JobsError(
                .wrongState, "workers still use the source: stop \(workers.prefix(5).joined(separator: ", "))")
        }
        let mark: RedisArgument = RedisArgument(target.configuration.key(Self.unfinished))
        let isFree: Bool = try await JobsError.wrapping { () async throws(RedisError) in try await prepare(mark) }
        guard isFree else {
            throw JobsError(.wrongState, "the partition \(target.server) has data already: give it another name")
        }
        return try await JobsError.wrapping { () async throws(RedisError) in
            var count: Int = 0
            try await scan(source, matching: "*") { found throws(RedisError) in
                count += try await copy(found.filter { key in prefixes.contains { key.starts(with: $0.utf8) } })
                progress(count)
            }
            try await target.send(RedisCommand("DEL", mark).idempotent)
            return count
        }
    }

    /// Removes what an interrupted copy has left.
    /// - Returns: False if the partition has data of its own.
    private func prepare(_ mark: RedisArgument) async throws(RedisError) -> Bool {
        let isRepeated: Bool = try await target.send(RedisCommand("EXISTS", mark).idempotent).integer == 1
        let own: [[UInt8]] = [Self.unfinished, "holdfast:barrier"].map { Array(target.configuration.key($0).utf8) }
        var hasData: Bool = false
        try await scan(target, matching: target.configuration.key("*")) { found throws(RedisError) in
            let data: [RedisArgument] = found.filter { !own.contains($0) }.map { RedisArgument($0) }
            guard !data.isEmpty else { return }
            if isRepeated { try await target.send(RedisCommand("UNLINK", arguments: data).idempotent) }
            hasData = !isRepeated
        }
        if !hasData { try await target.send(RedisCommand("SET", mark, "").idempotent) }
        return !hasData
    }

    private func scan(
        _ client: RedisClient, matching pattern: String, _ body: ([[UInt8]]) async throws(RedisError) -> Void
    ) async throws(RedisError) {
        var cursor: String = "0"
        repeat {
            let scan: RedisCommand = RedisCommand(
                "SCAN", RedisArgument(cursor), "MATCH", RedisArgument(pattern), "COUNT", RedisArgument(Self.page))
            let reply: [RedisReply] = try await client.send(scan.idempotent).array ?? []
            try await body((reply.last?.array ?? []).compactMap(\.bytes))
            cursor = reply.first?.text ?? "0"
        } while cursor != "0"
    }

    /// - Returns: How many of the keys still existed.
    private func copy(_ names: [[UInt8]]) async throws(RedisError) -> Int {
        let tag: [UInt8] = Array(target.configuration.key("").utf8)
        let reads: [RedisCommand] = names.flatMap { name in
            [
                RedisCommand(holdsKeys(name) ? "SMEMBERS" : "DUMP", RedisArgument(name)),
                RedisCommand("PTTL", RedisArgument(name)),
            ]
        }
        let replies: [Result<RedisReply, RedisError>] = try await source.pipeline(reads)
        var writes: [RedisCommand] = []
        var count: Int = 0
        for (index, name) in names.enumerated() {
            let value: RedisReply = try replies[2 * index].get()
            let lifetime: Int64 = try replies[2 * index + 1].get().integer ?? -2
            // -1 is for ever, and -2 is gone.
            guard lifetime > 0 || lifetime == -1 else { continue }
            let key: RedisArgument = RedisArgument(tag + name)
            if let dump = value.bytes {
                writes.append(
                    RedisCommand("RESTORE", key, RedisArgument(max(0, lifetime)), RedisArgument(dump), "REPLACE"))
            }
            for member in (value.array ?? []).compactMap(\.bytes) {
                writes.append(RedisCommand("SADD", key, RedisArgument(tag + member)))
            }
            count += 1
        }
        for outcome in try await target.pipeline(writes) { _ = try outcome.get() }
        return count
    }

    /// RQ's sets of queues and workers have the names of keys as their members.
    private func holdsKeys(_ name: [UInt8]) -> Bool {
        let text: String = String(decoding: name, as: UTF8.self)
        return text == keys.queues || text == keys.workers || text.hasPrefix(keys.workers + ":")
    }
}
