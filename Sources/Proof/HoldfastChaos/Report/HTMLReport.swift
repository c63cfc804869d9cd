import HoldfastHistory

/// One page that needs nothing else: verdicts, a timeline, latencies, violations, and how to repeat the run.
enum HTMLReport {
    static func text(_ result: ChaosResult, _ history: History, command: String) -> String {
        let application: ApplicationReport = ApplicationReport(result, history)
        let repetition =
            HTML.preformatted(command)
            + "<p>The seed determines the work and the faults. Real processes vary in speed, so no two runs are the "
            + "same.</p>"
        return HTML.page(
            result.scenario, by: "Holdfast chaos", outcome: (word(result.verdict), result.verdict),
            introduction: [
                HTML.paragraphs([result.about]),
                HTML.summary(result.conclusion.headline(summary(result)), result.verdict),
                facts(result, history, application),
            ],
            sections: [
                ("Guarantees", guarantees(result)),
                ("Violations", violations(result)),
                ("Coverage", coverage(result.coverage ?? [])),
                result.search.map { ("Search", search($0)) } ?? ("Limits", HTML.paragraphs(result.remarks)),
                ("Timeline", Timeline(history, application).html()),
                ("Runs that faults have hit", application.runs),
                ("Faults", faults(result)),
                ("Recovery", Recovery(history).html()),
                ("Waiting for locks", LatencyChart(history).html()),
                ("Events that must happen sometimes", occurrences(result)),
                ("Logs", application.logs),
                ("Repeat this run", repetition),
            ])
    }

    private static func word(_ verdict: Verdict) -> String {
        switch verdict {
        case .valid: "holds"
        case .invalid: "violated"
        case .unknown: "unknown"
        }
    }

    private static func summary(_ result: ChaosResult) -> String {
        let judged = result.judgements.count
        let faults = result.faults.reduce(0) { $0 + $1.confirmed }
        let through = faults == 0 ? "without any fault" : "through \(faults) faults"
        let violated = result.judgements.count { $0.verdict == .invalid }
        let open = result.judgements.count { $0.verdict == .unknown }
        return switch result.verdict {
        case .valid: "All \(judged) guarantees held \(through)."
        case .invalid: "\(violated) of \(judged) guarantees violated \(through)."
        case .unknown: "\(open) of \(judged) guarantees could not be decided; the others held \(through)."
        }
    }

    private static func facts(_ result: ChaosResult, _ history: History, _ application: ApplicationReport) -> String {
        let seconds = Double(history.end / 1_000_000) / 1000
        var facts: [(String, String)] = [("seed", "\(result.seed)"), ("length", "\(seconds) s")]
        facts += application.facts ?? [("operations", "\(history.operations.count)")]
        facts.append(("worker processes", "\(result.workersStarted)"))
        if let mutant = result.mutant { facts.append(("switched off", mutant.rawValue)) }
        return HTML.tiles(facts)
    }

    private static func guarantees(_ result: ChaosResult) -> String {
        let rows = result.judgements.map { judgement in
            // The faults have a table of their own.
            let shown = judgement.guarantee == ChaosResult.faultsHappened ? [] : judgement.figures
            let figures = shown.filter { $0.value != 0 }.map { "\($0.value) \(HTML.escape($0.name))" }
            let doubt = judgement.doubt.map { "<br><em>\(HTML.escape($0))</em>" } ?? ""
            return "<tr><td>\(HTML.escape(judgement.guarantee))</td>"
                + "<td>\(HTML.badge(word(judgement.verdict), judgement.verdict))</td>"
                + "<td class=\"figures\">\(figures.joined(separator: " · "))\(doubt)</td></tr>"
        }
        return "<table class=\"verdicts\">\(rows.joined())</table>"
    }

    private static func violations(_ result: ChaosResult) -> String {
        result.judgements.flatMap(\.violations).map { violation in
            if violation.finding != nil { return story(violation) }
            let from = Double(violation.from / 1_000_000) / 1000
            let to = Double(violation.to / 1_000_000) / 1000
            let operations = violation.operations.map { "<li>\(HTML.escape($0))</li>" }.joined()
            let faults = violation.faults.map { "<li class=\"fault\">\(HTML.escape($0))</li>" }.joined()
            return "<article><h3>\(HTML.escape(violation.sentence))</h3><p>from \(from) s to \(to) s</p>"
                + "<ul>\(operations)\(faults)</ul>\(violation.story.map(storyList) ?? "")</article>"
        }.joined()
    }

    private static func story(_ violation: Violation) -> String {
        "<article><h3>\(HTML.escape(violation.sentence))</h3><p>\(HTML.escape(violation.finding ?? ""))</p>"
            + "\(storyList(violation.operations))</article>"
    }

    private static func storyList(_ story: [String]) -> String {
        let lines: [String] = story.map { line in
            let classes: [String] = (line.hasPrefix(" ") ? ["command"] : []) + (Story.isMarked(line) ? ["fault"] : [])
            let text: String = HTML.escape(String(line.trimmingPrefix(while: \.isWhitespace)))
            return "<li class=\"\(classes.joined(separator: " "))\">\(text)</li>"
        }
        return "<ul class=\"story\">\(lines.joined())</ul>"
    }

    private static func coverage(_ functions: [FunctionCoverage]) -> String {
        if functions.isEmpty { return "" }
        let open = HTML.escape(functions.flatMap(\.placesNotKilled).joined(separator: "\n"))
        return HTML.table(FunctionCoverage.heads, functions.map { $0.cells.map(HTML.escape) })
            + (open.isEmpty
                ? "" : "<details><summary>Places without an aimed kill</summary><pre>\(open)</pre></details>")
    }

    private static func search(_ report: SearchReport) -> String {
        let rows: [[String]] = report.operations.map {
            [HTML.escape($0.name), HTML.escape($0.commands), "\($0.points)", "\($0.disturbances)"]
        }
        let heads: [String] = ["operation", "commands", "points", "disturbances"]
        return (rows.isEmpty ? "" : HTML.table(heads, rows, texts: [1]))
            + report.remarks.map(HTML.note).joined()
    }

    private static func faults(_ result: ChaosResult) -> String {
        if result.faults.isEmpty { return "<p>No faults were planned.</p>" }
        let hasReasons = result.faults.contains { !$0.reasons.isEmpty }
        let rows = result.faults.map { tally in
            [HTML.escape(tally.title), "\(tally.planned)", "\(tally.injected)", "\(tally.confirmed)"]
                + (hasReasons ? [HTML.escape(tally.reasons.joined(separator: "; "))] : [])
        }
        let heads = ["fault", "planned", "injected", "confirmed"] + (hasReasons ? ["skipped because"] : [])
        return HTML.table(heads, rows, texts: [4])
    }

    private static func occurrences(_ result: ChaosResult) -> String {
        let rows = Occurrence.allCases.compactMap { occurrence -> String? in
            let count = result.occurrences[occurrence.rawValue] ?? 0
            let isExpected = result.expected.contains(occurrence)
            guard count > 0 || isExpected else { return nil }
            return "<tr><td>\(occurrence.rawValue)</td><td class=\"n\">\(count)</td>"
                + "<td>\(isExpected ? "expected" : "")</td></tr>"
        }
        return rows.isEmpty ? "" : "<table>\(rows.joined())</table>"
    }
}
