import HoldfastRuntime

/// Races one operation against itself or an earlier call on the twin, and collects all its findings.
///
/// If both callers are the same, only A is held. The plans do not depend on the time that is left, so a second search
/// of the same code has the same findings.
struct OperationSearch: SearchContext {
    struct Result: Sendable {
        var findings: [SuiteFinding] = []
        /// Why the search has not come to its end.
        var doubt: String?
        var runs: Int = 0
        var blindSpots: Set<String> = []
    }

    static let lateDoubt: String = "the time budget was used up. Raise --races-budget, or choose fewer tests"
    static let unpairedDoubt: String = "two calls answer otherwise in a row than in their test"
    /// If the user ignores this name, no job is repeated while the leases of its dead worker last.
    static let earlyRepetition: String = "early repetition"
    private static let mostCommands: Int = 300
    private static let orders: [[Racer]] = [[.a, .b], [.b, .a], [.b], [.a]]

    let operation: SuiteOperation
    let twin: TwinSubject
    let servers: RaceServers
    let deadline: Instant
    /// The names of the tables, columns and effects that are not compared.
    let ignored: [String]
    private(set) var options: RaceOptions = .init()
    private(set) var baseline: Baseline = .init()
    private var serial: [[Racer]: Outcome] = [:]
    private var alone: OperationRun?
    private var comparison: OutcomeComparison
    /// The outcome of one call with the clock of a late repetition.
    private var late: Outcome?
    private var result: Result = .init()

    var subject: any RaceSubject { twin }

    init(
        _ operation: SuiteOperation, on twin: TwinSubject, _ servers: RaceServers, until deadline: Instant,
        ignoring ignored: [String]
    ) {
        self.ignored = ignored
        self.operation = operation
        self.twin = twin
        self.servers = servers
        self.deadline = deadline
        comparison = OutcomeComparison(now: servers.runtime.wallTime)
    }

    /// - Parameter only: The only interleaving to run.
    mutating func run(only: Interleaving?) async throws -> Result {
        await servers.proxy.change { $0.refusal = nil }
        do {
            try await learn()
            try await explore(only.map { [$0] } ?? plans)
        } catch let error as RaceError { result.doubt = error.description }
        result.blindSpots = comparison.blindSpots.union(comparison.masks)
        if result.doubt == nil, let name = comparison.blindSpots.min() {
            result.doubt =
                "\(name) differs between equal runs, so it is not compared. \(operation.acceptance(of: name))"
        }
        return result
    }

    /// A value that depends on the time of day is noise only for a run in which time has passed.
    private func judge(for run: OperationRun) -> OperationJudge {
        var comparison = comparison
        if run.outcome?.isLate == true, let late, let usual = serial[[.a]] { comparison.learn(from: usual, and: late) }
        return OperationJudge(
            operation: operation, baseline: baseline, alone: alone, serial: serial, comparison: comparison)
    }

    private func perform(_ plan: RaceRun.Plan, locates: Bool = false) async throws -> OperationRun {
        guard servers.runtime.now < deadline else { throw RaceError(Self.lateDoubt) }
        let record = try await make(plan, locates: locates)
        if let error = record.state?.error { throw RaceError(error) }
        if let event = record.events.first(where: { $0.answer?.text.contains(TwinDatabase.tooLarge) == true }) {
            throw RaceError(
                "it reads a table that is too large to copy, in \(event.command?.text.beginning(200) ?? ""). Test it "
                    + "with less data")
        }
        var outcome = record.state == nil ? nil : await twin.outcome
        let notices = Racer.allCases.flatMap(record.committed).filter { $0.server == .postgres }.compactMap(\.command)
            .filter { $0.text.contains(/(?i)(?:^|;)\s*notify\s|pg_notify\s*\(/) }
        outcome?.effects += notices.map { SideEffect(name: "NOTIFY", site: nil, content: $0.text) }
        let locks = baseline.leases(in: record).union(baseline.locks(in: record))
        outcome?.rows.removeAll { $0.key.map(locks.contains) == true }
        outcome?.remove(ignored)
        return OperationRun(record: record, outcome: outcome, sites: await twin.sites)
    }

    // MARK: - The serial runs

    private mutating func learn() async throws {
        // In the first run clients connect and caches fill, so it only shows whether the operation can be repeated.
        try requireFaithful(try await perform(.serial([.a, .b])).record)
        let began = servers.runtime.now
        for order in Self.orders { try await learn(order) }
        options.timeout = max(.seconds(10), began.duration(to: servers.runtime.now) * 4)
        if operation.kind == .job {
            await twin.beginLate()
            late = try await perform(.serial([.a])).outcome
        }
        baseline.awaitedRenewals = try await findAwaitedRenewals()
        for order in Self.orders where !baseline.awaitedRenewals.isEmpty { try await learn(order) }
    }

    private mutating func learn(_ order: [Racer]) async throws {
        let run = try await perform(.serial(order), locates: order == [.a])
        if order == [.a] { alone = run }
        try requireFaithful(run.record)
        guard let outcome = run.outcome else { return }
        let key = operation.earlier == nil ? Array(Racer.allCases.prefix(order.count)) : order
        if let earlier = serial[key] { comparison.learn(from: earlier, and: outcome) }
        serial[key] = outcome
        baseline.add(run.record, of: order)
    }

    /// A repetition that does something else than the call in the test would be judged for the wrong code.
    private func requireFaithful(_ run: RunRecord) throws(RaceError) {
        guard run.state != nil, let caller = run.schedule.taken.first, let result = run.result(of: caller) else {
            throw RaceError("it does not end within the timeout when it is repeated, even without a race")
        }
        if let earlier = operation.earlier {
            let answers = [(Racer.a, earlier.answer), (.b, operation.answer)]
            let differs = answers.contains { racer, answer in
                run.result(of: racer).map { $0.error != nil || answer != nil && $0.value != answer } ?? false
            }
            if caller == .a, differs { throw RaceError(Self.unpairedDoubt) }
            // The test does not tell what its second call does when it comes first.
            if caller == .b { return }
        }
        let advice = "It may depend on a file, or on data that was not copied"
        if let error = result.error {
            throw RaceError("it fails when it is repeated, with \(error.beginning(120)). \(advice)")
        }
        if operation.earlier == nil, let answer = operation.answer, result.value != answer {
            throw RaceError(
                "it answers \(result.value ?? "nothing") when it is repeated, and \(answer) in its test. \(advice)")
        }
        let commands = run.commands(of: caller)
        guard commands.count <= Self.mostCommands else {
            throw RaceError("it sends more than \(Self.mostCommands) commands. Test it with less data")
        }
        guard commands.contains(where: Self.mayWrite) else {
            throw RaceError(
                operation.kind == .job
                    ? "it has no effect that Holdfast sees. Give it arguments and data for which it has work to do"
                    : "it sends no write when it is repeated. \(advice)")
        }
        if !operation.isRefused, commands.contains(where: { !$0.written.isEmpty }),
            run.committed(by: caller).allSatisfy(\.written.isEmpty)
        {
            throw RaceError("it commits none of its writes, so it may rely on the transaction of its caller")
        }
    }

    private static func mayWrite(_ event: RunEvent) -> Bool {
        guard let command = event.command else { return false }
        return event.server == .postgres ? !command.targets.isEmpty || command.isOpaque : !command.isRead
    }

    // MARK: - The interleavings

    private var plans: [Interleaving] {
        let races = (operation.earlier == nil ? [.a] : Racer.allCases).flatMap(switches)
        let repetitions = operation.isRedelivered ? repetitions : []
        return operation.kind == .job ? repetitions + races : races + repetitions
    }

    private func switches(of caller: Racer) -> [Interleaving] {
        guard let alone = baseline.runs[[caller]] else { return [] }
        let writes = baseline.runs.values.flatMap(\.events).filter(Self.mayWrite)
        let shared = Set(writes.flatMap { $0.keys.map(Datum.key) + ($0.command?.targets ?? []).map(Datum.table) })
        // A switch before a read of data that nobody writes is as good as one after that read.
        func matters(_ step: Int) -> Bool {
            alone.command(ofStep: step).map { $0.data.isEmpty || !shared.isDisjoint(with: $0.data) } ?? false
        }
        let switches = planner.singleSwitches.filter { matters($0.lead) && (1..<$0.lead).contains(where: matters) }
        let expiries = planner.plans(for: .expiry).filter { $0.isSecond || matters($0.lead) }
        return (switches + expiries).filter { $0.first == caller }
    }

    /// The runs in which a call crashes or loses a reply, and its queue delivers it again.
    private var repetitions: [Interleaving] {
        guard let alone = baseline.runs[[.a]] else { return [] }
        // A crash between two reads is as good as one beside them.
        func isWrite(_ step: Int) -> Bool {
            alone.command(ofStep: step).map { $0.data.isEmpty || Self.mayWrite($0) } ?? false
        }
        let count = alone.schedule.taken.count
        let crashes = (1...count).filter { $0 == count || isWrite($0) || isWrite($0 - 1) }
        let requests = (1...count).filter { alone.command(ofStep: $0)?.command?.effect == .request }
        let lateOnes = crashes.map { Interleaving(.a, $0, fault: .crash) }
        let isEarlyToo = operation.kind == .job && !ignored.contains(Self.earlyRepetition)
        return lateOnes
            + (isEarlyToo ? lateOnes.map { Interleaving(steps: $0.steps, fault: .crash, isEarly: true) } : [])
            + requests.map { Interleaving(steps: Interleaving(.a, $0).steps, losesReply: true) }
    }

    private mutating func explore(_ plans: [Interleaving]) async throws {
        var suspects: [(plan: Interleaving, run: OperationRun)] = []
        var hasOverlap = false
        var hasSilence = false
        for plan in plans {
            let run = try await race(plan)
            result.runs += 1
            if run.record.isInterleaved { hasOverlap = true }
            if !run.record.silences.isEmpty { hasSilence = true }
            var judge = judge(for: run)
            let findings = judge.findings(in: run, of: plan)
            result.doubt = judge.doubt ?? result.doubt
            if !findings.isEmpty { suspects.append((plan, run)) }
            if !run.record.timeouts.isEmpty {
                result.doubt = "a client timed out while its command was held. Raise the client's timeout in the tests"
            }
            guard run.outcome == nil else { continue }
            // Each further run of this kind would take the whole timeout too.
            if findings.isEmpty { result.doubt = "two calls did not end within the timeout, and may be in a deadlock" }
            break
        }
        if hasSilence, !hasOverlap {
            result.doubt = "two calls never overlap, because they share a mutex or a connection within the process"
        }
        guard !suspects.isEmpty else { return }
        // Some values change only from second to second, and so may have been equal in all serial runs so far.
        for order in operation.earlier == nil ? [[.a], [.a, .b]] : Self.orders.reversed() { try await learn(order) }
        try await confirm(suspects)
    }

    private mutating func race(_ plan: Interleaving) async throws -> OperationRun {
        // A crashed thread connects anew, and the commands of that would shift the steps of the next plan.
        if await twin.takeCrash(), operation.kind != .job {
            try requireFaithful(try await perform(.serial([.a])).record)
        }
        let run = try await perform(.interleaved(plan), locates: true)
        baseline.silences.formUnion(run.record.silences)
        return run
    }

    /// Keeps one finding for each cause, if a second run has it too. A gate must not fail by chance.
    private mutating func confirm(_ suspects: [(plan: Interleaving, run: OperationRun)]) async throws {
        var confirmed: [Cause] = []
        let laterErrors = await findLaterErrors()
        for (plan, run) in suspects {
            var judge = judge(for: run)
            for var finding in judge.findings(in: run, of: plan) {
                // A job needs one example of each damage, whatever fault leads to it. One without a fault is worse.
                let isFaultOfJob = operation.kind == .job && finding.cause.fault != nil
                let told = confirmed.filter { [nil, finding.cause.fault].contains($0.fault) || isFaultOfJob }
                guard !finding.cause.damage.isSubset(of: told.flatMap(\.damage)) else { continue }
                if isFaultOfJob, told.contains(where: { $0.title == finding.cause.title }) { continue }
                if let guess = run.outcome?.guess {
                    result.doubt = "it is safe only if the reply to \(guess) changes after its write, which is unknown"
                    continue
                }
                let again = run.outcome == nil ? run : try await race(plan)
                guard judge.findings(in: again, of: plan).contains(where: { $0.cause == finding.cause }) else {
                    result.doubt = "the same interleaving ends in different ways, so chance or time plays a part"
                    continue
                }
                confirmed.append(finding.cause)
                if [.doubledData, .wrongData].contains(finding.cause.harm), let later = await callLater(),
                    let error = later.error, later.isRefusal != true, !laterErrors.contains(later.errorType)
                {
                    finding.cause.harm = .laterCallsFail
                    finding.detail += " The next call fails with \(error.beginning(200))"
                }
                result.findings.append(finding)
            }
        }
    }

    /// The classes of the errors of a second and a third call in a row. The last run must have been of two calls.
    private func findLaterErrors() async -> [String?] {
        [await callLater()?.errorType, baseline.runs[[.a, .b]]?.result(of: .b)?.errorType]
    }

    /// Calls the operation once more, in the state that the last run has left.
    private func callLater() async -> PartResult? {
        let runtime = servers.runtime
        let call = await runtime.race(until: runtime.now.advanced(by: options.timeout)) { [twin] in
            await twin.perform(.b)
        }
        return call.isLate ? nil : call.value
    }
}
