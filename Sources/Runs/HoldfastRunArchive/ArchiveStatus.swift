package import HoldfastJobs
import HoldfastPostgres
import HoldfastRedis
import HoldfastRuntime
package import HoldfastValues

/// An item that stays in the store, because it cannot be read there or the archive refuses it.
package struct StuckItem: Sendable, Hashable, CustomStringConvertible {
    package let kind: ArchiveKind
    package let name: String
    package let reason: String

    package var description: String { "the \(kind) \(name) cannot move to the archive: \(reason)" }
}

/// What the store still has to give to its archive.
package struct ArchiveBacklog: Sendable {
    /// The ended runs in the store, and those of them that are old enough to move.
    package var endedRuns: Int = 0
    package var dueRuns: Int = 0
    /// The due runs that no mover has looked at, and for how long the oldest of them has been due. The others must
    /// stay, such as the children of live runs.
    package var waitingRuns: Int = 0
    package var delay: Duration = .zero
    /// The deletions that have not reached the archive yet.
    package var pendingDeletions: Int = 0
    package var stuckCount: Int = 0
    /// Up to ten of each partition.
    package var stuck: [StuckItem] = []
}

/// The settings of the archive, what it has, and what is still to move.
package struct ArchiveStatus: Sendable {
    /// Without its password.
    package var url: String = ""
    /// Why the archive cannot be used. Only the backlog is known then.
    package var failure: RedisError?
    package var isReplica: Bool = false
    package var moveAfter: Duration = ArchiveState.usualMoveAfter
    /// Nil if it keeps its items for ever.
    package var keepFor: Duration?
    /// Nil if it is from 0.3.0, and its operator has not chosen an age. It then keeps them for ever.
    package var keepSecretsFor: Retention?
    package var archivedRuns: Int = 0
    package var backlog: ArchiveBacklog = ArchiveBacklog()

    /// Whether it answers, but it or the store has lost writes, or it serves another store.
    package var isOutOfStep: Bool { failure?.code == .handshakeRefused }
}

extension AgentRuns {
    /// Looks at the archive, and changes nothing.
    /// - Parameter patience: An archive that takes longer counts as away.
    /// - Returns: nil if neither this process nor the store has an archive.
    /// - Throws: `store` if the store itself fails.
    package func archiveStatus(patience: Duration = .seconds(60)) async throws(RunError) -> ArchiveStatus? {
        guard try await store.partitions.anyAvailable().hasArchive() else { return nil }
        var status: ArchiveStatus = ArchiveStatus()
        do throws(RunError) {
            let archive: PostgresArchive = try PostgresArchive(of: store.first)
            status.url = archive.url.description
            let (state, count) = try await inspect(archive, patience: patience)
            status.isReplica = state.isReplica
            status.moveAfter = state.moveAfter
            status.keepFor = state.keepFor
            status.keepSecretsFor = state.keepSecretsFor
            status.archivedRuns = count
        } catch {
            guard let failure = error.redis, failure.source == .archive else { throw error }
            status.failure = failure
        }
        status.backlog = try await backlog(moveAfter: status.moveAfter)
        return status
    }

    private func inspect(
        _ archive: PostgresArchive, patience: Duration
    ) async throws(RunError) -> (ArchiveState, runs: Int) {
        let clock: LiveRuntime = LiveRuntime()
        let outcome: Raced<Result<(ArchiveState, runs: Int), RunError>> = await clock.race(
            until: clock.now.advanced(by: patience)
        ) {
            do throws(RunError) {
                guard let state = try await archive.inspect(await store.partitions.readable()).state else {
                    return .success((ArchiveState(), 0))
                }
                return .success((state, try await archive.runs(matching: RunFilter(), in: store).count() ?? 0))
            } catch { return .failure(error) }
        }
        if outcome.isLate, case .failure(let error) = outcome.value, error.redis?.source == .archive {
            throw archive.failure(.timedOut, "the archive has not answered within \(patience)")
        }
        return try outcome.value.get()
    }

    private func backlog(moveAfter: Duration) async throws(RunError) -> ArchiveBacklog {
        let cutoff: Int64 = client.runtime.wallTime.microseconds / 1000 - Int64(moveAfter.milliseconds)
        let parts: [ArchiveBacklog] = try await store.partitions.gather { part throws(RunError) in
            try await part.backlog(before: cutoff)
        }
        return parts.reduce(into: ArchiveBacklog()) { all, part in
            all.endedRuns += part.endedRuns
            all.dueRuns += part.dueRuns
            all.waitingRuns += part.waitingRuns
            all.delay = max(all.delay, part.delay)
            all.pendingDeletions += part.pendingDeletions
            all.stuckCount += part.stuckCount
            all.stuck += part.stuck
        }
    }
}

extension RunStore {
    /// - Parameter cutoff: Runs that ended before this time are due, in milliseconds.
    fileprivate func backlog(before cutoff: Int64) async throws(RunError) -> ArchiveBacklog {
        func sum(_ commands: [RedisCommand]) async throws(RunError) -> Int {
            try await read(all: commands).reduce(0) { $0 + Int($1.integer ?? 0) }
        }
        let ended: [RedisArgument] = RunStatus.allCases.filter(\.isOver).map { RedisArgument(key(.runs, $0.rawValue)) }
        let stuckKey = RedisArgument(key(.archive, "stuck"))
        let notes: [RedisReply] = try await read(all: [
            RedisCommand("HGET", archiveKey, "swept"), RedisCommand("HLEN", stuckKey),
            RedisCommand("HRANDFIELD", stuckKey, 10, "WITHVALUES"),
        ])
        let swept: RedisArgument = RedisArgument(notes[0].integer ?? 0)
        let end: RedisArgument = RedisArgument(cutoff)
        var backlog: ArchiveBacklog = ArchiveBacklog()
        backlog.endedRuns = try await sum(ended.map { RedisCommand("ZCARD", $0) })
        backlog.dueRuns = try await sum(ended.map { RedisCommand("ZCOUNT", $0, 0, end) })
        backlog.waitingRuns = try await sum(ended.map { RedisCommand("ZCOUNT", $0, swept, end) })
        backlog.pendingDeletions = try await sum(
            ArchiveKind.allCases.map { RedisCommand("ZCOUNT", overridesKey($0), "-inf", "(0") })
        let oldest: [RedisReply] = try await read(
            all: ended.map { RedisCommand("ZRANGEBYSCORE", $0, swept, end, "WITHSCORES", "LIMIT", 0, 1) })
        backlog.delay = .milliseconds(cutoff - (oldest.compactMap { $0.array?.last?.integer }.min() ?? cutoff))
        backlog.stuckCount = Int(notes[1].integer ?? 0)
        let texts: [String] = (notes[2].array ?? []).map { $0.text ?? "" }
        backlog.stuck = stride(from: 0, to: texts.count - 1, by: 2).compactMap { index in
            let words: [Substring] = texts[index].split(separator: " ", maxSplits: 1)
            guard words.count == 2, let kind = ArchiveKind(rawValue: String(words[0])) else { return nil }
            return StuckItem(kind: kind, name: String(words[1]), reason: texts[index + 1])
        }
        return backlog
    }
}
