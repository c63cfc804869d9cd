import Foundation
public import HoldfastRedis
import HoldfastValues

/// Copies a stopped installation from a single store into the first partition of a Redis Cluster.
///
/// Threads, limits and unique keys that exist stay in that partition, and so do all fenced values. New runs and jobs
/// are spread over all partitions.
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
        let hasArchive: Bool = try await JobsError.wrapping { () async throws(RedisError) in
            try await source.send(
                RedisCommand("HEXISTS", RedisArgument("\(keys.prefix):hf:archive"), "moved").idempotent
            )
            .integer == 1
        }
        guard !hasArchive else {
            throw JobsError(
                .wrongState,
                "the source has an archive, whose runs and threads a cluster would not find: start the cluster as a "
                    + "new installation")
        }
        let mark: RedisArgument = RedisArgument(target.configuration.key(Self.unfinished))
        let isFree: Bool = try await JobsError.wrapping { () async throws(RedisError) in try await prepare(mark) }
        guard isFree else {
            throw JobsError(.wrongState, "\(target.server) has data already: give the URL another name")
        }
        return try await JobsError.wrapping { () async throws(RedisError) in
            var count: Int = 0
            try await source.scan(page: Self.page) { found throws(RedisError) in
                count += try await copy(found.filter { key in prefixes.contains { key.starts(with: $0.utf8) } })
                if target.isPartitioned { try await pin(try await partitionNames(in: found)) }
                progress(count)
            }
            try await spreadControls()
            try await target.send(RedisCommand("DEL", mark).idempotent)
            return count
        }
    }

    /// Each partition needs its own copy of the switches and caps of effects.
    private func spreadControls() async throws(RedisError) {
        let name: String = "\(keys.prefix):hf:controls"
        guard let value = try await source.send(RedisCommand("DUMP", RedisArgument(name)).idempotent).bytes else {
            return
        }
        for partition in target.partitions.dropFirst() {
            let key = RedisArgument(partition.configuration.key(name))
            try await partition.send(RedisCommand("RESTORE", key, 0, RedisArgument(value), "REPLACE").idempotent)
        }
    }

    /// Removes what an interrupted copy has left.
    /// - Returns: False if the partition has data of its own.
    private func prepare(_ mark: RedisArgument) async throws(RedisError) -> Bool {
        let isRepeated: Bool = try await target.send(RedisCommand("EXISTS", mark).idempotent).integer == 1
        var hasData: Bool = false
        for partition in target.partitions {
            let own: [[UInt8]] = [Self.unfinished, RedisConfiguration.barrierKey, PartitionLayout.key].map {
                Array(partition.configuration.key($0).utf8)
            }
            try await partition.scan(page: Self.page) { found throws(RedisError) in
                let data: [RedisArgument] = found.filter { !own.contains($0) }.map { RedisArgument($0) }
                guard !data.isEmpty else { return }
                if isRepeated { try await partition.send(RedisCommand("UNLINK", arguments: data).idempotent) }
                hasData = !isRepeated
            }
        }
        if hasData { return false }
        let layout: PartitionLayout = PartitionLayout(count: target.partitions.count, isMigrated: true)
        let layoutKey: RedisArgument = RedisArgument(target.configuration.key(PartitionLayout.key))
        try await target.send(RedisCommand("MSET", mark, "", layoutKey, RedisArgument(layout.text)).idempotent)
        for partition in target.partitions.dropFirst() {
            let copy: RedisArgument = RedisArgument(partition.configuration.key(PartitionLayout.key))
            try await partition.send(RedisCommand("SET", copy, RedisArgument(layout.text)).idempotent)
        }
        return true
    }

    /// The threads, limits and unique keys that these keys of the source belong to.
    private func partitionNames(in found: [[UInt8]]) async throws(RedisError) -> [String] {
        var (threads, jobKeys): ([String], [String]) = ([], [])
        var (runs, jobs): ([RedisCommand], [RedisCommand]) = ([], [])
        for key in found where key.starts(with: "\(keys.prefix):".utf8) {
            let rest: ArraySlice<UInt8> = key.dropFirst(keys.prefix.utf8.count + 1)
            if rest.starts(with: "hf:thread:".utf8) {
                threads.append(String(decoding: rest.dropFirst("hf:thread:".count), as: UTF8.self))
            } else if rest.starts(with: RunKey.infix.utf8.dropFirst()) {
                runs.append(RedisCommand("HMGET", RedisArgument(key), "thread"))
            } else if rest.starts(with: "job:".utf8) {
                jobs.append(JobRecordField.query([.limit, .uniqueKey], of: RedisArgument(key)))
            } else if rest.elementsEqual("hf:cron".utf8) {
                let entries: [RedisReply] = try await source.send(RedisCommand("HVALS", RedisArgument(key))).array ?? []
                jobKeys += entries.compactMap(\.text).flatMap(Self.keys(ofCronEntry:))
            }
        }
        threads += try await fields(runs)
        jobKeys += try await fields(jobs)
        return threads + jobKeys.map(JobOptions.partitionName)
    }

    private static func keys(ofCronEntry json: String) -> [String] {
        struct Placement: Decodable { var unique, limit: String? }
        guard let entry = try? StoredCronEntry(name: "", json: json, due: nil),
            let placement = try? JSONDecoder.rq.decode(Placement.self, from: Data(entry.placement.utf8))
        else { return [] }
        return [placement.unique, placement.limit].compactMap(\.self)
    }

    private func fields(_ commands: [RedisCommand]) async throws(RedisError) -> [String] {
        var texts: [String] = []
        for outcome in try await source.pipeline(commands) {
            // The keys of a job's dependents begin like that of its record.
            if case .failure(let error) = outcome, error.serverPrefix == "WRONGTYPE" { continue }
            texts += (try outcome.get().array ?? []).compactMap(\.text).filter { !$0.isEmpty }
        }
        return texts
    }

    private func pin(_ names: [String]) async throws(RedisError) {
        guard !names.isEmpty else { return }
        let hashes: [RedisArgument] = names.map { RedisArgument(String(PartitionLayout.hash($0))) }
        let key: RedisArgument = RedisArgument(target.configuration.key(PartitionLayout.pinnedKey))
        try await target.send(RedisCommand("SADD", arguments: [key] + hashes).idempotent)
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
