import HoldfastChaos
import HoldfastHistory

extension SuiteReport {
    private static let style: String = """

        article{margin:1.8rem 0}article.known{border-color:var(--line)}article h2{margin:0 0 .4rem}
        article dl{display:grid;grid-template-columns:4rem minmax(0,1fr);gap:.15rem .6rem;margin:0}
        article dt{color:var(--soft)}article dd{margin:0}.at,.replay{font:.85rem/1.8 ui-monospace,monospace}
        .replay{user-select:all}article .callers{margin-top:.5rem}
        @media (max-width:640px){article dl{display:block}article dt{margin-top:.4rem;font-size:.8rem}}
        """

    /// The report as one page that needs no other file.
    var html: String {
        let articles = (groups.filter(\.isNew) + groups.filter { !$0.isNew }).enumerated().map { place, group in
            let facts = group.facts.map { "<dt>\($0)</dt><dd class=\"\($0)\">\(HTML.escape($1))</dd>" }
            return """
                <article class="\(group.isNew ? "new" : "known")">
                <h2>\(group.isNew ? "\(place + 1)." : "Known:") \(HTML.escape(group.finding.cause.title))</h2>
                <dl>\(facts.joined())</dl><details\(place == 0 ? " open" : "")><summary>The story</summary>
                \(RacePage.story(group.finding.story))</details></article>
                """
        }
        return HTML.page(
            isJob ? "Repetitions of a job" : "Races of the test suite", by: "Holdfast",
            style: RacePage.style + Self.style, introduction: [HTML.summary(headline, conclusion.verdict)],
            sections: [("", articles.joined(separator: "\n"))] + remarks.map { ($0, HTML.list($1.map(HTML.escape))) })
    }

    /// The report in the XML that CI servers read. Only a new finding is a failure.
    var junit: String {
        var cases = groups.map { group in
            let cause = group.finding.cause
            return JUnitSuite.Case(
                cause.title, in: cause.function, group.isNew && !accepts ? .failure : .passed,
                kind: cause.harm.rawValue,
                message: group.finding.detail, details: group.lines(withStory: true).joined(separator: "\n"))
        }
        cases += doubts.map { reason, operations, _ in
            JUnitSuite.Case(reason, in: "not raced", .skipped, message: operations.joined(separator: ", "))
        }
        cases.append(
            JUnitSuite.Case("races were run", in: "races", decidedCount > 0 ? .passed : .error, message: headline))
        cases += JUnitSuite.Case.of(conclusion, in: "races")
        let notes = [headline] + remarks.flatMap { heading, lines in lines.map { "\(heading): \($0)" } }
        return JUnitSuite.document([JUnitSuite("races", cases, notes: notes, seconds: seconds.rounded())])
    }
}
