import HoldfastRuntime

/// Searches the interleavings of two callers for one that ends otherwise than they do one after the other.
///
/// It holds each caller before each of its commands while the other one runs, and does that again with leases that
/// expire. Then it adds one switch after the other, as far as its time lasts. The first finding ends it.
struct RaceSearch {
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
        await servers.proxy.change { $0.refusal = nil }
        let began: Instant = servers.runtime.now
        var search = RaceSearch(subject: subject, servers: servers, options: options)
        var doubt: String?
        do {
            try await search.learn()
            try await search.explore(until: began.advanced(by: options.budget))
        } catch let error as RaceError { doubt = error.description }
        return RaceReport(
            findings: search.findings, doubt: doubt, search.coverage, search.baseline, subject.spelling,
            seconds: began.duration(to: servers.runtime.now).seconds)
    }

    private var isOver: Bool { findings.contains { !$0.isAccepted } }

    private func make(_ plan: RaceRun.Plan, locates: Bool = false) async throws -> RunRecord {
        var run = RaceRun(plan, in: self, locates: locates)
        return try await run.run()
    }

    // MARK: - The serial runs

    private mutating func learn() async throws {
        // In the first run clients connect and load their scripts, so only its state counts.
        let first: RunRecord = try await makeSerial([.a, .b])
        for order in [[Racer.b, .a], [.a, .b], [.a], [.b], []] {
            let run: RunRecord = try await makeSerial(order)
            if order == [.a, .b], run.state != first.state {
                throw RaceError(
                    "the same serial order gave two states: \(first.state?.value ?? "nothing") and then "
                        + "\(run.state?.value ?? "nothing"). Let setup reset all data, and let observe return plain "
                        + "values without times and random ids")
            }
            baseline.runs[order] = run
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
            return
        }
        var open: [Interleaving] = []
        var persistent: [Interleaving] = []
        for plan in singleSwitches where !isOver {
            let run: RunRecord = try await judge(plan)
            open += run.schedule.branches.map { Interleaving(steps: $0) }
            if let steps = run.stepsUntilPolling, let poller = steps.last {
                persistent.append(Interleaving(steps: steps + Array(repeating: poller, count: Self.furtherPolls)))
            }
        }
        if isOver { return }
        try coverage.requireOverlap()
        coverage.switches = 1
        for plan in baseline.expiries where findings.isEmpty { _ = try await judge(plan) }
        open += persistent
        while !open.isEmpty, !isOver {
            var next: [Interleaving] = []
            for plan in open {
                guard servers.runtime.now < end, next.count < Self.mostPlans, !isOver else { return }
                let run: RunRecord = try await judge(plan)
                if !persistent.contains(plan) { next += run.schedule.branches.map { Interleaving(steps: $0) } }
            }
            coverage.switches += 1
            open = next
        }
        coverage.isExhaustive = !isOver
    }

    private var singleSwitches: [Interleaving] {
        Racer.allCases.flatMap { caller -> [Interleaving] in
            let steps: [Racer] = baseline.runs[[caller]]?.schedule.taken ?? []
            return steps.indices.dropFirst().map { Interleaving(steps: steps[..<$0] + [caller.other]) }
        }
    }

    private mutating func judge(_ plan: Interleaving) async throws -> RunRecord {
        let run: RunRecord = try await make(.interleaved(plan))
        baseline.silences.formUnion(run.silences)
        coverage.add(run, of: plan)
        if baseline.isRight(run) { return run }
        // The repetition collects the source lines. A wrong state that does not come again was wrong all the same.
        let again: RunRecord = run.state == nil ? run : try await make(.interleaved(plan), locates: true)
        let repeats: Bool = again.state != nil && !baseline.isRight(again)
        if !repeats, run.state != nil { coverage.hasUnrepeatableFinding = true }
        findings.append(RaceFinding(repeats ? again : run, of: plan, baseline, acceptsExpiry: options.acceptsExpiry))
        return run
    }
}
