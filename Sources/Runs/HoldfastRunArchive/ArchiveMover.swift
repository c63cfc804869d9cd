import HoldfastPostgres
import HoldfastRedis
import HoldfastRuntime
import Logging

/// Moves the items of one partition that have rested long enough. Any number of movers may work at once.
struct ArchiveMover: Sendable {
    /// Redis serves nobody else while it reads a batch.
    private static let batch: Int = 100

    let session: PostgresArchive.Session
    let archive: PostgresArchive
    let archiveID: String
    /// Items move if they have rested since this time.
    let cutoff: WallTime

    private var store: RunStore { session.store }

    /// - Parameter progress: Gets the kind and the number of the items of each batch.
    func moveAll(progress: (ArchiveKind, Int) -> Void) async throws(RunError) {
        try await store.settleTombstones()
        for status in RunStatus.allCases where status.isOver {
            let source = RedisArgument(store.key(.runs, status.rawValue))
            try await drain(source, of: .run, before: cutoff.microseconds / 1000, progress)
        }
        for kind in ArchiveKind.allCases {
            try await drain(store.overridesKey(kind), of: kind, before: cutoff.microseconds, progress)
        }
        try await store.settleTombstones()
        _ = try await store.callOnce(ArchiveScripts.note, [RedisArgument(cutoff.microseconds / 1000)])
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
            for (name, reply) in zip(names, replies) where reply.integer == nil {
                do throws(RunError) {
                    guard let one = try PostgresArchive.Snapshot(reply, of: kind) else {
                        throw .damaged(reply.text ?? "")
                    }
                    snapshots.append(one)
                } catch {
                    try await noteStuck(name, of: kind, because: "\(error)")
                    skipped += 1
                }
            }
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
        var commit: PostgresArchive.Commit
        switch try await archive.write(snapshots, of: kind, session) {
        case .success(let made): commit = made
        case .failure(let cause): return try await moveApart(snapshots, of: kind, after: cause)
        }
        while true {
            let keys: Set<Substring> = Set(commit.result.split(separator: " "))
            let written: [PostgresArchive.Snapshot] = snapshots.filter {
                keys.contains(PostgresArchive.key(kind, $0.item.name, in: store.index)[...])
            }
            // The clock of this partition may be behind that of another one, or behind its own past.
            let floor: Int64 =
                written.count == snapshots.count
                ? 0 : try await archive.floor(of: snapshots.map(\.item.name), kind, in: store.index)
            if kind == .run { try await offerCheckpoints(of: written) }
            if let gone = try await evict(written, of: kind, after: commit, floor: floor) {
                if kind == .map { try await store.installation.unlist(archivedMaps: gone) }
                return gone.count
            }
            commit = try await archive.confirm(snapshots, of: kind, session)
        }
    }

    /// Finds the items for which the archive has refused a batch, and moves the others.
    private func moveApart(
        _ snapshots: [PostgresArchive.Snapshot], of kind: ArchiveKind, after cause: PostgresError
    ) async throws(RunError) -> Int {
        // If it also refuses an empty batch, no item is to blame.
        guard case .success = try await archive.write([], of: kind, session) else { throw archive.failure(cause) }
        guard snapshots.count > 1 else {
            try await noteStuck(snapshots[0].item.name, of: kind, because: "the archive refuses it: \(cause.message)")
            return 0
        }
        let half: Int = snapshots.count / 2
        return try await move(Array(snapshots[..<half]), of: kind) + move(Array(snapshots[half...]), of: kind)
    }

    private func noteStuck(_ name: String, of kind: ArchiveKind, because reason: String) async throws(RunError) {
        let item: StuckItem = StuckItem(kind: kind, name: name, reason: String(reason.prefix(300)))
        _ = try await store.callOnce(
            ArchiveScripts.note, [RedisArgument("\(kind) \(name)"), RedisArgument(item.reason)])
        Logger(label: "holdfast").warning("\(item)")
    }

    /// - Returns: the names of the deleted items; nil if the store cannot confirm the commit.
    private func evict(
        _ snapshots: [PostgresArchive.Snapshot], of kind: ArchiveKind, after commit: PostgresArchive.Commit,
        floor: Int64
    ) async throws(RunError) -> [String]? {
        let items: [RedisArgument] = snapshots.flatMap {
            [RedisArgument($0.item.name), RedisArgument($0.item.token), RedisArgument($0.digest)]
        }
        let fixed: [RedisArgument] = commit.arguments + [RedisArgument(kind.rawValue), RedisArgument(floor)]
        return try await store.callOnce(ArchiveScripts.evict, fixed + items).array?.compactMap(\.text)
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
                let active = RedisCommand("HGET", RedisArgument(owner.key(.thread, name)), "active")
                if try await !owner.send(active).isNull { return true }
            }
            return false
        }
        let busy: [RedisArgument] = zip(names, areInUse).filter(\.1).flatMap { [RedisArgument($0.0), "", ""] }
        if !busy.isEmpty { _ = try await store.callOnce(ArchiveScripts.offer, busy) }
        return zip(names, areInUse).filter { !$0.1 }.map(\.0)
    }
}
