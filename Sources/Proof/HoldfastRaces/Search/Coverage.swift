import HoldfastTerminal

/// Counts what has happened in a search, so that a pass can say what it is worth.
struct Coverage: Sendable {
    /// All interleavings with at most so many switches were run.
    var switches: Int = 0
    var isExhaustive: Bool = false
    var isReplay: Bool = false
    var hasUnrepeatableFinding: Bool = false
    /// The faults that the search was to inject.
    var faults: [RaceFault] = []
    var evidence: Evidence = .init()
    /// The first run in which a client has timed out.
    private var spoiledRun: Interleaving?
    private(set) var runs: Int = 0
    private(set) var faultRuns: [RaceFault: Int] = [:]
    private var plannedFaults: Set<RaceFault> = []
    private var expiredLeases: Set<ServerKey> = []
    private var hasExpiryBesideRival: Bool = false
    private var hasWorkAfterExpiry: Bool = false
    private var silentRuns: Int = 0
    private var hasOverlap: Bool = false
    private var hasPolling: Bool = false
    private var failedRuns: Int = 0
    private var firstError: String?

    mutating func add(_ run: RunRecord, of plan: Interleaving, _ baseline: Baseline) {
        runs += 1
        evidence.add(run, baseline)
        if let fault = plan.fault { plannedFaults.insert(fault) }
        if let fault = run.fault { faultRuns[fault, default: 0] += 1 }
        if run.fault == .expiry {
            let rest = run.events.drop { $0.expired == nil }
            expiredLeases.formUnion(rest.first?.expired ?? [])
            if !plan.isSecond { hasExpiryBesideRival = true }
            let pause = rest.dropFirst().prefix { $0.caller != plan.first }
            if pause.contains(where: { $0.isWork(beside: expiredLeases) }) { hasWorkAfterExpiry = true }
        }
        if !run.silences.isEmpty { silentRuns += 1 }
        if run.hasClientTimedOut { spoiledRun = spoiledRun ?? plan }
        if run.isInterleaved { hasOverlap = true }
        if run.stepsUntilPolling != nil { hasPolling = true }
        guard let error = run.error(of: .a) ?? run.error(of: .b) else { return }
        failedRuns += 1
        firstError = firstError ?? error
    }

    func requireOverlap(_ baseline: Baseline) throws(RaceError) {
        let canOverlap = Racer.allCases.contains { baseline.runs[[$0]]?.commands(of: $0).count ?? 0 > 1 }
        if hasOverlap || silentRuns == 0 && !canOverlap { return }
        throw RaceError(
            "the callers never overlapped, because something outside of the test's servers kept them apart. They may "
                + "share a mutex, a single connection, a blocked event loop, a web server with one thread, or a lock "
                + "on another server. Give each its own, or test two processes with 'holdfast verify race'")
    }

    /// Throws if the runs have not shown what a pass would claim.
    func requireEvidence(_ baseline: Baseline, _ options: RaceOptions, _ spelling: OptionSpelling) throws(RaceError) {
        if let spoiledRun {
            throw RaceError(
                "a client timed out while the search held its command, so the run \(spoiledRun.name) proves "
                    + "nothing. Raise the client's timeout in this test")
        }
        if let gap = evidence.gap(baseline) { throw RaceError(gap) }
        if let lease = evidence.partialLock, !options.acceptsExpiry {
            throw RaceError(
                "after \(lease.name) had expired, the other caller took it and gave it back unused. So the lock has "
                    + "nodes that the search cannot see. Take all its nodes from \(spelling.lockNodes)")
        }
        // A replay may rightly find no lease, once the code is repaired.
        if !isReplay, let fault = faults.first(where: { plannedFaults.contains($0) && faultRuns[$0] == nil }) {
            throw RaceError(
                "the fault '\(fault.rawValue)' found nothing to strike, because the callers did not repeat what they "
                    + "do alone. Let setup reset all data")
        }
    }

    /// The doubts that remain after a pass, and that the author of the test can remove.
    func warnings(_ options: RaceOptions) -> [String] {
        let idle = faults.filter { faultRuns[$0] == nil && ($0 != .expiry || options.faults == [.expiry] || isReplay) }
        var warnings = [evidence.warning].compactMap(\.self)
        if !idle.isEmpty {
            let names = idle.map(\.rawValue).joined(separator: ", ")
            warnings.append("These faults found no lease, lock node or Redis key of the callers to strike: \(names).")
        }
        if hasExpiryBesideRival, !hasWorkAfterExpiry || evidence.partialLock != nil {
            warnings.append(
                "An expired lease did not let the other caller in. It may wait for a lock that is not seen.")
        }
        return warnings
    }

    /// Describes the extent of the search and its gaps, in sentences.
    func notes(_ baseline: Baseline) -> [String] {
        let servers = Set(baseline.runs.values.flatMap(\.events).compactMap(\.server))
        let injected: [String?] = faults.filter { $0 != .expiry }.map { fault in
            faultRuns[fault].map { "In \($0.counted("run")) \(fault.clause)." }
        }
        let gaps: [String?] = [
            servers == [.postgres] ? "No command to Redis was seen." : nil,
            servers.contains(.postgres) ? nil : "No command to PostgreSQL was seen.",
            baseline.hasConstantState
                ? "The observed state is the same without the callers. Check that it shows their work." : nil,
            baseline.unsteady.isEmpty ? nil : "A caller's answers differ between equal runs, and were not compared.",
            firstError.map { "A caller failed in \(failedRuns.counted("run")), first with: \($0.beginning(200))" },
            hasPolling ? "A caller polled for the other. It was not kept waiting until a timeout of its own." : nil,
            silentRuns == 0
                ? nil
                : "In \(silentRuns.counted("run")) a caller was silent, as if it waited for a message or a mutex, and "
                    + "the other one went on.",
        ]
        return ([reach, leases] + injected + gaps).compactMap(\.self)
    }

    private var reach: String {
        if isReplay { return "Only the named interleaving was run." }
        if isExhaustive { return "The search has run out of interleavings." }
        let depth: String = switches == 1 ? "one switch" : "up to \(switches) switches"
        return "All interleavings with \(depth) were run. A larger budget makes time for more."
    }

    private var leases: String? {
        if isReplay { return nil }
        guard faults.contains(.expiry) else { return "The expiry of leases was not among the faults." }
        guard let expiryRuns = faultRuns[.expiry] else {
            return "No lease was made to expire: no caller has set and removed a Redis key with a time to live."
        }
        let names: String = Set(expiredLeases.map(\.name)).sorted().joined(separator: ", ")
        return "Leases expired in \(expiryRuns.counted("run")): \(names.shortened(to: 200))."
    }
}
