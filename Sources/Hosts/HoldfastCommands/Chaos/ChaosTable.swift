import HoldfastChaos
import HoldfastHistory

/// Verdicts for people.
enum ChaosTable {
    static func write(_ result: ChaosResult, quiet: Bool) throws {
        let palette = Palette(for: .standard)
        let output = Output.standard
        if quiet {
            let isPartial = result.verdict == .valid && result.conclusion.checklist.rest != nil
            let share = isPartial ? ", for \(result.conclusion.checklist.share)" : ""
            try output.line("\(result.scenario) seed \(result.seed): \(result.verdict.rawValue)\(share)")
            for judgement in result.judgements where result.verdict == .unknown {
                if let doubt = judgement.doubt { try Output.error.line("\(judgement.guarantee): \(doubt)".visible) }
            }
            return
        }
        var faults = Table(["fault", "planned", "injected", "confirmed", "skipped because"], right: [1, 2, 3])
        for tally in result.faults {
            faults.add([
                Table.Cell(tally.title), "\(tally.planned)", "\(tally.injected)",
                Table.Cell("\(tally.confirmed)", tally.isEnough ? nil : .yellow),
                Table.Cell(tally.reasons.joined(separator: "; ")),
            ])
        }
        try output.line()
        if let search = result.search { try write(search, palette) }
        if !result.faults.isEmpty {
            for line in faults.lines(palette) { try output.line(line) }
            try output.line()
        }
        try write(result.coverage ?? [], palette)
        var table = Table(["guarantee", "verdict", "counted"])
        for judgement in result.judgements {
            table.add([
                Table.Cell(judgement.guarantee), cell(judgement.verdict),
                Table.Cell(judgement.guarantee == ChaosResult.faultsHappened ? "" : judgement.counted),
            ])
        }
        for line in table.lines(palette) { try output.line(line) }
        if !result.remarks.isEmpty {
            try output.line()
            for remark in result.remarks { try output.line(remark.visible) }
        }
        for judgement in result.judgements { try write(judgement, palette) }
        try output.line()
    }

    private static func write(_ coverage: [FunctionCoverage], _ palette: Palette) throws {
        if coverage.isEmpty { return }
        var table = Table(FunctionCoverage.heads, right: [1, 2, 3, 4, 5])
        for row in coverage { table.add(row.cells.map { Table.Cell($0.visible, row.gap == nil ? nil : .yellow) }) }
        for line in table.lines(palette) { try Output.standard.line(line) }
        try Output.standard.line()
    }

    private static func write(_ search: SearchReport, _ palette: Palette) throws {
        if search.points.isEmpty { return }
        var table: Table = Table(["operation", "points", "disturbances", "commands"], right: [1, 2])
        for row in search.operations {
            table.add([Table.Cell(row.name), "\(row.points)", "\(row.disturbances)", Table.Cell(row.commands)])
        }
        for line in table.lines(palette) { try Output.standard.line(line) }
        try Output.standard.line()
    }

    private static func write(_ judgement: Judgement, _ palette: Palette) throws {
        if let doubt = judgement.doubt {
            try Output.standard.line("\n\(judgement.guarantee): unknown, \(doubt)".visible)
        }
        // Findings of the search differ from each other, so none is left out.
        let told: [Violation] = judgement.violations.enumerated().filter { $0 < 3 || $1.finding != nil }.map(\.1)
        for violation in told {
            try Output.standard.line()
            try Output.standard.line(Style.red(violation.sentence.visible, palette))
            if violation.finding == nil {
                try Output.standard.line("  from \(seconds(violation.from)) to \(seconds(violation.to))")
            }
            for operation in violation.operations + (violation.story ?? []) {
                let line: String = "    \(operation)".visible
                try Output.standard.line(Story.isMarked(line) ? Style.yellow(line, palette) : line)
            }
            if let finding = violation.finding {
                try Output.standard.line("  To pass in spite of this finding, add --accept \(finding)")
            }
            for fault in violation.faults {
                try Output.standard.line(Style.yellow("    fault: \(fault)".visible, palette))
            }
        }
        let untold = judgement.violationCount - told.count
        if untold > 0 { try Output.standard.line("  and \(untold) more") }
    }

    private static func seconds(_ nanoseconds: Int64) -> String {
        "\((Double(nanoseconds) / 1_000_000).rounded() / 1000) s"
    }

    static func cell(_ verdict: Verdict) -> Table.Cell {
        switch verdict {
        case .valid: Table.Cell("holds", .green)
        case .invalid: Table.Cell("VIOLATED", .red)
        case .unknown: Table.Cell("unknown", .yellow)
        }
    }

    static func write(_ hunt: MutantHunt) throws {
        let palette = Palette(for: .standard)
        let name = "mutant \(hunt.mutant.rawValue) of \(hunt.scenario)"
        if let evidence = hunt.evidence {
            try Output.standard.line(Style.green("\(name): found", palette) + " (\(evidence))")
        } else {
            try Output.standard.line(Style.red("\(name): SURVIVED \(hunt.runs) runs", palette))
        }
    }

    /// What all runs together suffered.
    private static func write(_ faults: [FaultTotal], _ palette: Palette) throws {
        var table = Table(["fault, in all runs", "form", "planned", "seen", "skipped because"], right: [2, 3])
        for fault in faults {
            table.add([
                Table.Cell(fault.title), Table.Cell(fault.form), "\(fault.planned)",
                Table.Cell("\(fault.confirmed)", fault.isMissing ? .yellow : nil),
                Table.Cell(fault.absence ?? ""),
            ])
        }
        for line in table.lines(palette) { try Output.standard.line(line) }
        try Output.standard.line()
    }

    /// - Parameter quiet: The runs have told their verdicts; only what none of them told is left.
    static func write(_ summary: BatterySummary, quiet: Bool) throws {
        let palette = Palette(for: .standard)
        if !quiet, summary.results.count > 1 { try write(summary.faults, palette) }
        for scenario in summary.missing.keys.sorted() {
            let missing = (summary.missing[scenario] ?? []).map(\.rawValue).joined(separator: ", ")
            try Output.standard.line(
                Style.yellow("\(scenario): did not happen in any run, but must in at least one: \(missing)", palette))
        }
        let told = (summary.results.map(\.verdict) + summary.hunts.map { $0.isFound ? .valid : .invalid }).combined
        if quiet, summary.verdict == told { return }
        let runs = summary.results.count == 1 ? "1 run" : "\(summary.results.count) runs"
        let mutants = summary.hunts.isEmpty ? "" : ", \(summary.hunts.count) mutants"
        let conclusion = summary.conclusion
        let (sentence, style): (String, Style) =
            switch conclusion.verdict {
            case .valid: ("Every guarantee held in \(runs)\(mutants).", .green)
            case .invalid: ("A guarantee was violated, or a mutant survived (\(runs)\(mutants)).", .red)
            case .unknown: ("Some guarantees could not be decided (\(runs)\(mutants)).", .yellow)
            }
        try Output.standard.line(style(conclusion.headline(sentence).visible, palette))
    }
}
