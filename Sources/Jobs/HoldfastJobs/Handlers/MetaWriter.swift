import HoldfastRedis
import HoldfastRuntime
import Logging
import Synchronization

/// Saves the progress and other `meta` that handlers report. One round trip saves it for 100 executions of a worker, at
/// most four times a second, and once more before an outcome is recorded.
final class MetaWriter: Sendable {
    private let client: RedisClient
    private let keys: RQKeys
    private let logger: Logger
    private let wakeUp = WakeUp()
    private let dirty = Mutex(IdentityMap<UnsavedMeta>())

    static let interval: Duration = .milliseconds(250)
    /// How many executions are saved in one call.
    static let batch = 100

    init(client: RedisClient, keys: RQKeys, logger: Logger) {
        self.client = client
        self.keys = keys
        self.logger = logger
    }

    func mark(_ entry: UnsavedMeta) {
        let isFirst = dirty.withLock { entries in
            defer { entries[ObjectIdentifier(entry)] = entry }
            return entries.isEmpty
        }
        if isFirst { wakeUp.signal() }
    }

    /// Runs until the task is cancelled.
    func run() async {
        while !Task.isCancelled {
            await wakeUp.wait()
            while !Task.isCancelled {
                let entries = dirty.withLock { entries in
                    defer { entries = IdentityMap() }
                    return entries.values
                }
                if entries.isEmpty { break }
                // If Redis fails, `save` marks them again.
                for start in stride(from: 0, to: entries.count, by: Self.batch) {
                    let batch: [UnsavedMeta] = entries[start...].prefix(Self.batch).filter { $0.enterBatch() }
                    await save(batch)
                    for entry in batch { entry.leaveBatch() }
                }
                do { try await client.runtime.sleep(for: Self.interval) } catch { return }
            }
        }
    }

    /// Saves the rest before the execution's outcome is recorded. If that fails, the outcome does not wait for it.
    func flush(_ entry: UnsavedMeta) async {
        // A batch under way could overwrite the last values with older ones, or arrive after the outcome.
        await entry.close()
        if entry.isDirty { await save([entry]) }
        dirty.withLock { $0[ObjectIdentifier(entry)] = nil }
    }

    private func save(_ entries: [UnsavedMeta]) async {
        do {
            try await readBases(entries.filter { $0.base == nil })
            var arguments = [RedisArgument(keys.prefix)]
            for entry in entries {
                let values = entry.take()
                guard let base = entry.base, let meta = UnsavedMeta.merge(base, values),
                    meta.count <= NewJob.maximumMetaBytes
                else {
                    logger.warning("meta not saved: the stored value is not a JSON object, or the new one is too large")
                    continue
                }
                arguments += entry.address + [RedisArgument(meta)]
            }
            guard arguments.count > 1 else { return }
            try await client.run(JobScripts.saveMeta, keys: [], arguments: arguments, idempotent: true)
        } catch {
            logger.debug("meta not saved yet, trying again: \(error)")
            for entry in entries {
                entry.markUnsaved()
                mark(entry)
            }
        }
    }

    private func readBases(_ entries: [UnsavedMeta]) async throws(RedisError) {
        guard !entries.isEmpty else { return }
        let outcomes = try await client.pipeline(
            entries.map {
                RedisCommand("HGET", RedisArgument(keys.key(.job, $0.address[1].text)), JobRecordField.meta.argument)
                    .idempotent
            })
        for (entry, outcome) in zip(entries, outcomes) { entry.base = try outcome.get().bytes ?? [] }
    }
}

extension RedisArgument {
    fileprivate var text: String { String(decoding: bytes, as: UTF8.self) }
}
