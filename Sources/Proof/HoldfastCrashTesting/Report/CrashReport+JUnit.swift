import HoldfastChaos
import HoldfastRaces

extension CrashReport {
    /// The XML that CI servers read, with a test case for each run.
    package var junit: String {
        let cases: [JUnitSuite.Case] = runs.map { run in
            if run.outcome.isAcceptable { return JUnitSuite.Case(run.name, in: file, seconds: run.seconds) }
            let lines: [String?] =
                [run.cause, run.order] + run.timeline.map(\.line) + ["Repeat it: \(run.command)", run.output]
            return JUnitSuite.Case(
                run.name, in: file, run.outcome == .undecided ? .error : .failure, kind: run.outcome.rawValue,
                message: run.finding ?? "", details: lines.compactMap(\.self).joined(separator: "\n"),
                seconds: run.seconds)
        }
        return JUnitSuite.document([
            JUnitSuite(
                "\(file) seed \(seed)", cases + JUnitSuite.Case.of(conclusion, in: file), notes: notes, seconds: seconds
            )
        ])
    }
}

extension TimelineEvent {
    /// The time with two decimals.
    var time: String {
        let hundredths: Int = Int((seconds * 100).rounded())
        return "\(hundredths / 100).\(hundredths % 100 < 10 ? "0" : "")\(hundredths % 100) s"
    }

    var who: String? { task.map { "task \($0.rawValue)" } ?? process.map { "process \($0)" } }

    /// The event as plain text.
    package var line: String {
        let mark: String = kind == .effect ? "EFFECT " : kind == .fault ? "FAULT " : ""
        return "\(time)  \(who ?? "         ")  \(mark)\(text)"
    }
}
