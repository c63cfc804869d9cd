import HoldfastRuntime

/// The claims of an adapter about the library behind it.
struct LockLibrary: Sendable, Hashable {
    var name: String
    var issuesTokens: Bool
    var extends: Bool
    var waits: Bool
    var hasSharedLocks: Bool
    var hasSemaphores: Bool
    /// Whether a lock lasts as long as its holder's connection, instead of a lease.
    var isSession: Bool
    var longestLease: Duration?
    var shortestLease: Duration?
    var hasLocalRivals: Bool

    /// - Parameter answer: The answer to `open`.
    init(_ answer: AdapterReply.Answer) {
        name = answer.library ?? ""
        issuesTokens = answer.tokens ?? false
        isSession = answer.session ?? false
        extends = answer.extends == true && !isSession
        waits = answer.waits ?? false
        hasSharedLocks = answer.shared ?? false
        hasSemaphores = answer.semaphores ?? false
        longestLease = answer.longestLease.map { .milliseconds($0) }
        shortestLease = answer.shortestLease.map { .milliseconds($0) }
        hasLocalRivals = answer.localRivals ?? false
    }

    /// Each scene waits for the end of a lease, and must fit into one.
    func checkLeases() throws(ChaosError) {
        guard let shortestLease else { return }
        guard shortestLease <= .seconds(5), longestLease ?? .seconds(60) >= max(shortestLease, .seconds(1)) else {
            throw ChaosError(
                "a fixed lease must be 1 to 5 s, and min_ttl_ms at most 5000 and not above max_ttl_ms: configure such "
                    + "a lease for the test")
        }
    }

    /// The features that cannot be tested, because the adapter does not have them.
    var limits: [String] {
        let missing: [String] = [
            ("extension", extends || isSession), ("blocking acquisition", waits), ("shared locks", hasSharedLocks),
            ("semaphores", hasSemaphores), ("fencing tokens", issuesTokens),
            ("rivals in one process", hasLocalRivals),
        ].filter { !$0.1 }.map(\.0)
        return missing.isEmpty ? [] : ["what the adapter does not have: \(missing.joined(separator: ", "))"]
    }

    /// The time until which the holder relies on a grant. An impossible time is an error of the adapter, not a verdict
    /// about the library.
    func end(
        of grant: AdapterReply.Answer, ttl: Duration, asked: Instant, now: Instant, needsToken: Bool
    ) throws -> Instant {
        if needsToken, issuesTokens, grant.token == nil {
            throw AdapterProcess.Broken(description: "the adapter says that it issues tokens, and granted without one")
        }
        if isSession { return now.advanced(by: .seconds(3600)) }
        guard let until = grant.until.map(Instant.init(nanoseconds:)) else { return asked.advanced(by: ttl) }
        guard until >= asked, until <= now.advanced(by: ttl * 6 / 5) else {
            throw AdapterProcess.Broken(
                description: "until_ns \(until.nanoseconds) is no moment of this lease: it is CLOCK_BOOTTIME in ns, "
                    + "which was \(asked.nanoseconds) when the lock was asked for \(ttl.milliseconds) ms. If the "
                    + "library has a fixed lease or a least one, declare fixed_ttl_ms or min_ttl_ms in a Python "
                    + "adapter, or else answer open with min_ttl_ms and max_ttl_ms")
        }
        return until
    }
}
