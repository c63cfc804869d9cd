import HoldfastRedis
import HoldfastRuntime

/// Moves the items of one partition that have rested long enough. Any number of movers may work at once.
struct ArchiveMover: Sendable {
    /// Redis serves nobody else while it reads a batch.
    private static let batch: Int = 100

    let store: RunStore
    let archive: PostgresArchive
    let archiveID: String
    /// Items move if they have rested since this time.
    let cutoff: WallTime

    /// - Parameter progress: Gets the kind and the number of the items of each batch.
    func moveAll(progress: (ArchiveKind, Int) -> Void) async throws(RunError) {
        try await store.settleTombstones()
        for status in RunStatus.allCases where status.isOver {
            let source: RedisArgument = RedisArgument(store.key("runs", status.rawValue))
            try await drain(source, of: .run, before: cutoff.microseconds / 1000, progress)
        }
        for kind in ArchiveKind.allCases {
            try await drain(store.overridesKey(kind), of: kind, before: cutoff.microseconds, progress)
        }
        try await store.settleTombstones()
    }

    /// - Parameter source: A sorted set of names by their times.
    private func drain(
        _ source: RedisArgument, of kind: ArchiveKind, before end: Int64, _ progress: (ArchiveKind, Int) -> Void
    ) async throws(RunError) {
        let isOverrides: Bool = source == store.overridesKey(kind)
        var skipped: Int = 0
        while true {
            let due: RedisReply = try await store.send(
                RedisCommand(
                    "ZRANGEBYSCORE", source, 0, RedisArgument("(\(end)"), "LIMIT", RedisArgument(skipped),
                    RedisArgument(Self.batch)))
            var names: [String] = (due.array ?? []).compactMap(\.text)
            if names.isEmpty { return }
            if kind == .map { names = try await postponeMapsInUse(names) }
            let replies: [RedisReply] = try await snapshot(names, of: kind, from: source)
            var snapshots: [PostgresArchive.Snapshot] = []
            for reply in replies { if let one = try PostgresArchive.Snapshot(reply) { snapshots.append(one) } }
            let moved: Int = snapshots.isEmpty ? 0 : try await move(snapshots, of: kind)
            skipped += replies.count { $0.integer == 0 } + (isOverrides ? 0 : snapshots.count - moved)
            if moved > 0 { progress(kind, moved) }
        }
    }

    private func snapshot(_ names: [String], of kind: ArchiveKind, from source: RedisArgument) async throws(RunError)
        -> [RedisReply]
    {
        let fixed: [RedisArgument] = [
            RedisArgument(archiveID), RedisArgument(kind.rawValue), RedisArgument(cutoff.microseconds), source,
        ]
        return try await store.callOnce(ArchiveScripts.snapshot, fixed + names.map { RedisArgument($0) }).array ?? []
    }

    /// - Returns: how many items have left the store.
    private func move(_ snapshots: [PostgresArchive.Snapshot], of kind: ArchiveKind) async throws(RunError) -> Int {
        let written: [PostgresArchive.Snapshot] = try await archive.write(snapshots, of: kind, in: store.index)
        // The clock of this partition may be behind that of another one, or behind its own past.
        let floor: Int64 =
            written.count == snapshots.count
            ? 0 : try await archive.floor(of: snapshots.map(\.item.name), kind, in: store.index)
        if kind == .run { try await offerCheckpoints(of: written) }
        let gone: [String] = try await evict(written, of: kind, floor: floor)
        if kind == .map { try await store.installation.unlist(archivedMaps: gone) }
        return gone.count
    }

    private func evict(
        _ snapshots: [PostgresArchive.Snapshot], of kind: ArchiveKind, floor: Int64
    ) async throws(RunError) -> [String] {
        let items: [RedisArgument] = snapshots.flatMap {
            [RedisArgument($0.item.name), RedisArgument($0.item.token), RedisArgument($0.digest)]
        }
        let reply: RedisReply = try await store.callOnce(
            ArchiveScripts.evict, [RedisArgument(kind.rawValue), RedisArgument(floor)] + items)
        return (reply.array ?? []).compactMap(\.text)
    }

    /// Maps from before the archive have no override, and only their runs lead to them.
    private func offerCheckpoints(of runs: [PostgresArchive.Snapshot]) async throws(RunError) {
        var offers: [Int: [RedisArgument]] = [:]
        for run in runs {
            var threads: [CheckpointThread: String] = run.item.checkpoints
            if threads.isEmpty, run.hadDefaultRetention, let name = run.item.record?.thread {
                for candidate in CheckpointThread.all(ofRunThread: name) { threads[candidate] = "" }
            }
            for (thread, token) in threads {
                offers[try await store.installation.map(thread.map).store.index, default: []] += [
                    RedisArgument(thread.map), RedisArgument(run.used),
                    RedisArgument(run.hadDefaultRetention ? token : ""),
                ]
            }
        }
        for (index, arguments) in offers {
            _ = try await store.installation.partitions.all[index].callOnce(ArchiveScripts.offer, arguments)
        }
    }

    /// - Returns: the maps whose threads have no active run.
    private func postponeMapsInUse(_ names: [String]) async throws(RunError) -> [String] {
        let areInUse: [Bool] = try await names.concurrentMap { name throws(RunError) in
            guard let thread = CheckpointThread(map: name) else { return false }
            // Only LangGraph's runs have the namespace in the name of their thread.
            for name in [thread.runThread, thread.name] {
                let owner: RunStore = try await store.installation.owning(thread: name)
                let active: RedisCommand = RedisCommand("HGET", RedisArgument(owner.key("thread", name)), "active")
                if try await !owner.send(active).isNull { return true }
            }
            return false
        }
        let busy: [RedisArgument] = zip(names, areInUse).filter(\.1).flatMap { [RedisArgument($0.0), "", ""] }
        if !busy.isEmpty { _ = try await store.callOnce(ArchiveScripts.offer, busy) }
        return zip(names, areInUse).filter { !$0.1 }.map(\.0)
    }
}
