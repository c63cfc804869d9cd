package import HoldfastHistory

/// The report on a job or a suite, for programs.
package struct SuiteSummary: Sendable, Codable {
    struct Finding: Sendable, Codable {
        let title: String
        let harm: Harm
        let subject: String
        let fault: Cause.Fault?
        let damage: [String]
        let found: String
        let site: CodeSite?
        let repair: String
        let replay: String
    }

    package let verdict: Verdict
    package let headline: String
    let findings: [Finding]
    let runs: Int
    let notCompared: [String]

    init(_ report: SuiteReport) {
        verdict = report.conclusion.verdict
        headline = report.headline
        findings = report.groups.map(\.finding).map { finding in
            let cause = finding.cause
            return Finding(
                title: cause.title, harm: cause.harm, subject: cause.subject, fault: cause.fault,
                damage: cause.damage.sorted(), found: finding.detail, site: finding.site, repair: finding.repair,
                replay: finding.replay)
        }
        runs = report.races.map(\.result.runs).reduce(0, +)
        notCompared = Set(report.races.flatMap(\.result.blindSpots)).sorted()
    }
}
