package import HoldfastHistory
import HoldfastTerminal

/// The result of a run.
package struct ChaosResult: Sendable, Hashable, Codable {
    package var scenario: String
    package var about: String
    package var seed: UInt64
    package var seconds: Int
    package var mutant: Mutant?
    package var verdict: Verdict
    package var judgements: [Judgement]
    package var faults: [FaultTally]
    /// How often each event of the scenario's list `sometimes` happened, by name.
    package var occurrences: [String: Int]
    /// The events that must happen in at least one run of the series.
    package var expected: [Occurrence]
    package var isDrained: Bool
    package var workersStarted: Int
    /// The workers that did not end when they were asked to, and had to be killed.
    package var workersStuck: [String]
    /// The number of jobs that failed for good.
    package var jobsFailed: Int
    /// Where the commands of a user's application ran.
    package var directory: String?
    /// Only `holdfast verify` searches a lock.
    package var search: SearchReport?
    /// What the faults of an application's scenario cannot reach; nil if nothing is known to be missing.
    package var untested: [String]?
    /// What the run had to test: the places of an application, or the scenes of a lock. Nil if there is nothing.
    package var checklist: Checklist?
    /// A sentence each about the crashes of an application's load and of its workers; nil if there was none.
    package var crashes: [String]?
    /// What the faults did to each job function and step; nil unless this is the result of an application.
    package var coverage: [FunctionCoverage]?

    /// The sentences that qualify the verdict.
    package var remarks: [String] {
        search?.remarks ?? (crashes ?? []) + (untested ?? []).map { "Not tested: \($0)." }
    }

    package var conclusion: Conclusion { Conclusion(verdict, checklist) }

    init(
        _ scenario: Scenario, _ options: ChaosOptions, _ history: History, faults: [FaultTally], isDrained: Bool,
        progress: WorkloadProgress, workersStarted: Int, workersStuck: [String] = [], aims: [Aim] = []
    ) {
        self.scenario = scenario.name
        about = scenario.about
        seed = options.seed
        seconds = scenario.budget.seconds
        mutant = options.mutant
        self.faults = faults
        self.isDrained = isDrained
        self.workersStarted = workersStarted
        self.workersStuck = workersStuck
        jobsFailed = progress.failed
        directory = scenario.application?.directory
        expected = scenario.sometimes
        let counts = Occurrence.allCases.map { ($0.rawValue, $0.count(in: history)) }
        occurrences = Dictionary(uniqueKeysWithValues: counts)
        judgements =
            Self.judge(history, scenario, isDrained: isDrained, faults)
            + [Self.judgeWork(history, isDrained: isDrained, progress, stuck: workersStuck), Self.judgeFaults(faults)]
        // Empty queues show nothing about work that nobody has seen.
        if scenario.application != nil, progress.asked == 0 {
            judgements.removeAll { $0.guarantee == Self.workIsDone && $0.verdict == .valid }
        }
        verdict = judgements.map(\.verdict).combined
        guard scenario.application != nil else { return }
        let places = ApplicationCoverage(WorkLog(history), of: scenario, aims: aims, laterJobs: progress.laterJobs)
        coverage = places.functions
        untested = places.limits.isEmpty ? nil : places.limits
        let failures = ApplicationCheck.crashes(in: history)
        crashes = failures.isEmpty ? nil : failures
        if let list = places.checklist(acceptsPartial: options.acceptsPartial) { require(list, as: Self.placesTested) }
    }

    /// Lets the verdict depend on a list of cases, which gets a row among the judgements.
    mutating func require(_ checklist: Checklist, as name: String) {
        self.checklist = checklist
        judgements.append(checklist.judgement(name))
        verdict = Conclusion(judgements.map(\.verdict).combined, checklist).verdict
    }

    /// Judges a history alone, such as one that somebody else recorded. What its run planned, and whether all its work
    /// was done, is not known.
    init(_ scenario: Scenario, judging history: History) {
        self.scenario = scenario.name
        about = scenario.about
        seed = 0
        seconds = Int(history.end / 1_000_000_000)
        isDrained = false
        workersStarted = Set(history.operations.compactMap(\.client)).count
        workersStuck = []
        jobsFailed = 0
        expected = []
        faults = Dictionary(grouping: history.faults, by: \.kind).sorted { $0.key < $1.key }.map { kind, faults in
            var tally = FaultTally(kind, planned: faults.count)
            tally.injected = faults.count
            tally.confirmed = faults.count { $0.confirmation != nil }
            return tally
        }
        (occurrences, judgements, verdict) = ([:], [], .unknown)
        self = judgedAgain(history, scenario)
    }

    /// Judges the same run again from its history. The record of its faults, and whether its work was done, stays
    /// unchanged.
    package func judgedAgain(_ history: History, _ scenario: Scenario) -> ChaosResult {
        var result = self
        let judged = Self.judge(history, scenario, isDrained: isDrained, faults)
        result.judgements = judged + [Self.workIsDone, Self.faultsHappened, Self.placesTested].compactMap(judgement)
        let counts = Occurrence.allCases.map { ($0.rawValue, $0.count(in: history)) }
        result.occurrences = Dictionary(uniqueKeysWithValues: counts)
        result.verdict = result.judgements.map(\.verdict).combined
        return result
    }

    private static func judge(
        _ history: History, _ scenario: Scenario, isDrained: Bool, _ faults: [FaultTally]
    ) -> [Judgement] {
        if let application = scenario.application {
            return ApplicationCheck.judge(history, completing: application.completing)
        }
        return scenario.guarantees.map { guarantee in
            var judgement = guarantee.judge(history, scenario, isDrained: isDrained)
            if guarantee == .liveness, judgement.verdict == .invalid, faults.contains(where: { $0.unhealed > 0 }) {
                judgement.verdict = .unknown
                judgement.doubt = "a fault could not be undone, which may be why the locks did not recover"
            }
            return judgement
        }
    }

    /// The judgement of a guarantee; nil if it was not judged.
    package func judgement(_ guarantee: String) -> Judgement? { judgements.first { $0.guarantee == guarantee } }

    private static let workIsDone: String = "all work is done in time"
    private static let placesTested: String = "each place was tested"

    /// All work that was asked for must end, also after faults, and so must who does it.
    private static func judgeWork(_ history: History, isDrained: Bool, _ progress: WorkloadProgress, stuck: [String])
        -> Judgement
    {
        var judgement = Judgement(workIsDone)
        // A queue that is empty because it lost jobs is not done.
        let missing = max(0, progress.asked - progress.applied - progress.waiting - progress.failed)
        judgement.figures = [
            .init("asked", progress.asked), .init("done", progress.applied), .init("waiting", progress.waiting),
            .init("given up", progress.failed), .init("missing", missing), .init("workers that hung", stuck.count),
        ]
        if !isDrained, progress.dueJobs > 0 {
            // The jobs may be right, and only slow.
            judgement.doubt(
                progress.obstacle
                    ?? "the broker still has \(progress.dueJobs.counted("job")), queued, running or waiting for a "
                    + "retry: raise the budget's 'drain', or lower the load. RQ's retries need --with-scheduler")
        } else if !isDrained || missing > 0 || !stuck.isEmpty {
            judgement.verdict = .invalid
        }
        // A run in which nothing was done shows nothing.
        if progress.applied == 0, let idleness = progress.idleness {
            judgement.verdict = judgement.verdict.and(.unknown)
            judgement.doubt = idleness
        }
        return judgement
    }

    /// The name of the judgement about the planned faults, see ``FaultTally``.
    package static let faultsHappened = "the planned faults happened"

    /// A run that did not suffer what it planned shows nothing.
    private static func judgeFaults(_ tallies: [FaultTally]) -> Judgement {
        var judgement = Judgement(faultsHappened)
        for tally in tallies {
            judgement.figures.append(.init("\(tally.title), planned", tally.planned))
            judgement.figures.append(.init("\(tally.title), confirmed", tally.confirmed))
            guard !tally.isEnough, tally.absence == nil else { continue }
            judgement.verdict = .unknown
            judgement.doubt =
                (judgement.doubt.map { $0 + "; " } ?? "")
                + "\(tally.title): \(tally.confirmed) of \(tally.planned) confirmed"
                + (tally.reasons.isEmpty ? "" : " (\(tally.reasons.joined(separator: "; ")))")
        }
        if !tallies.isEmpty, tallies.allSatisfy({ $0.absence != nil }) {
            judgement.verdict = .unknown
            judgement.doubt = "this machine can do none of them: \(tallies[0].absence ?? "")"
        }
        return judgement
    }
}

extension Guarantee {
    func judge(_ history: History, _ scenario: Scenario, isDrained: Bool) -> Judgement {
        switch self {
        case .tokens: TokenCheck.judge(history)
        case .tenures: TenureCheck.judge(history)
        case .leases: LossCheck.judge(history, aftermath: scenario.workload.lockTTL * 2)
        case .acceptance: AcceptanceCheck.judge(history)
        case .updates: UpdateCheck.judge(history)
        case .ledger: LedgerCheck.judge(history, isDrained: isDrained)
        case .linearizability:
            // A long run needs more steps even if nothing overlaps.
            LinearizabilityCheck.judge(
                history, budget: LinearizabilityCheck.standardBudget + 4 * history.operations.count)
        // Scenarios that were written before agents had durable runs name their guarantee so.
        case .jobs where !history.operations(HistoryFunction.start).isEmpty:
            RunCheck.judge(history, isDrained: isDrained)
        case .jobs: JobCheck.judge(history, isDrained: isDrained)
        case .jobLeases: JobLeaseCheck.judge(history, lease: scenario.workload.jobLease)
        case .runs: RunCheck.judge(history, isDrained: isDrained)
        case .effects: EffectCheck.judge(history)
        case .serializability: SerializabilityCheck.judge(history)
        case .order:
            // Processes take turns. A task may be the last of its process, and a turn may serve all tasks of another.
            OvertakingCheck.judge(
                history, mostTurns: 2 * scenario.workload.concurrency * scenario.workload.concurrency,
                margin: .milliseconds(500), aftermath: .seconds(3))
        case .liveness: LivenessCheck.judge(history, within: scenario.budget.recovery)
        case .leader: LeaderCheck.judge(history, ttl: scenario.workload.lockTTL, within: scenario.budget.recovery)
        case .freeLocks: FreeLockCheck.judge(history, within: scenario.budget.recovery)
        case .maintenance: MaintenanceStepCheck.judge(history)
        }
    }
}
