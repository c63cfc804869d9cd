import HoldfastChaos
import HoldfastHistory
import HoldfastRaces

extension CrashReport {
    /// One page that needs nothing else: the table of runs, and a timeline for each that went wrong.
    package var page: String {
        let word: String = verdict == .valid ? "holds" : verdict == .invalid ? "violated" : "undecided"
        let facts: [(String, String)] =
            tally.map { ($0.outcome.rawValue, "\($0.runs)") } + [("seed", "\(seed)"), ("time", "\(Int(seconds)) s")]
        let wanted: [String] = effects.sorted(by: <).map {
            "<code>\(HTML.escape($0.key.brief))</code> \(abs($0.value).times)"
        }
        let faults: [Fault] = Fault.allCases.filter { fault in runs.contains { $0.fault == fault } }
        let named = (tasks ?? [:]).sorted(by: <).map { "<b>\($0.key)</b>: \(HTML.escape($0.value))" }
        return HTML.page(
            file, by: "Holdfast \(isRace ? "race" : "crash") test", outcome: (word, verdict), style: Self.style,
            introduction: [HTML.summary(summary, verdict), HTML.tiles(facts)],
            sections: [
                ("Tasks", HTML.list(named)),
                ("Runs", (isRace ? raceTable : table + otherTable) + legend),
                ("Limits of this test", HTML.list(notes.map(HTML.escape))),
                ("Findings", failures.enumerated().map { article($1, isOpen: $0 < 3) }.joined(separator: "\n")),
                ("Wanted effects", HTML.list(isRace ? [] : wanted)),
                ("Faults", HTML.list(faults.map { "<b>\($0.rawValue)</b>: \($0.meaning)" })),
            ])
    }

    private var table: String {
        let columns: [Fault] = columns
        if columns.isEmpty { return "" }
        let lines: [String] = rows.map { boundary, runs in
            let cells: [String] = zip(columns, runs).map { fault, run in
                run.map { "<td data-head=\"\(fault.rawValue)\">\(badge($0))</td>" } ?? "<td></td>"
            }
            return "<tr><td><b>\(boundary.name)</b> <span class=\"figures\">\(HTML.escape(boundary.title))</span></td>"
                + "\(cells.joined())</tr>"
        }
        let heads: String = columns.map { "<th>\($0.rawValue)</th>" }.joined()
        return "<table class=\"blocks runs\"><tr><th>boundary</th>\(heads)</tr>\(lines.joined())</table>"
    }

    private var raceTable: String {
        let lines: [String] = runs.map { run in
            "<tr><td><b>\(run.name)</b> \(badge(run))</td><td>\(chips(run))</td></tr>"
        }
        return "<table class=\"blocks orders\"><tr><th>run</th><th>steps</th></tr>\(lines.joined())</table>"
    }

    private func chips(_ run: RunResult) -> String {
        (run.steps ?? []).map {
            "<span class=\"step \($0.task.rawValue)\">\($0.task.rawValue) \($0.kind.rawValue)</span>"
        }
        .joined(separator: " ")
    }

    private var otherTable: String {
        "<p class=\"others\">\(otherRuns.map { "<span>\($0.name) \(badge($0))</span>" }.joined())</p>"
    }

    private var legend: String {
        let entries: [String] = tally.map { "<span><b>\($0.outcome.rawValue)</b>: \(meaning(of: $0.outcome))</span>" }
        return "<p class=\"legend\">\(entries.joined())</p>"
    }

    private func badge(_ run: RunResult) -> String {
        let (word, style): (String, String) = (run.outcome.rawValue, "badge \(run.outcome.verdict.rawValue)")
        return run.outcome.isAcceptable
            ? "<span class=\"\(style) \(word)\">\(word)</span>"
            : "<a class=\"\(style)\" href=\"#\(run.name)\">\(word)</a>"
    }

    private func article(_ run: RunResult, isOpen: Bool) -> String {
        let events: [String] = run.timeline.map { event in
            let lane: Int? = event.task.map { $0 == .a ? 0 : 3 } ?? event.process.map { ($0 - 1) % 8 }
            let colour: String = lane.map { " style=\"--lane:var(--c\($0))\"" } ?? ""
            let mark: String = event.kind == .effect || event.kind == .fault ? "<b>\(event.kind.rawValue)</b> " : ""
            return "<li class=\"\(event.kind.rawValue)\"\(colour)><time>\(event.time)</time>"
                + "<span class=\"who\">\(event.who ?? "")</span>"
                + "<span class=\"what\">\(mark)\(HTML.escape(event.text))</span></li>"
        }
        let output: String = run.output ?? ""
        return """
            <article id="\(run.name)" class="\(run.outcome.verdict.rawValue)"><h3>\(HTML.escape(run.finding ?? ""))</h3>
            <p><b>\(run.name)</b>\(run.fault.map { ": \($0.meaning)" } ?? " \(chips(run))")</p>
            \(run.cause.map { "<p class=\"cause\">\(HTML.escape($0))</p>" } ?? "")
            <details\(isOpen ? " open" : "")><summary>Timeline, and how to repeat it</summary>
            <ol class="timeline">\(events.joined())</ol>
            \(output.isEmpty ? "" : "<p>The last lines of the program:</p>\(HTML.preformatted(output))")
            <p>Repeat this run:</p>\(HTML.preformatted(run.command))</details></article>
            """
    }

    private static let style: String = """
        h1,li,.runs td{overflow-wrap:anywhere}.runs th{white-space:nowrap}a.badge{text-decoration:none}
        .badge.keys{background:#2b6a9b}.badge.waits{background:#6b5b95}
        .step{display:inline-block;white-space:nowrap;font-size:.8rem;padding:0 .45em;border-radius:4px;
        color:var(--ink);background:color-mix(in srgb,var(--c0) 25%,transparent)}
        .step.b{background:color-mix(in srgb,var(--c3) 25%,transparent)}.orders td:first-child{white-space:nowrap}
        .others>span{display:inline-block;margin:0 1.5rem .4rem 0}section>ul{padding-left:1.1rem}
        article.unknown{border-color:var(--doubt)}article:target{background:var(--card)}
        article .cause{color:var(--ink);margin:.3rem 0}summary{cursor:pointer;color:var(--soft)}
        article pre{margin:.3rem 0 .7rem;font-size:.85rem}
        .timeline{list-style:none;margin:.6rem 0;padding:0;font-size:.9rem;--lane:var(--line)}
        .timeline li{display:grid;grid-template-columns:4.2rem 5.4rem minmax(0,1fr);color:var(--soft)}
        .timeline time{text-align:right;padding:.15rem .8rem 0 0;font-variant-numeric:tabular-nums}
        .who{color:var(--lane);font-weight:600;padding-top:.15rem}
        .what{border-left:3px solid var(--lane);padding:.15rem .6rem}
        .timeline .effect .what{color:var(--ink);background:color-mix(in srgb,var(--lane) 16%,transparent)}
        .timeline .fault .what{color:var(--ink);background:color-mix(in srgb,var(--fault) 22%,transparent)}
        @media (max-width:640px){.runs tr:first-child,.orders tr:first-child{display:none}
        .runs td[data-head]{width:50%;padding:.15rem 0}
        .runs td[data-head]:before{display:inline-block;width:5.6rem}
        .timeline li{grid-template-columns:5.2rem minmax(0,1fr);font-size:.85rem}
        .timeline time{text-align:left}.who{grid-row:2;padding:0 0 .3rem}.what{grid-column:2;grid-row:1/3}}
        """
}
