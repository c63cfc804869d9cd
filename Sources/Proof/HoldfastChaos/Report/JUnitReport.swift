import HoldfastHistory

/// Verdicts in the XML that CI servers read: a suite for each run, a case for each guarantee.
enum JUnitReport {
    /// - Parameter gaps: What had to happen in one of the runs, but did not.
    static func text(_ results: [ChaosResult], _ hunts: [MutantHunt], gaps: [String] = []) -> String {
        var suites: [JUnitSuite] = results.map(suite)
        if !hunts.isEmpty { suites.append(JUnitSuite("mutants", hunts.map(testCase))) }
        let missing: [JUnitSuite.Case] = gaps.map {
            JUnitSuite.Case($0, in: "all runs", .error, message: "it did not happen in any run")
        }
        if !missing.isEmpty { suites.append(JUnitSuite("all runs", missing)) }
        return JUnitSuite.document(suites)
    }

    private static func suite(_ result: ChaosResult) -> JUnitSuite {
        let accepted: [JUnitSuite.Case] = (result.search?.accepted ?? []).map { violation in
            JUnitSuite.Case(
                "accepted: \(violation.finding ?? "")", in: result.scenario, .skipped, message: violation.sentence)
        }
        let functions = (result.coverage ?? []).map { row in
            JUnitSuite.Case(
                "\(row.function) is interrupted and repeated", in: result.scenario, row.gap == nil ? .passed : .skipped,
                message: row.gap.map { "Not tested: \($0)." })
        }
        return JUnitSuite(
            "\(result.scenario) seed \(result.seed)",
            result.judgements.map { testCase($0, in: result.scenario) } + accepted + functions
                + (result.verdict == .valid ? JUnitSuite.Case.of(result.conclusion, in: result.scenario) : []),
            notes: result.remarks,
            seconds: Double(result.seconds))
    }

    private static func testCase(_ judgement: Judgement, in scenario: String) -> JUnitSuite.Case {
        switch judgement.verdict {
        case .valid: return JUnitSuite.Case(judgement.guarantee, in: scenario)
        case .invalid:
            let text = judgement.violations.map { violation in
                let name: [String] = violation.finding.map { ["finding: \($0)"] } ?? []
                let lines: [String] = [violation.sentence] + violation.operations + (violation.story ?? [])
                return (lines + violation.faults.map { "fault: \($0)" } + name).joined(separator: "\n")
            }.joined(separator: "\n\n")
            let message: String = judgement.violations.first?.sentence ?? "violated: \(judgement.counted)"
            return JUnitSuite.Case(judgement.guarantee, in: scenario, .failure, message: message, details: text)
        case .unknown:
            return JUnitSuite.Case(judgement.guarantee, in: scenario, .error, message: judgement.doubt ?? "unknown")
        }
    }

    private static func testCase(_ hunt: MutantHunt) -> JUnitSuite.Case {
        JUnitSuite.Case(
            "\(hunt.mutant.rawValue) is found", in: hunt.scenario, hunt.isFound ? .passed : .failure,
            message: "it survived \(hunt.runs) runs")
    }
}
