import HoldfastChaos
import HoldfastRaces
import HoldfastRuntime

/// Tests whether two tasks that run at the same time end as they do one after the other.
///
/// The serial orders show the right results. Then each interleaving gets a run, those with few preemptions first.
struct RaceTest: Sendable {
    let context: Trial.Context
    let options: CrashTest.Options

    func run(progress: (CrashTest.Progress) -> Void) async throws -> CrashReport {
        let named: [Schedule] = try options.only.map { name in
            guard let schedule = Schedule(name: name) else {
                throw ChaosError(
                    "--only: a race has no run \(name). Its runs are named by the tasks that take the first steps, "
                        + "such as aab", isUsage: true)
            }
            return schedule
        }
        let check: SerialCheck = SerialCheck(file: context.file)
        var serial: [TrialRecord] = []
        var doubt: String?
        // The third run shows whether a result can be repeated.
        for first in [Racer.a, .b, .a] where doubt == nil {
            serial.append(try await Trial(context, schedule: Schedule([first]), serial: [], seed: options.seed).run())
            doubt = check.doubt(about: serial)
        }
        let judge: RaceJudge = RaceJudge(serial: serial, command: "\(options.command) --seed \(options.seed)")
        var report: CrashReport = CrashReport(file: context.file.path, seed: options.seed, clean: serial[0])
        report.tasks = context.file.race.map { ["a": $0.a.text, "b": $0.b.text] }
        if let doubt, let last = serial.last {
            report.runs = [judge.result(of: last, doubt: doubt)]
            return report
        }
        let (runs, notes): ([TrialRecord], [String]) = try await explore(named, serial, judge, progress)
        report.runs = (serial.prefix(2) + runs).map { judge.result(of: $0) }
        report.notes = notes + check.notes(on: serial, and: runs)
        return report
    }

    /// - Parameter named: The only schedules to run; empty for all.
    private func explore(
        _ named: [Schedule], _ serial: [TrialRecord], _ judge: RaceJudge, _ progress: (CrashTest.Progress) -> Void
    ) async throws -> (runs: [TrialRecord], notes: [String]) {
        var generator: SeededGenerator = SeededGenerator(seed: options.seed)
        var runs: [TrialRecord] = []
        var open: [Schedule] = named.isEmpty ? Self.branches(of: serial.prefix(2)) : named.filter { !$0.isSerial }
        progress(.exploring(jobs: context.jobs))
        // Each round has the interleavings with one more preemption.
        while !open.isEmpty, runs.count < options.runs {
            if open.count > options.runs - runs.count { open.shuffle(using: &generator) }
            let round: [Schedule] = Array(open.prefix(options.runs - runs.count))
            let known: Int = min(options.runs, runs.count + open.count)
            let made: [TrialRecord] = try await round.run(atOnce: context.jobs) { schedule in
                try await Trial(context, schedule: schedule, serial: serial, seed: options.seed).run()
            } ended: { run, count in
                progress(.judged(judge.result(of: run), done: runs.count + count, of: known))
                // A deadlock costs the whole timeout, and the next interleavings would meet it too.
                return run.ending != .timedOut
            }
            runs += made
            if made.contains(where: { $0.ending == .timedOut }) {
                return (runs, ["The test stopped after a run that did not end in time."])
            }
            open = open.dropFirst(round.count) + (named.isEmpty ? Self.branches(of: made[...]) : [])
        }
        if !named.isEmpty { return (runs, ["All other interleavings were left out by --only."]) }
        let omission: String =
            "At least \(open.count) interleavings were left out, those with the most changes between the tasks. Raise "
            + "--runs, or sample others with another --seed."
        return (runs, open.isEmpty ? [] : [omission])
    }

    private static func branches(of runs: ArraySlice<TrialRecord>) -> [Schedule] {
        runs.flatMap { $0.race?.schedule.branches ?? [] }.map { Schedule($0) }
    }
}
