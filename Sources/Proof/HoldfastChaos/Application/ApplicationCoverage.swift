import HoldfastHistory
import HoldfastTerminal

/// What the faults of a scenario had to test in an application, and what they cannot test.
struct ApplicationCoverage {
    private let log: WorkLog
    private let scenario: Scenario
    private let aims: [Aim]
    private let laterJobs: Int

    /// - Parameter laterJobs: The number of jobs that are scheduled for after the run.
    init(_ log: WorkLog, of scenario: Scenario, aims: [Aim], laterJobs: Int) {
        self.log = log
        self.scenario = scenario
        self.aims = aims
        self.laterJobs = laterJobs
    }

    var functions: [FunctionCoverage] { log.coverage }

    private func obstacle(to aim: Aim) -> String? { aim.obstacle(in: log, workers: scenario.topology.workers) }

    /// A case for each place and each kind of fault that is aimed there. Nil if there is none.
    func checklist(acceptsPartial: Bool) -> Checklist? {
        var checklist = Checklist(acceptsPartial: acceptsPartial)
        for isKill in [true, false] {
            let places = Set(
                aims.filter { $0.isKill == isKill && obstacle(to: $0) == nil }.flatMap { $0.places(in: log) })
            let open = places.subtracting(log.testedPlaces(byKills: isKill))
            checklist.add(
                tested: places.count - open.count,
                untested: open.map { "a \(isKill ? "kill" : "pause") at \($0.name)" }.sorted())
        }
        if aims.contains(where: { !$0.isAtEndOfJobs }) {
            checklist.add(
                untested: log.opaqueJobs.sorted().map {
                    "the inside of \($0), where chaos has seen no effect: call chaosPoint after each one"
                })
        }
        if !aims.isEmpty, !log.hasProbes, !log.hasLocks {
            checklist.add(untested: [
                "the work of workers that chaos cannot observe. Keep PYTHONPATH for those of RQ and Celery. "
                    + "For others, give the faults 'points: [any]', and let your check look for lost work"
            ])
        }
        return checklist.tested == 0 && checklist.untested.isEmpty ? nil : checklist
    }

    /// What more time would not test, each in words that can follow "Not tested:".
    var limits: [String] {
        var limits = functions.compactMap(\.gap)
        limits += aims.compactMap(obstacle).prefix(1).map { "a repetition beside a paused execution, because \($0)" }
        let unusual = log.unusualPlaces.map(\.name).sorted()
        if let first = unusual.first, !aims.isEmpty {
            limits.append(
                "\(unusual.count.counted("place")) that only a first execution has passed, after the start of a worker "
                    + "or the fault of a server, such as \(first)")
        }
        if laterJobs > 0 { limits.append("\(laterJobs.counted("job")) scheduled for after the budget's 'drain'") }
        if !log.hasProbes, scenario.faults.contains(where: { $0.kind == .kill && $0.target == .worker }) {
            limits.append(
                "whether the kills have interrupted any work. Chaos sees that in Holdfast's workers, and in those of "
                    + "RQ and Celery if their command keeps PYTHONPATH")
        }
        if !log.hasLocks, scenario.faults.contains(where: { $0.kind == .pause }) {
            limits.append(
                "a lease of another lock library that is longer than the pauses. Chaos sees only Holdfast's locks; "
                    + "'holdfast verify race' lets other ones expire")
        }
        return limits
    }
}
