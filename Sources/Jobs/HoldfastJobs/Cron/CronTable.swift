public import HoldfastRedis
import HoldfastRuntime

/// The cron entries in Redis with one key prefix. A ``CronScheduler`` enqueues their jobs.
///
/// A value without resources of its own.
public struct CronTable: Sendable {
    public let client: RedisClient
    public let keys: RQKeys

    /// How many entries a table may have.
    public static let maximumEntries = 10_000

    public init(client: RedisClient, keys: RQKeys = .standard) {
        self.client = client
        self.keys = keys.on(client)
    }

    var partitions: Partitions<JobPartition> { JobPartition.all(of: client, keys) }

    /// Adds an entry, or replaces the one with its name. If the schedule has not changed, the due time stays the same,
    /// so a missed tick is made up for.
    /// - Throws: ``JobsError`` with `invalid` (also when the table is full), `unreadable`, `tooLarge` or `redis`.
    public func define(_ entry: CronEntry) async throws(JobsError) {
        let json = try StoredCronEntry.json(entry)
        try await JobsError.wrapping { () async throws(RedisError) in _ = try await client.recordLayout() }
        // A tick enqueues in the entry's own partition, so the entry goes where its job must.
        let target: RedisClient = try await client.partition(owning: [entry.job.options]) ?? client.partitions[0]
        _ = try await partitions.all.filter { $0.client !== target }.concurrentMap { other throws(JobsError) in
            try await other.remove(entry: entry.name)
        }
        let part = partitions[target]
        try await JobsError.wrapping { () async throws(RedisError) in
            try await StoreFormat(part.client, part.keys).migrate()
        }
        try await part.define(entry, json: json)
    }

    /// Removes an entry. Jobs that are already enqueued stay.
    /// - Returns: whether there was one.
    @discardableResult
    public func remove(_ name: String) async throws(JobsError) -> Bool {
        try await partitions.concurrentMap { part throws(JobsError) in try await part.remove(entry: name) }
            .contains(true)
    }

    /// Stops the ticks of an entry until ``resume(_:)``, also if it is defined again meanwhile.
    /// - Returns: whether there is such an entry.
    @discardableResult
    public func pause(_ name: String) async throws(JobsError) -> Bool { try await set(name, isPaused: true) }

    /// Lets a paused entry tick again from its next time on. The times in between are not made up for.
    /// - Returns: whether there is such an entry.
    @discardableResult
    public func resume(_ name: String) async throws(JobsError) -> Bool { try await set(name, isPaused: false) }

    private func set(_ name: String, isPaused: Bool) async throws(JobsError) -> Bool {
        guard let entry = try await definition(of: name) else { return false }
        return try await partitions.concurrentMap { part throws(JobsError) in
            let due: String = Self.seconds(entry.schedule.next(after: try await part.cronTime()))
            let arguments = JobScripts.CronPause.arguments {
                switch $0 {
                case .name: RedisArgument(name)
                case .pauses: isPaused ? 1 : 0
                case .due: RedisArgument(due)
                }
            }
            return try await JobsError.wrapping { () async throws(RedisError) in
                try await part.client.run(
                    JobScripts.cronPause, keys: [], arguments: [RedisArgument(part.keys.prefix)] + arguments,
                    idempotent: true)
            }.integer == 1
        }.contains(true)
    }

    /// All entries, sorted by name. They are read in pages; entries that others add or remove meanwhile may be missing.
    /// - Throws: ``JobsError`` with `redis`, or `unreadable` if an entry cannot be read.
    public func entries() async throws(JobsError) -> [StoredCronEntry] {
        try await partitions.gather { part throws(JobsError) in try await part.entries() }.joined()
            .sorted { $0.name < $1.name }
    }

    /// The entry with this name, without its times. It reads no other entry.
    /// - Throws: ``JobsError`` with `redis`, or `unreadable` if the entry cannot be read.
    package func definition(of name: String) async throws(JobsError) -> StoredCronEntry? {
        let replies: [RedisReply] = try await ask { RedisCommand("HGET", $0, RedisArgument(name)) }
        guard let json = replies.compactMap(\.text).first else { return nil }
        return try StoredCronEntry(name: name, json: json, due: nil)
    }

    /// The names of all entries, also of those that cannot be read.
    package func names() async throws(JobsError) -> [String] {
        try await ask { RedisCommand("HKEYS", $0) }.flatMap { $0.array ?? [] }.compactMap(\.text)
    }

    package func contains(_ name: String) async throws(JobsError) -> Bool {
        try await ask { RedisCommand("HEXISTS", $0, RedisArgument(name)) }.contains { $0.integer == 1 }
    }

    /// The replies of all partitions to a command about the key of the entries.
    private func ask(_ command: @escaping @Sendable (RedisArgument) -> RedisCommand) async throws(JobsError)
        -> [RedisReply]
    {
        try await partitions.concurrentMap { part throws(JobsError) in
            try await part.send(command(RedisArgument(part.keys.key(.cron))))
        }
    }

    /// Whole Unix seconds; '' for never.
    static func seconds(_ time: WallTime?) -> String { time.map { String($0.microseconds / 1_000_000) } ?? "" }

    static func time(_ seconds: String) -> WallTime? {
        guard let number = Double(seconds), abs(number) < 1e12 else { return nil }
        return WallTime(microseconds: Int64((number * 1e6).rounded()))
    }
}

extension JobPartition {
    /// The server's time, as its scripts see it.
    fileprivate func cronTime() async throws(JobsError) -> WallTime {
        try await JobsError.wrapping { () async throws(RedisError) in try await client.time() }
            .advanced(by: (client.runtime as? TestClock)?.skipped ?? .zero)
    }

    fileprivate func define(_ entry: CronEntry, json: [UInt8]) async throws(JobsError) {
        let due = entry.schedule.next(after: try await cronTime())
        let arguments = JobScripts.CronDefine.arguments {
            switch $0 {
            case .name: RedisArgument(entry.name)
            case .entry: RedisArgument(json)
            case .due: RedisArgument(CronTable.seconds(due))
            case .mostEntries: RedisArgument(CronTable.maximumEntries)
            }
        }
        let reply = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.run(
                JobScripts.cronDefine, keys: [], arguments: [RedisArgument(keys.prefix)] + arguments, idempotent: true)
        }
        guard reply.integer == 1 else {
            throw JobsError(.invalid, "the table is full with \(CronTable.maximumEntries) cron entries: remove some")
        }
    }

    fileprivate func remove(entry name: String) async throws(JobsError) -> Bool {
        let reply = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.run(
                JobScripts.cronRemove, keys: [], arguments: [RedisArgument(keys.prefix), RedisArgument(name)])
        }
        return reply.integer == 1
    }

    fileprivate func entries() async throws(JobsError) -> [StoredCronEntry] {
        var entries: [String: StoredCronEntry] = [:]
        let paused: Set<String> = Set(
            try await send(RedisCommand("SMEMBERS", RedisArgument(keys.key(.cronPaused)))).array?
                .compactMap(\.text) ?? [])
        var cursor = "0"
        repeat {
            let reply = try await send(
                RedisCommand("HSCAN", RedisArgument(keys.key(.cron)), RedisArgument(cursor), "COUNT", 500))
            guard let parts = reply.array, parts.count == 2, let next = parts[0].text else {
                throw JobsError(.unreadable, "HSCAN answered \(reply)")
            }
            cursor = next
            let page = HashFields.read(parts[1]).mapValues { String(decoding: $0, as: UTF8.self) }
            let names = Array(page.keys)
            let due = try await times(keys.key(.cronTimes), names)
            let last = try await times(keys.key(.cronJobs), names)
            for (index, name) in names.enumerated() {
                entries[name] = try StoredCronEntry(
                    name: name, json: page[name] ?? "", due: due[index], lastEnqueued: last[index])
                entries[name]?.isPaused = paused.contains(name)
            }
        } while cursor != "0"
        return Array(entries.values)
    }

    /// The scores of these members in a sorted set, as times.
    private func times(_ key: String, _ names: [String]) async throws(JobsError) -> [WallTime?] {
        if names.isEmpty { return [] }
        let scores =
            try await send(
                RedisCommand("ZMSCORE", arguments: [RedisArgument(key)] + names.map { RedisArgument($0) })
            ).array ?? []
        return names.indices.map { $0 < scores.count ? scores[$0].text.flatMap(CronTable.time) : nil }
    }
}
