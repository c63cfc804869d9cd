import HoldfastChaos
import HoldfastHistory

extension RaceReport {
    /// The report as one page that needs no other file.
    public var html: String {
        HTML.page(
            "Races of two callers", by: "Holdfast", style: RacePage.style,
            introduction: [HTML.summary(headline, verdict), HTML.paragraphs(remarks)],
            sections: findings.reversed().map(section))
    }

    /// The report in the XML that CI servers read.
    public var junit: String {
        let search = JUnitSuite.Case(
            "the callers end as in a serial order", in: "races", JUnitSuite.Outcome(verdict), message: headline,
            details: description,
            seconds: seconds)
        return JUnitSuite.document([JUnitSuite("races", [search], seconds: seconds)])
    }

    private func section(_ finding: RaceFinding) -> (title: String, body: String) {
        let states: [(String, String)] =
            finding.found.map { [("found", $0)] + finding.expected.map { ("expected", $0) } } ?? []
        return (
            "\(finding.isAccepted ? "Accepted interleaving" : "Interleaving") \(finding.interleaving)",
            RacePage.story(finding.story) + HTML.tiles(states)
                + (finding.isAccepted ? "" : HTML.paragraphs(finding.advice(spelling, faults: faults)))
        )
    }
}
