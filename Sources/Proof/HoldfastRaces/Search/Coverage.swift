import HoldfastTerminal

/// Counts what a search has tried, so that a pass can say what it is worth.
struct Coverage: Sendable {
    /// All interleavings with at most so many switches were run.
    var switches: Int = 0
    var isExhaustive: Bool = false
    var isReplay: Bool = false
    var hasUnrepeatableFinding: Bool = false
    private(set) var runs: Int = 0
    private(set) var expiryRuns: Int = 0
    private var silentRuns: Int = 0
    private var hasOverlap: Bool = false
    private var hasPolling: Bool = false
    private var failedRuns: Int = 0
    private var firstError: String?

    mutating func add(_ run: RunRecord, of plan: Interleaving) {
        runs += 1
        if plan.expires { expiryRuns += 1 }
        if !run.silences.isEmpty { silentRuns += 1 }
        if run.isInterleaved { hasOverlap = true }
        if run.stepsUntilPolling != nil { hasPolling = true }
        guard let error = run.error(of: .a) ?? run.error(of: .b) else { return }
        failedRuns += 1
        firstError = firstError ?? error
    }

    func requireOverlap() throws(RaceError) {
        if hasOverlap || silentRuns == 0 { return }
        throw RaceError(
            "the callers never overlapped, because one waited for the other outside of the servers. They may share a "
                + "mutex, a single connection or a blocked event loop. Give each its own, or test two processes with "
                + "'holdfast verify race'")
    }

    /// Describes the extent of the search and its gaps, in sentences.
    func notes(_ baseline: Baseline) -> [String] {
        let servers = Set(baseline.runs.values.flatMap(\.events).compactMap(\.server))
        let states = Set(baseline.runs.values.map(\.state))
        let notes: [String?] = [
            reach, leases(baseline),
            servers == [.postgres] ? "No command to Redis was seen." : nil,
            servers.contains(.postgres) ? nil : "No command to PostgreSQL was seen.",
            states.count == 1 && baseline.runs[[]]?.state?.value != nil
                ? "The observed state is the same without the callers. Check that it shows their work." : nil,
            firstError.map { "A caller failed in \(failedRuns.counted("run")), first with: \($0.beginning(200))" },
            hasPolling ? "A caller polled for the other. It was not kept waiting until a timeout of its own." : nil,
            silentRuns == 0
                ? nil
                : "In \(silentRuns.counted("run")) a caller was silent, as if it waited for a message or a mutex, and "
                    + "the other one went on.",
        ]
        return notes.compactMap(\.self)
    }

    private var reach: String {
        if isReplay { return "Only the named interleaving was run." }
        if isExhaustive { return "The search has run out of interleavings." }
        let depth: String = switches == 1 ? "one switch" : "up to \(switches) switches"
        return "All interleavings with \(depth) were run. A larger budget makes time for more."
    }

    private func leases(_ baseline: Baseline) -> String? {
        if isReplay { return nil }
        guard expiryRuns > 0 else {
            return "No lease was made to expire: no caller has set and removed a Redis key with a time to live."
        }
        let names: String = Set(baseline.leases.map(\.name)).sorted().joined(separator: ", ")
        return "Leases expired in \(expiryRuns.counted("run")): \(names.shortened(to: 200))."
    }
}
