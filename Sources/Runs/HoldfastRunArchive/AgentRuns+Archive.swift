public import HoldfastJobs
import HoldfastLocks
import HoldfastPostgres
public import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// Numbers of runs, and of threads with a memory or with checkpoints.
package struct ArchiveCounts: Sendable, Hashable {
    package var runs: Int = 0
    package var threads: Int = 0

    package init() {}
}

/// The settings of the archive, what it has, and what is still to move.
package struct ArchiveStatus: Sendable {
    /// Without its password.
    package let url: String
    package let moveAfter: Duration
    /// Nil if it keeps its items for ever.
    package let keepFor: Duration?
    package let archivedRuns: Int
    /// The ended runs in the store, and those of them that are older than ``moveAfter``.
    package let endedRuns: Int
    package let dueRuns: Int
    /// The deletions that have not reached the archive yet.
    package let pendingDeletions: Int
}

extension AgentRuns {
    private static let longestArchivePause: Duration = .seconds(10)
    /// How often a process reads the archive's settings, and deletes what has expired there.
    private static let pruneInterval: Duration = .seconds(60)

    public init(_ client: RedisClient, keys: RQKeys = .standard) {
        self.init(store: PartitionedRunStore(client, keys: keys, archiveType: PostgresArchive.self))
    }

    /// Moves items as they become due, until its task is cancelled. Without an archive it returns at once.
    package func keepArchiving() async {
        guard store.first.hasArchiveURL else { return }
        let runtime: any Runtime = LiveRuntime()
        var nextPruning: Instant = runtime.now
        var pause: Duration = .zero
        repeat {
            do throws(RunError) {
                let (archive, start): (PostgresArchive, Instant) = (try await requiredArchive(), runtime.now)
                let settings: PostgresArchive.Settings = try await archive.settings(isFresh: start >= nextPruning)
                if start >= nextPruning {
                    try await archive.prune()
                    nextPruning = start.advanced(by: Self.pruneInterval)
                }
                pause = min(max(settings.moveAfter / 4, .seconds(1)), Self.longestArchivePause)
                let moved: ArchiveCounts = try await move(to: archive, after: settings.moveAfter, lease: pause) { _ in }
                // Many runs may have to stay, such as the children of live runs. Passing them must not load the store.
                let relief: Duration = min(start.duration(to: runtime.now) * 20, Self.pruneInterval)
                if moved == ArchiveCounts() { pause = max(pause, relief) }
            } catch {
                if !Task.isCancelled { ServerWaits.note(.archive, "\(error)", runtime) }
                // The next pass asks the archive before it reads runs for it.
                (pause, nextPruning) = (Self.longestArchivePause, runtime.now)
            }
        } while (try? await runtime.sleep(for: pause)) != nil
    }

    /// Moves the items that have rested so long, and deletes those that have expired in the archive.
    /// - Parameter rest: Nil stands for the archive's setting.
    package func archive(
        after rest: Duration?, progress: @escaping @Sendable (ArchiveCounts) -> Void = { _ in }
    ) async throws(RunError) -> ArchiveCounts {
        let archive: PostgresArchive = try await requiredArchive()
        let usual: Duration = try await archive.settings(isFresh: true).moveAfter
        let moved: ArchiveCounts = try await move(to: archive, after: rest ?? usual, lease: nil, progress)
        try await archive.prune()
        return moved
    }

    /// Nil changes nothing. Workers learn of a change within a minute.
    package func configureArchive(moveAfter: Duration?, keepFor: Retention?) async throws(RunError) {
        try await requiredArchive().configure(moveAfter: moveAfter, keepFor: keepFor)
    }

    package func archiveStatus() async throws(RunError) -> ArchiveStatus {
        let archive: PostgresArchive = try await requiredArchive()
        let settings: PostgresArchive.Settings = try await archive.settings(isFresh: true)
        let cutoff: Int64 = client.runtime.wallTime.microseconds / 1000 - Int64(settings.moveAfter.milliseconds)
        let counts: [[Int]] = try await store.partitions.concurrentMap { part throws(RunError) in
            try await archive.checkIsWhole(for: part)
            let ended: [RedisArgument] = RunStatus.allCases.filter(\.isOver).map {
                RedisArgument(part.key("runs", $0.rawValue))
            }
            var sums: [Int] = []
            for commands in [
                ended.map { RedisCommand("ZCARD", $0) },
                ended.map { RedisCommand("ZCOUNT", $0, 0, RedisArgument(cutoff)) },
                ArchiveKind.allCases.map { RedisCommand("ZCOUNT", part.overridesKey($0), "-inf", "(0") },
            ] { sums.append(try await part.read(all: commands).reduce(0) { $0 + Int($1.integer ?? 0) }) }
            return sums
        }
        func sum(_ index: Int) -> Int { counts.reduce(0) { $0 + $1[index] } }
        return ArchiveStatus(
            url: archive.url.description, moveAfter: settings.moveAfter, keepFor: settings.keepFor,
            archivedRuns: try await store.archivedRuns(matching: RunFilter())?.count() ?? 0, endedRuns: sum(0),
            dueRuns: sum(1), pendingDeletions: sum(2))
    }

    /// Gives the archive to this store, which has taken the place of another one. It also accepts lost commits.
    package func attachArchive() async throws(RunError) {
        try await PostgresArchive(of: client, prefix: keys.prefix)?.attach()
        for part in store.partitions.all { _ = try await part.send(RedisCommand("HDEL", part.archiveKey, "detached")) }
        let settings: PostgresArchive.Settings = try await requiredArchive().settings()
        _ = try await begin(settings, hasItems: settings.hasItems, lease: nil)
        for part in store.partitions.all { _ = try await part.send(RedisCommand("HDEL", part.archiveKey, "written")) }
    }

    /// Lets the store forget its archive, whose runs are then gone for it.
    /// - Returns: whether it had one.
    package func detachArchive() async throws(RunError) -> Bool {
        try await store.partitions.concurrentMap { part throws(RunError) in
            try await part.callOnce(ArchiveScripts.detach, []).integer == 1
        }.contains(true)
    }

    private func requiredArchive() async throws(RunError) -> PostgresArchive {
        guard let archive = try await store.partitions.anyAvailable().checkedArchive() as? PostgresArchive else {
            throw .invalid("there is no archive: give a postgresql:// URL with --archive or HOLDFAST_ARCHIVE")
        }
        return archive
    }

    /// All partitions must know of the archive before one of them moves a run, whose id any other could start.
    private func begin(
        _ settings: PostgresArchive.Settings, hasItems: Bool, lease: Duration?
    ) async throws(RunError) -> [[RedisReply]] {
        let arguments: [RedisArgument] = [
            RedisArgument(settings.id), hasItems ? 1 : 0, RedisArgument(lease?.milliseconds ?? 0),
        ]
        return try await store.partitions.concurrentMap { part throws(RunError) in
            try await part.callOnce(ArchiveScripts.begin, arguments).array ?? []
        }
    }

    /// - Parameter lease: A worker leaves a partition alone for so long after another one has begun with it.
    private func move(
        to archive: PostgresArchive, after rest: Duration, lease: Duration?,
        _ progress: @escaping @Sendable (ArchiveCounts) -> Void
    ) async throws(RunError) -> ArchiveCounts {
        let settings: PostgresArchive.Settings = try await archive.settings()
        let begun: [[RedisReply]] = try await begin(settings, hasItems: settings.hasItems || lease == nil, lease: lease)
        let moved: Mutex<ArchiveCounts> = Mutex(ArchiveCounts())
        for (part, reply) in zip(store.partitions.all, begun) where reply.count == 4 {
            try await archive.settings(recorded: reply[0].text ?? "")
            let cutoff: Int64 = (reply[1].integer ?? 0) + 1 - Int64(rest.milliseconds)
            // The first move stops all processes without the URL, so a deployment gets the time to give it to them.
            let isEarly: Bool = !settings.hasItems && cutoff <= reply[2].integer ?? 0
            if lease != nil, isEarly || reply[3].integer != 1 { continue }
            try await archive.checkIsWhole(for: part)
            let mover: ArchiveMover = ArchiveMover(
                store: part, archive: archive, archiveID: settings.id, cutoff: WallTime(microseconds: cutoff * 1000))
            try await mover.moveAll { kind, count in
                progress(
                    moved.withLock {
                        if kind == .run { $0.runs += count } else { $0.threads += count }
                        return $0
                    })
            }
        }
        return moved.withLock { $0 }
    }
}
