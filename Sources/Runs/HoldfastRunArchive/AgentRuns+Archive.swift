public import HoldfastJobs
import HoldfastLocks
public import HoldfastRedis
import HoldfastRuntime

/// Numbers of runs, and of threads with a memory or with checkpoints.
package struct ArchiveCounts: Sendable, Hashable {
    package var runs: Int = 0
    package var threads: Int = 0

    package init() {}

    mutating func add(_ count: Int, of kind: ArchiveKind) {
        if kind == .run { runs += count } else { threads += count }
    }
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
        var interval: Duration = Self.longestArchivePause
        var pause: Duration = .zero
        repeat {
            do throws(RunError) {
                let (archive, start): (PostgresArchive, Instant) = (try requiredArchive(), runtime.now)
                if start >= nextPruning {
                    let moveAfter: Duration = try await archive.open(store.partitions.all).state.moveAfter
                    interval = min(max(moveAfter / 4, .seconds(1)), Self.longestArchivePause)
                    try await archive.prune()
                    try await archive.expireSecrets()
                    nextPruning = start.advanced(by: Self.pruneInterval)
                }
                let moved: ArchiveCounts = try await moveLeased(to: archive, lease: interval)
                // Many runs may have to stay, such as the children of live runs. Passing them must not load the store.
                let relief: Duration = min(start.duration(to: runtime.now) * 20, Self.pruneInterval)
                pause = moved == ArchiveCounts() ? max(interval, relief) : interval
            } catch {
                let server: ServerWaits.Server = [.server, .settings].contains(error.redis?.source) ? .store : .archive
                if !Task.isCancelled { ServerWaits.note(server, "\(error)", runtime) }
                pause = Self.longestArchivePause
            }
        } while (try? await runtime.sleep(for: pause)) != nil
    }

    /// Moves the items that have rested so long, and deletes what has expired in the archive.
    /// - Parameter rest: Nil stands for the archive's setting.
    package func archive(
        after rest: Duration?, progress: @escaping @Sendable (ArchiveCounts) -> Void = { _ in }
    ) async throws(RunError) -> ArchiveCounts {
        let archive: PostgresArchive = try requiredArchive()
        // All partitions must know of the archive before one of them moves a run, whose id any other could start.
        let (state, sessions) = try await archive.open(store.partitions.all, hasItems: true)
        let moved: ArchiveCounts = try await move(
            sessions, to: archive, state.id, after: rest ?? state.moveAfter, progress)
        try await archive.prune()
        try await archive.expireSecrets()
        return moved
    }

    /// Makes the archive's tables, if the store has no archive yet.
    package func makeArchive() async throws(RunError) {
        let archive: PostgresArchive = try requiredArchive()
        if try await archive.inspect(store.partitions.all).state == nil { try await archive.upgrade() }
    }

    /// Nil changes nothing. Workers learn of a change within a minute.
    package func configureArchive(
        moveAfter: Duration?, keepFor: Retention?, keepSecretsFor: Retention?
    ) async throws(RunError) {
        let archive: PostgresArchive = try requiredArchive()
        _ = try await archive.open(store.partitions.all)
        try await archive.configure(moveAfter: moveAfter, keepFor: keepFor, keepSecretsFor: keepSecretsFor)
    }

    /// Gives the archive to this store alone, and accepts what either of them has lost.
    /// - Returns: the items for which the archive's later state has replaced that of the store.
    package func attachArchive() async throws(RunError) -> ArchiveCounts {
        let replaced: ArchiveCounts = try await requiredArchive().attach(store.partitions.all)
        Audit.record(.attach, run: nil, ["runs": "\(replaced.runs)"])
        return replaced
    }

    /// Lets the store forget its archive, whose runs are then gone for it.
    /// - Returns: whether it had one.
    package func detachArchive() async throws(RunError) -> Bool {
        try await store.partitions.concurrentMap { part throws(RunError) in
            try await part.callOnce(ArchiveScripts.detach, []).integer == 1
        }.contains(true)
    }

    func requiredArchive() throws(RunError) -> PostgresArchive {
        guard store.first.hasArchiveURL else {
            throw .invalid("this process has no archive: give a postgresql:// URL with --archive or HOLDFAST_ARCHIVE")
        }
        return try PostgresArchive(of: store.first)
    }

    /// - Parameter lease: A worker leaves a partition alone for so long after another one has begun with it.
    private func moveLeased(to archive: PostgresArchive, lease: Duration) async throws(RunError) -> ArchiveCounts {
        let areOwn: [Bool] = try await store.partitions.concurrentMap { part throws(RunError) in
            try await part.callOnce(ArchiveScripts.lease, [RedisArgument(lease.milliseconds)]).integer == 1
        }
        guard areOwn.contains(true) else { return ArchiveCounts() }
        var (state, sessions) = try await archive.open(store.partitions.all)
        if state.isUnused {
            // The first move stops all processes without the URL, so a deployment gets the time to give it to them.
            let wait: Int64 = Int64(state.moveAfter.milliseconds)
            guard sessions.allSatisfy({ $0.now - wait >= $0.since }) else { return ArchiveCounts() }
        }
        if !sessions.allSatisfy(\.hasMoved) {
            (state, sessions) = try await archive.open(store.partitions.all, hasItems: true)
        }
        let own: [PostgresArchive.Session] = zip(sessions, areOwn).filter(\.1).map(\.0)
        return try await move(own, to: archive, state.id, after: state.moveAfter) { _ in }
    }

    private func move(
        _ sessions: [PostgresArchive.Session], to archive: PostgresArchive, _ id: String, after rest: Duration,
        _ progress: @escaping @Sendable (ArchiveCounts) -> Void
    ) async throws(RunError) -> ArchiveCounts {
        var moved: ArchiveCounts = ArchiveCounts()
        for session in sessions {
            let cutoff = WallTime(microseconds: (session.now + 1 - Int64(rest.milliseconds)) * 1000)
            let mover = ArchiveMover(session: session, archive: archive, archiveID: id, cutoff: cutoff)
            try await mover.moveAll { kind, count in
                moved.add(count, of: kind)
                progress(moved)
            }
        }
        return moved
    }
}
