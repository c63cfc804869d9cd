import HoldfastChaos
import HoldfastRaces

extension CrashReport {
    /// The XML that CI servers read, with a test case for each run.
    package var junit: String {
        let escape: (String) -> String = JUnitReport.escape
        let cases: [String] = runs.map { run in
            let head: String =
                "    <testcase classname=\"\(escape(file))\" name=\"\(run.name)\" time=\"\(run.seconds)\""
            if run.outcome.isAcceptable { return head + "/>" }
            let tag: String = run.outcome == .undecided ? "error" : "failure"
            let lines: [String?] =
                [run.cause, run.order] + run.timeline.map(\.line) + ["Repeat it: \(run.command)", run.output]
            return "\(head)>\n      <\(tag) type=\"\(run.outcome.rawValue)\" message=\"\(escape(run.finding ?? ""))\">"
                + "\(escape(lines.compactMap(\.self).joined(separator: "\n")))</\(tag)>\n    </testcase>"
        }
        let errors: Int = runs.count { $0.outcome == .undecided }
        return """
            <?xml version="1.0" encoding="UTF-8"?>
            <testsuites>
              <testsuite name="\(escape(file)) seed \(seed)" tests="\(runs.count)" \
            failures="\(failures.count - errors)" errors="\(errors)" time="\(seconds)">
            \(cases.joined(separator: "\n"))
                <system-out>\(escape(notes.joined(separator: "\n")))</system-out>
              </testsuite>
            </testsuites>

            """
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
