import HoldfastChaos
import HoldfastHistory

extension RaceReport {
    /// The report as one page that needs no other file.
    public var html: String {
        RacePage.document(
            title: "Races of two callers", headline: headline, verdict, introduction: paragraphs(remarks),
            body: findings.reversed().map(section).joined(separator: "\n"))
    }

    /// The report in the XML that CI servers read.
    public var junit: String {
        let search = JUnitSuite.Case(
            "the callers end as in a serial order", in: "races", JUnitSuite.Outcome(verdict), message: headline,
            details: description,
            seconds: seconds)
        return JUnitSuite.document([JUnitSuite("races", [search], seconds: seconds)])
    }

    private func section(_ finding: RaceFinding) -> String {
        let states: [(String, String)] =
            finding.found.map { [("found", $0)] + finding.expected.map { ("expected", $0) } } ?? []
        return """
            <section><h2>\(finding.isAccepted ? "Accepted interleaving" : "Interleaving") \(finding.interleaving)</h2>
            \(RacePage.story(finding.story))
            <dl class="facts">\(states.map { "<div><dt>\($0)</dt><dd>\(escape($1))</dd></div>" }.joined())</dl>
            \(finding.isAccepted ? "" : paragraphs(finding.advice(spelling, faults: faults)))</section>
            """
    }

    private func paragraphs(_ texts: [String]) -> String { texts.map { "<p>\(escape($0))</p>" }.joined() }

    private func escape(_ text: String) -> String { JUnitReport.escape(text) }
}
