package import HoldfastAgents
import HoldfastChaos
import HoldfastHTTP
import HoldfastHistory
package import HoldfastRuntime

/// Tests whether a program has each of its effects exactly once, whatever fails and whenever.
///
/// Two runs without faults show the boundaries and the wanted effects. Then each fault strikes each boundary in a run
/// of its own. A file with a race gets a ``RaceTest`` instead.
package struct CrashTest: Sendable {
    package struct Options: Sendable {
        /// Determines the sample of boundaries, and how the model varies its answers.
        package var seed: UInt64 = 1
        /// How many runs go at once.
        package var jobs: Int = 4
        /// The most runs with faults, or the most interleavings of a race.
        package var runs: Int = 100
        /// Whether the test may pass although ``runs`` has left faults out.
        package var acceptsPartial: Bool = false
        /// Faults, boundaries, or runs such as `kill-after@effect-2`; empty for all.
        package var only: [String] = []
        /// The command line of the test, for the commands that repeat single runs.
        package var command: String = "holdfast verify agent"

        package init() {}
    }

    package enum Progress: Sendable {
        case planned(runs: Int, boundaries: Int, jobs: Int)
        /// The serial orders of a race are known. The total of `judged` then grows, as runs find further interleavings.
        case exploring(jobs: Int)
        case judged(RunResult, done: Int, of: Int)
    }

    private let file: CrashFile
    private let runtime: any Runtime

    package init(_ file: CrashFile, runtime: any Runtime = LiveRuntime()) {
        self.file = file
        self.runtime = runtime
    }

    /// - Parameter script: Nil for a program without a model.
    /// - Throws: `ChaosError` if a command around the program fails, or `options.only` names no run.
    package func run(
        script: ScriptedModel?, options: Options, progress: (Progress) -> Void = { _ in }
    ) async throws -> CrashReport {
        let began: Instant = runtime.now
        var report: CrashReport = try await withContext(script: file.race?.script ?? script) { context in
            if file.race == nil { return try await test(context, options, progress) }
            var context: Trial.Context = context
            if file.separatesRuns { context.jobs = options.jobs }
            return try await RaceTest(context: context, options: options).run(progress: progress)
        }
        report.seconds = Double(began.duration(to: runtime.now).milliseconds) / 1000
        return report
    }

    /// Runs the program once without faults, with the real model at `address`.
    /// - Returns: the model's answers as a script. It contains nothing of the requests, and so no API key.
    package func record(from address: String) async throws -> ScriptedModel {
        let record: TrialRecord = try await withContext(script: nil) { context in
            var context: Trial.Context = context
            context.upstream = address
            return try await Trial(context, injection: nil, clean: nil, seed: 0).run()
        }
        if let doubt = CleanRunCheck(file: file).obstacle(in: record) {
            throw ChaosError("nothing was recorded: \(doubt)" + (record.output.isEmpty ? "" : "\n\(record.output)"))
        }
        guard record.recording.contains(where: { !$0.calls.isEmpty }) else {
            throw ChaosError("nothing was recorded: the model called no tool. Give the program a task that needs one")
        }
        return ScriptedModel(turns: record.recording)
    }

    func withContext<Value>(
        script: ScriptedModel?, _ body: (Trial.Context) async throws -> Value
    ) async throws -> Value {
        let client: HTTPClient = HTTPClient(runtime: runtime)
        return try await withCleanUp({ await client.close() }) {
            try await body(Trial.Context(file: file, script: script, runtime: runtime, client: client))
        }
    }

    private func test(_ context: Trial.Context, _ options: Options, _ progress: (Progress) -> Void) async throws
        -> CrashReport
    {
        let check: CleanRunCheck = CleanRunCheck(file: file)
        let clean: TrialRecord = try await Trial(context, injection: nil, clean: nil, seed: options.seed).run()
        let judge: Judge = Judge(clean: clean, command: "\(options.command) --seed \(options.seed)")
        var report: CrashReport = CrashReport(file: file.path, seed: options.seed, clean: clean)
        report.runs = [judge.result(of: clean, doubt: check.doubt(about: clean))]
        guard report.runs[0].outcome == .right else { return report }
        let plan: CrashPlan = try CrashPlan(
            boundaries: clean.boundaries, canCancel: file.commands[.cancel] != nil, hasLookUps: file.hasLookUps,
            options: options)
        let second: TrialRecord = try await Trial(context, injection: nil, clean: nil, seed: ~options.seed).run()
        if let doubt = check.difference(between: clean, and: second) {
            report.runs = [judge.result(of: second, doubt: doubt)]
            return report
        }
        report.notes = (plan.omission.map { [$0] } ?? []) + check.notes(on: clean)
        report.checklist = Checklist(acceptsPartial: options.acceptsPartial)
        report.checklist?.add(tested: plan.injections.count, untested: plan.leftOut.map(\.name))
        let jobs: Int = file.separatesRuns ? options.jobs : 1
        progress(.planned(runs: plan.injections.count, boundaries: clean.boundaries.count, jobs: jobs))
        report.runs += try await plan.injections.run(atOnce: jobs) { injection in
            // The seed of a run does not depend on the other runs, so that it can be repeated alone.
            let seed: UInt64 = injection.name.utf8.reduce(options.seed) { $0 &* 1_000_003 &+ UInt64($1) }
            return judge.result(of: try await Trial(context, injection: injection, clean: clean, seed: seed).run())
        } ended: { result, count in
            progress(.judged(result, done: count, of: plan.injections.count))
            return true
        }
        return report
    }
}
