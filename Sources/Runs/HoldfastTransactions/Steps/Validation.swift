import HoldfastAgents
import HoldfastRuntime

/// The repetitions of an author's strict reads within one write, as in Python's `_validation.py`.
///
/// A write with strict reads has five steps in both languages:
///
/// 1. It repeats its author's reads. If a result differs, that is a conflict, and the function is not called.
/// 2. It calls the function, and makes deferred constraints immediate.
/// 3. It repeats the reads, and keeps the new results, so that the author's own change is no conflict later.
/// 4. It takes the database's commit lock. Writes at SERIALIZABLE share that advisory lock, and others hold it alone.
/// 5. It repeats the reads on its second connection, which sees only committed data. If all are unchanged, it commits.
///
/// If the function fails, the write makes that last check too, so a changed read gives a conflict and not the error.
/// A repeated read waits at most 1 s for a table, as behind a migration, and at most 10 s may pass between step 4 and
/// the commit. Beyond either bound, the write rolls back and is tried again.
final class Validation {
    /// The engine does not let the transaction commit. It finds out why, and may then ask for this attempt again.
    struct Unconfirmed: Error { let names: [String] }

    private let step: ToolContext
    private let reads: StrictReads
    private let runtime: any Runtime
    private let tags: [String: String]
    /// The tags of this database. Nil until a try has reached it.
    private var own: [String: String]?
    /// Whether the first check precedes the transaction, because a try has lost a race with its old snapshot.
    private(set) var checksAhead = false
    /// The time for one round of repetitions. PostgreSQL ends a write that waits longer for its last check.
    private var limit = Duration.seconds(10)
    private var hasOverrun = false

    /// Nil if the author has no strict reads.
    init?(_ step: ToolContext, reads: StrictReads, runtime: any Runtime) {
        self.step = step
        self.reads = reads
        self.runtime = runtime
        tags = StrictRead.tags(of: step)
        if tags.isEmpty { return nil }
    }

    func noteLostRace() { checksAhead = own != nil }

    func beforeTransaction() async throws {
        guard checksAhead, let own else { return }
        let results = try await reads.repeated(own, explains: false, step: step)
        try confirm(results.compactMapValues { if case .result(let digest, _) = $0 { digest } else { nil } })
    }

    /// A stale decision does not reach the function. At SERIALIZABLE, PostgreSQL also learns of the reads here.
    func beforeFunction(_ link: Link, database: String, idleLimit: Double?) async throws {
        if checksAhead { return }
        own = tags.filter { StrictRead.database(of: $0.value) == database }
        limit = idleLimit.flatMap { $0 > 0 ? .seconds($0) : nil } ?? limit
        try confirm(try await round(on: link, goesOn: true))
    }

    /// Returns the tags that the write has changed, so that they are no conflict for its own author.
    func afterFunction(_ link: Link) async throws -> [String: String] {
        changed(try await round(on: link, goesOn: true))
    }

    /// PostgreSQL can put only those writes in order that have made their first check inside. Others commit alone.
    func lockCommit(_ link: Link) async throws {
        try await link.run(
            checksAhead ? "SELECT pg_advisory_xact_lock(hashtext('holdfast.commit'))" : "SELECT holdfast.lock_commit()")
    }

    /// The second connection sees what others have committed while the function ran or waited for a lock.
    func beforeCommit(_ checker: Link) async throws {
        try await checker.ask("begin_check()")
        try confirm(try await round(on: checker, goesOn: false))
    }

    /// Repeats each read once. A round that overruns ends the try, and the second one ends the attempt.
    private func round(on link: Link, goesOn: Bool) async throws -> [String: String] {
        var digests: [String: String] = [:]
        var times: [String: Duration] = [:]
        var round = ReadRound(of: own?.count ?? 0, on: link, goesOn: goesOn)
        let end = runtime.now.advanced(by: limit)
        for (name, tag) in (own ?? [:]).sorted(by: { $0.key < $1.key }) where runtime.now < end {
            let start = runtime.now
            do { digests[name] = try await reads.digest(of: tag, in: &round) } catch let error as SQLError {
                // PostgreSQL also ends a transaction in which a function computes for that long.
                if error.isLockTimeout || runtime.now < end { throw error }
            }
            times[name] = start.duration(to: runtime.now)
        }
        guard runtime.now >= end, let slowest = times.max(by: { $0.value < $1.value })?.key else {
            try await round.end()
            return digests
        }
        // The worker may only have been paused.
        defer { hasOverrun = true }
        if hasOverrun, !step.allowsCommit([slowest: .slow]) { throw Unconfirmed(names: []) }
        throw Write.Unprepared()
    }

    private func confirm(_ digests: [String: String]) throws(Unconfirmed) {
        var results = digests.mapValues { RepeatedRead.result(digest: $0) }
        for name in tags.keys where own?[name] == nil { results[name] = .elsewhere }
        guard step.allowsCommit(results) else { throw Unconfirmed(names: Array(changed(digests).keys)) }
    }

    private func changed(_ digests: [String: String]) -> [String: String] {
        tags.reduce(into: [:]) { changed, read in
            let tag = digests[read.key].map { StrictRead.tag(read.value, withResult: $0) }
            if tag != read.value { changed[read.key] = tag }
        }
    }
}
