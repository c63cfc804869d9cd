import Foundation
import HoldfastHistory

/// The parts of a report that only a user's application has: its runs, and the logs of its processes.
struct ApplicationReport {
    /// More would be a table that nobody reads.
    private static let mostRuns: Int = 20

    let executions: [RunExecution]
    /// The runs that violations name, and then those that faults have hit.
    let notableRuns: [String]
    let jobExecutions: [RunExecution]
    /// The jobs that violations name, and then the others that faults have hit.
    let notableJobs: [String]
    private let violated: Set<String>
    private let history: History

    init(_ result: ChaosResult, _ history: History) {
        self.history = history
        executions = RunExecution.all(in: history)
        let named: [String] = result.judgements.flatMap(\.violations).flatMap { $0.runs ?? [] }
        violated = Set(named)
        var seen: Set<String> = []
        notableRuns = (named + executions.filter { !$0.faults.isEmpty }.map(\.run)).filter { seen.insert($0).inserted }
        jobExecutions = RunExecution.ofJobs(in: WorkLog(history), history)
        let hit = jobExecutions.filter { !$0.faults.isEmpty }.map(\.run)
        let accused = result.judgements.flatMap(\.violations).flatMap { $0.work ?? [] }.filter(hit.contains)
        notableJobs = (accused + hit).filter { seen.insert($0).inserted }
    }

    /// The names of the worker processes, also of those that have recorded nothing.
    var workers: [String] {
        history.witnessed(HistoryFunction.logged).compactMap { $0.value[0].text }.filter { $0.first == "w" }
    }

    /// Nil unless this is the history of an application.
    var facts: [(String, String)]? {
        if history.witnessed(HistoryFunction.checked).isEmpty { return nil }
        let grants: Int = history.operations(HistoryFunction.acquire).count { $0.outcome == .ok }
        let jobs = Set(jobExecutions.map(\.run)).count
        return [("runs", history.witnessed(HistoryFunction.standing).count), ("jobs", jobs), ("locks granted", grants)]
            .filter { $0.1 > 0 }.map { ($0.0, "\($0.1)") }
    }

    var runs: String {
        if notableRuns.isEmpty { return "" }
        let byRun: [String: [RunExecution]] = Dictionary(grouping: executions, by: \.run)
        let statuses: [String: [HistoryEvent]] = Dictionary(grouping: history.witnessed(HistoryFunction.standing)) {
            $0.value[0].text ?? ""
        }
        let rows: [[String]] = notableRuns.prefix(Self.mostRuns).map { run in
            let own: [RunExecution] = byRun[run] ?? []
            let faults: [String] = own.flatMap(\.faults).map {
                HTML.escape("\(Plot.number(Double($0.began) / 1e9)) s: \($0)")
            }
            return [
                HTML.escape(run)
                    + (violated.contains(run) ? " " + HTML.badge("violated", .invalid) : ""),
                HTML.escape(statuses[run]?.first?.value[1].text ?? "lost"),
                HTML.escape(own.map(\.worker).joined(separator: " → ")), faults.joined(separator: "<br>"),
            ]
        }
        let rest: Int = notableRuns.count - rows.count
        return HTML.table(["run", "status", "workers", "faults"], rows, texts: [1, 2, 3])
            + (rest > 0 ? HTML.note("Faults have hit \(rest) more runs.") : "")
    }

    var logs: String {
        let logs: [(name: String, lines: [String])] = history.witnessed(HistoryFunction.logged).map {
            ($0.value[0].text ?? "", ($0.value[1].list ?? []).compactMap(\.text))
        }.sorted { $0.name.compare($1.name, options: .numeric) == .orderedAscending }
        let shown: [String] = logs.filter { !$0.lines.isEmpty }.map { name, lines in
            "<details><summary>\(HTML.escape(name)) <span class=\"figures\">"
                + "\(lines.count == 1 ? "its last line" : "its last \(lines.count) lines")</span></summary>"
                + "<pre>\(HTML.escape(lines.joined(separator: "\n")))</pre></details>"
        }
        return shown.isEmpty && !logs.isEmpty ? "<p>No process has written anything.</p>" : shown.joined()
    }
}
