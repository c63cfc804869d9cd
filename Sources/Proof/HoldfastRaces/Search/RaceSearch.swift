import HoldfastRuntime

/// Searches the interleavings of two callers for one that ends otherwise than they do one after the other.
///
/// It holds each caller before each of its commands while the other one runs, and does that again with each
/// fault. Then it adds one switch after the other, as far as its time lasts. The first finding ends it.
struct RaceSearch: SearchContext {
    /// The runs with one switch take time in the square of this number.
    private static let mostCommands: Int = 300
    /// A polling caller gets so many further steps in the runs that show what it does when it stops waiting.
    private static let furtherPolls: Int = 10
    /// More plans than this would fill the memory long before their turn came.
    private static let mostPlans: Int = 200_000

    let subject: any RaceSubject
    let servers: RaceServers
    let options: RaceOptions
    private(set) var baseline: Baseline = .init()
    private var coverage: Coverage = .init()
    private var findings: [RaceFinding] = []
    /// A wrong state says more than an error, so an error is reported when the runs of its kind have found none.
    private var deferred: RaceFinding?

    private init(subject: any RaceSubject, servers: RaceServers, options: RaceOptions) {
        self.subject = subject
        self.servers = servers
        self.options = options
    }

    static func run(_ subject: any RaceSubject, on servers: RaceServers, _ options: RaceOptions) async throws
        -> RaceReport
    {
        try options.validate()
        guard await servers.searches.waitUnlessCancelled() else { throw CancellationError() }
        defer { servers.searches.signal() }
        await servers.proxy.change { traffic in
            traffic.refusal = nil
            traffic.outdated = []
        }
        let began: Instant = servers.runtime.now
        var search = RaceSearch(subject: subject, servers: servers, options: options)
        search.coverage.faults = try options.faults(on: servers.nodeCount)
        var doubt: String?
        do {
            try await search.learn()
            try await search.explore(until: began.advanced(by: options.budget))
            if !search.isOver { try search.coverage.requireEvidence(search.baseline, options, subject.spelling) }
        } catch let error as RaceError { doubt = error.description }
        return RaceReport(
            findings: search.findings, doubt: doubt, search.coverage, search.baseline, options, subject.spelling,
            seconds: began.duration(to: servers.runtime.now).seconds)
    }

    private var isOver: Bool { findings.contains { !$0.isAccepted } }

    // MARK: - The serial runs

    private mutating func learn() async throws {
        // In the first run clients connect and load their scripts, so the third one replaces it.
        for order in [[Racer.a, .b], [.b, .a], [.a, .b], [.a], [.b], []] { try await learn(order) }
        baseline.awaitedRenewals = try await findAwaitedRenewals()
        for order in Baseline.orders where !baseline.awaitedRenewals.isEmpty { try await learn(order) }
        for run in baseline.runs.values { coverage.evidence.add(run, baseline) }
        guard coverage.faults.contains(.keyExpiry) else { return }
        for (order, expiry) in planner.serialExpiries {
            let run = try await make(.serial(order, expiry))
            baseline.expiredRuns.append((order, run))
        }
    }

    private mutating func learn(_ order: [Racer]) async throws {
        let run = try await makeSerial(order)
        if let first = baseline.runs[order], run.state != first.state {
            throw RaceError(
                "the same serial order gave two states: \(first.state?.value ?? "nothing") and then "
                    + "\(run.state?.value ?? "nothing"). Let setup reset all data, and let observe return plain "
                    + "values without times and random ids")
        }
        baseline.add(run, of: order)
    }

    /// A client that stays broken after a fault would fail in all later runs, and those would prove nothing.
    private mutating func requireRecovery(from fault: RaceFault) async throws {
        guard fault.isCrash || fault == .minority || fault == .restart else { return }
        do { try await learn([.a, .b]) } catch let error as RaceError {
            throw RaceError(
                "the callers no longer work after \(fault.clause). Let them connect in each call, or use a pool that "
                    + "replaces closed connections: \(error)")
        }
    }

    private func makeSerial(_ order: [Racer]) async throws -> RunRecord {
        let run: RunRecord = try await make(.serial(order))
        guard let first = order.first else { return run }
        guard let state = run.state else {
            throw RaceError("the callers do not end within the timeout, even without a race (\(order.title))")
        }
        // The second caller may be refused for a good reason, such as an empty account.
        if let error = run.error(of: first) {
            throw RaceError("\(first.title) fails even when it runs alone: \(error)")
        }
        let count: Int = run.commands(of: first).count
        guard count > 0 else {
            throw RaceError(
                "no command of \(first.title) was seen. It must connect to the test's addresses, which are in "
                    + "REDIS_URL and DATABASE_URL; a client that was made earlier has other ones")
        }
        guard count <= Self.mostCommands else {
            throw RaceError(
                "\(first.title) sends \(count) commands, and the limit is \(Self.mostCommands): use less data")
        }
        if order.count == 2, let error = state.error {
            throw RaceError("observe fails even without a race (\(order.title)): \(error)")
        }
        return run
    }

    // MARK: - The interleavings

    private mutating func explore(until end: Instant) async throws {
        if let only = options.only.flatMap(Interleaving.init(name:)) {
            coverage.isReplay = true
            _ = try await judge(only)
            return reportDeferred()
        }
        var open: [Interleaving] = []
        var persistent: [Interleaving] = []
        for plan in planner.singleSwitches where !isOver {
            let run: RunRecord = try await judge(plan)
            open += run.schedule.branches.map { Interleaving(steps: $0) }
            if let steps = run.stepsUntilPolling, let poller = steps.last {
                persistent.append(Interleaving(steps: steps + Array(repeating: poller, count: Self.furtherPolls)))
            }
        }
        try await judgeAll(planner.splitVotes)
        if isOver { return }
        try coverage.requireOverlap(baseline)
        coverage.switches = 1
        for fault in coverage.faults where !isOver {
            try await judgeAll(planner.plans(for: fault))
            if !isOver { try await requireRecovery(from: fault) }
        }
        open += persistent
        while !open.isEmpty, !isOver {
            var next: [Interleaving] = []
            for plan in open {
                guard servers.runtime.now < end, next.count < Self.mostPlans, !isOver else { return }
                let run: RunRecord = try await judge(plan)
                reportDeferred()
                if !persistent.contains(plan) { next += run.schedule.branches.map { Interleaving(steps: $0) } }
            }
            coverage.switches += 1
            open = next
        }
        coverage.isExhaustive = !isOver
    }

    /// Makes these runs until one of them has a finding.
    private mutating func judgeAll(_ plans: [Interleaving]) async throws {
        let known = findings.count
        var open = plans
        while !open.isEmpty, findings.count == known, !isOver {
            let plan = open.removeFirst()
            let run = try await judge(plan)
            open = planner.switchesBack(after: run, of: plan) + open
        }
        if findings.count > known { deferred = nil }
        reportDeferred()
    }

    private mutating func reportDeferred() {
        if let finding = deferred.take(), !isOver { findings.append(finding) }
    }

    private mutating func judge(_ plan: Interleaving) async throws -> RunRecord {
        let run: RunRecord = try await make(.interleaved(plan))
        baseline.silences.formUnion(run.silences)
        coverage.add(run, of: plan, baseline)
        let judge = RunJudge(run: run, baseline: baseline)
        if let flaw = judge.flaw, !run.hasClientTimedOut, deferred == nil || !flaw.isDeferred || run.state == nil {
            try await report(flaw, in: run, of: plan)
            return run
        }
        if deferred == nil, let flaw = judge.lockFlaw { try await confirm(flaw, of: plan) }
        return run
    }

    /// A client may release its lock on a thread of its own, a moment late. So this flaw counts only if it comes again.
    private mutating func confirm(_ flaw: LockFlaw, of plan: Interleaving) async throws {
        let judge = RunJudge(run: try await make(.interleaved(plan), locates: true), baseline: baseline)
        guard let again = judge.lockFlaw, again.kind == flaw.kind else { return }
        deferred = RaceFinding(.lock(again), by: judge, of: plan, acceptsExpiry: options.acceptsExpiry)
    }

    private mutating func report(_ flaw: RunJudge.Flaw, in run: RunRecord, of plan: Interleaving) async throws {
        var judge = RunJudge(run: run, baseline: baseline)
        if flaw == .answers {
            // An answer with the time of day may have been the same in all serial runs so far.
            try await learn([.a, .b])
            guard RunJudge(run: run, baseline: baseline).flaw == flaw else { return }
        }
        if run.state != nil {
            // The repetition collects the source lines. A flaw that does not come again was one all the same.
            let again = RunJudge(run: try await make(.interleaved(plan), locates: true), baseline: baseline)
            if again.flaw == flaw { judge = again } else { coverage.hasUnrepeatableFinding = true }
            if let fault = run.fault, Racer.allCases.contains(where: { run.error(of: $0) != nil }) {
                try await requireRecovery(from: fault)
            }
        }
        let finding = RaceFinding(flaw, by: judge, of: plan, acceptsExpiry: options.acceptsExpiry)
        // A caller that has not ended would disturb further runs.
        if flaw.isDeferred, run.state != nil { deferred = finding } else { findings.append(finding) }
    }
}
