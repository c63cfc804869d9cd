import HoldfastChaos
package import HoldfastHistory

/// A condition that decides the exit status of a benchmark. JUnit has a test case for each.
package struct BenchCheck: Sendable {
    let name: String
    package let verdict: Verdict
    /// Says what is wrong, unless the check has passed.
    package let complaint: String

    init(_ name: String, _ verdict: Verdict, complaint: String) {
        self.name = name
        self.verdict = verdict
        self.complaint = complaint
    }

    init(_ result: Threshold.Result) {
        self.init(
            "\(result.load): \(result.threshold)", result.passed ? .valid : .invalid,
            complaint: "the threshold \(result.sentence)")
    }

    init(_ comparison: RatioComparison) {
        let name = "\(comparison.load): \(comparison.name) is no worse than the baseline"
        if let reason = comparison.reason, comparison.verdict == .unknown {
            self.init(name, .unknown, complaint: "cannot tell whether \"\(comparison.name)\" is worse: \(reason)")
        } else {
            self.init(
                name, comparison.verdict == .worse ? .invalid : .valid,
                complaint: "worse than the baseline: \(comparison.name) went from "
                    + "\(BenchText.amount(comparison.baseline)) to \(BenchText.amount(comparison.now)) "
                    + "(\(comparison.load))"
            )
        }
    }

    func testCase(in group: String) -> JUnitSuite.Case {
        JUnitSuite.Case(name, in: group, JUnitSuite.Outcome(verdict), message: complaint)
    }
}
