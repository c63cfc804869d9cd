import HoldfastRaces

/// Compares the result of an interleaving with those of the serial orders, and names the cause of a difference.
struct RaceJudge: Sendable {
    private typealias Judgement = (outcome: Outcome, finding: String?, cause: String?)

    /// The results of a-then-b and b-then-a.
    private let wanted: [RaceResult]
    private let command: String

    /// - Parameter command: Repeats the whole test.
    init(serial: [TrialRecord], command: String) {
        wanted = serial.prefix(2).map(RaceResult.init)
        self.command = command
    }

    /// - Parameter doubt: A reason to give no verdict.
    func result(of run: TrialRecord, doubt: String? = nil) -> RunResult {
        let judgement: Judgement = (doubt ?? run.problem).map { (.undecided, $0, nil) } ?? judge(run)
        let name: String = run.race?.schedule.name ?? ""
        return RunResult(
            name: name, fault: nil, boundary: nil, outcome: judgement.outcome, finding: judgement.finding,
            cause: judgement.cause, command: "\(command) --only \(name)", seconds: run.seconds, timeline: run.timeline,
            output: judgement.outcome.isAcceptable ? nil : run.output, steps: run.race?.steps,
            data: run.race?.records.values)
    }

    private func judge(_ run: TrialRecord) -> Judgement {
        if let cause = Self.blockage(of: run) { return (.stuck, "a task did not come to its end", cause) }
        let result: RaceResult = RaceResult(run)
        guard wanted.contains(result) else { return (.race, finding(result), Self.cause(in: run)) }
        return (.right, nil, nil)
    }

    private func finding(_ result: RaceResult) -> String {
        let all: [[(own: String, other: String)]] = wanted.map(result.differences)
        // Best is a part that no serial order has. Otherwise the result mixes parts of both.
        for (own, first) in all[0] {
            guard let second = all[1].first(where: { $0.own == own })?.other else { continue }
            return
                "\(own), but \(first == second ? first : "\(first) or \(second)") if the tasks run one after the other"
        }
        return "\(all[0][0].own), as only in b-then-a, but \(all[1][0].own), as only in a-then-b"
    }

    private static func blockage(of run: TrialRecord) -> String? {
        switch run.ending {
        case .timedOut: "No task could go on within 'timeout'. Each may wait for a lock that the other holds."
        case .waiting: "It waits for a person, which it does not when it runs alone."
        case .finished: nil
        case .endless, .unfinished: Judge.blockage(of: run)
        }
    }

    private static func cause(in run: TrialRecord) -> String {
        let accesses: [Records.Access] = run.race?.records.accesses ?? []
        // The records that each task has read, and that the other has written since.
        var (read, stale): ([Racer: Set<String>], [Racer: Set<String>]) = ([:], [:])
        for access in accesses {
            let (racer, other): (Racer, Racer) = (access.racer, access.racer.other)
            guard access.isWrite else {
                read[racer, default: []].insert(access.record)
                stale[racer]?.remove(access.record)
                continue
            }
            if let name = stale[racer]?.contains(access.record) == true ? access.record : stale[racer]?.min() {
                return "Task \(racer.rawValue) read \(name), task \(other.rawValue) changed it, and then task "
                    + "\(racer.rawValue) wrote \(name == access.record ? "it" : access.record) from its stale read."
            }
            if read[other]?.contains(access.record) == true { stale[other, default: []].insert(access.record) }
        }
        return "A task may have acted on data that the other has changed since, or may have dropped a refused write."
    }
}
