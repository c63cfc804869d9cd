/// Collects whether the search has seen the data for which the callers compete. Without that, a pass says nothing.
struct Evidence: Sendable {
    private var sharesData: Bool = false
    private var sharesLock: Bool = false
    private var hasWrite: Bool = false
    private var hasObservedWrite: Bool = false
    private var seesObserve: Bool = false
    /// A script or a function has run on a server that both callers and `observe` use.
    private var hasOpaqueWork: Bool = false
    /// A lease whose expiry did not let the other caller in, although that caller could take it.
    private(set) var partialLock: ServerKey?

    mutating func add(_ run: RunRecord, _ baseline: Baseline) {
        // A lock without a time to live is also created and removed by one caller.
        let transient = run.events.flatMap { $0.change.removed.intersection(run.ledger.created[$0.caller] ?? []) }
        let locks = baseline.leases(in: run).union(transient).union(run.ledger.named.filter { $0.server == .lockNode })
        let lockData = Set(locks.map(Datum.key))
        let conflicts = run.conflicts
        let written = Set(run.events.flatMap(\.written))
        // PostgreSQL also connects tables that no statement names together, as with a foreign key.
        if !conflicts.isSubset(of: lockData) || run.events.contains(where: \.wasBlocked) { sharesData = true }
        if !conflicts.isDisjoint(with: lockData) { sharesLock = true }
        if !written.isEmpty { hasWrite = true }
        if !written.isDisjoint(with: run.observation.data) || run.observation.isOpaque { hasObservedWrite = true }
        for server in run.observation.servers {
            seesObserve = true
            let work = run.events.filter { $0.server == server && $0.isWork(beside: locks) }
            let isShared = Set(work.map(\.caller)).count == 2
            if isShared, work.contains(where: { $0.command?.isOpaque == true }) { hasOpaqueWork = true }
        }
        if run.fault == .expiry, partialLock == nil { partialLock = Self.partialLock(in: run, baseline) }
    }

    /// The reason why the runs allow no verdict.
    func gap(_ baseline: Baseline) -> String? {
        if hasOpaqueWork { return nil }
        let advice = "The search sees only data at the test's addresses, which are in REDIS_URL and DATABASE_URL"
        guard hasWrite || sharesData else {
            return "neither caller has written anything. Check that they are not turned away, as by a missing login. "
                + advice
        }
        guard sharesData || sharesLock && hasObservedWrite else {
            return "the callers shared \(sharesLock ? "a lock, but no data" : "nothing") that the search could see: "
                + "neither has written a Redis key or a table that the other one uses. \(advice)"
        }
        guard seesObserve, !hasObservedWrite, baseline.hasConstantState else { return nil }
        return "observe reads nothing that a caller has written, and its state is the same without the callers. Check "
            + "that they are not turned away, and let observe return their work"
    }

    var warning: String? {
        if !seesObserve {
            return "No command of observe was seen. The search cannot hold a caller between two accesses to memory, a "
                + "file or another server."
        }
        if !sharesData, !sharesLock {
            return "The callers were not seen to share data. The search cannot look into their scripts and functions."
        }
        return hasObservedWrite || hasOpaqueWork
            ? nil : "No caller was seen to write what observe reads. Check that it shows their work."
    }

    private static func partialLock(in run: RunRecord, _ baseline: Baseline) -> ServerKey? {
        guard let fault = run.events.first(where: { $0.expired != nil }) else { return nil }
        let rival = fault.caller.other
        func unusedLeases(in run: RunRecord) -> [ServerKey] {
            let commands = run.commands(of: rival)
            let leases = baseline.leases(of: rival, in: run)
            return commands.indices.flatMap { place in
                let idle = commands[(place + 1)...].prefix { !$0.isWork(beside: leases) }
                return commands[place].change.created.intersection(leases).intersection(idle.flatMap(\.change.removed))
            }
        }
        guard baseline.runs.values.allSatisfy({ unusedLeases(in: $0).isEmpty }) else { return nil }
        return unusedLeases(in: run).first { $0.server == .redis && fault.expired?.contains($0) == true }
    }
}

extension Baseline {
    /// Whether `observe` returns the same value with and without the callers.
    var hasConstantState: Bool { Set(runs.values.map(\.state)).count == 1 && runs[[]]?.state?.value != nil }
}
