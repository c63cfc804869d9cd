import Foundation
import HoldfastHistory

/// A row for each server, lock, client, notable run and job: what was done to it, who held it, what it held and did.
struct Timeline {
    private static let rowHeight = 17.0
    private static let headHeight = 22.0
    /// More would be a page that nobody reads.
    private static let maximumNodes = 9
    private static let maximumLocks = 12
    private static let maximumClients = 40
    private static let maximumRuns: Int = 12
    /// Colours of clients; then they come again.
    private static let colours = 8
    /// What is narrower than that is drawn as a stroke, many in one path, without words of its own.
    private static let narrow = 6.0

    private struct Row {
        var name: String
        var label: String
        var y: Double
        var colour: Int?
    }

    private let history: History
    private let runExecutions: [RunExecution]
    private let plot: Plot
    private var heads: [(title: String, y: Double)] = []
    private var nodes: [String: Row] = [:]
    private var locks: [String: Row] = [:]
    private var clients: [String: Row] = [:]
    private var runs: [String: Row] = [:]
    private var height = 0.0

    init(_ history: History, _ application: ApplicationReport) {
        self.history = history
        runExecutions = application.executions + application.jobExecutions
        plot = Plot(history)
        let targets = history.faults.flatMap { $0.target.split(separator: " ").map(String.init) }
        let spans = history.operations(HistoryFunction.acquire)
        let servers: [String] = targets.filter { $0.hasPrefix("node-") || $0.hasPrefix("store") }
        nodes = place("Servers", Self.sorted(servers), most: Self.maximumNodes)
        locks = place("Locks", Self.sorted(spans.filter { $0.outcome == .ok }.map(\.key)), most: Self.maximumLocks)
        let names: [String] =
            history.operations.compactMap(\.client).filter { $0 != "chaos" } + application.workers
            + runExecutions.map(\.worker)
        clients = place(application.facts == nil ? "Clients" : "Workers", Self.sorted(names), most: Self.maximumClients)
        runs = place("Runs hit", application.notableRuns, most: Self.maximumRuns)
        runs.merge(place("Jobs hit", application.notableJobs, most: Self.maximumRuns)) { $1 }
        for (index, name) in clients.keys.sorted(by: Self.isBefore).enumerated() {
            clients[name]?.colour = index % Self.colours
        }
    }

    /// As people count: `w2.1` before `w10.1`.
    private static func isBefore(_ first: String, _ second: String) -> Bool {
        first.compare(second, options: .numeric) == .orderedAscending
    }

    private static func sorted(_ names: [String]) -> [String] { Set(names).sorted(by: isBefore) }

    private mutating func place(_ title: String, _ all: [String], most: Int) -> [String: Row] {
        if all.isEmpty { return [:] }
        heads.append((all.count > most ? "\(title), \(most) of \(all.count)" : title, height))
        height += Self.headHeight
        var rows: [String: Row] = [:]
        for name in all.prefix(most) {
            rows[name] = Row(name: name, label: Self.label(name), y: height)
            height += Self.rowHeight
        }
        return rows
    }

    /// The end of a long name tells more than its beginning.
    private static func label(_ name: String) -> String {
        if name.count <= 19 { return name }
        // A random id is known by its beginning, and its digits are wide.
        if name.allSatisfy({ $0.isHexDigit || $0 == "-" }) { return name.prefix(13) + "…" }
        let last = name.split(separator: "/").last.map { "…/\($0)" } ?? name
        return last.count <= 19 ? last : "…" + name.suffix(18)
    }

    func html() -> String {
        if heads.isEmpty { return "" }
        let all = [nodes, locks, clients, runs].flatMap(\.values).sorted { $0.y < $1.y }
        var marks = plot.bands(history, height: height)
        var names = heads.map { "<text class=\"head\" x=\"0\" y=\"\(Plot.number($0.y + 16))\">\($0.title)</text>" }
        for row in all {
            let middle = Plot.number(row.y + Self.rowHeight / 2)
            names.append("<text x=\"10\" y=\"\(Plot.number(row.y + 12.5))\">\(HTML.escape(row.label))</text>")
            if let colour = row.colour {
                names.append("<circle class=\"c\(colour)\" cx=\"3\" cy=\"\(middle)\" r=\"3\"/>")
            }
            marks.append(Plot.rule(y: row.y + Self.rowHeight / 2))
        }
        marks += faults() + executionsOfRuns() + tenures() + executions()
        return Plot.chart(
            height: height, label: "Timeline of servers, locks, clients and runs", names: names, marks: marks,
            axis: plot.seconds) + legend
    }

    private var legend: String {
        var entries: [(style: String, text: String)] = [("fault", "a fault under way")]
        if !locks.isEmpty {
            entries += [
                ("c0", "a lock held; each client has a colour"),
                ("lost", "its holder did not know that the lease had ended"),
                ("bad", "of one that was killed: until its lease ended at the latest"),
            ]
        }
        if !history.operations(HistoryFunction.run).isEmpty { entries.append(("work", "a job running")) }
        if !runExecutions.isEmpty { entries.append(("work", "a worker executes a run or a job")) }
        return HTML.legend(entries)
    }

    /// On the rows of workers, and on the rows of runs in the colours of the workers and with the faults that hit them.
    private func executionsOfRuns() -> [String] {
        func bar(_ execution: RunExecution, on row: Row, inset: Double, style: String) -> String {
            plot.bar(
                from: execution.from, to: execution.to, y: row.y + inset, height: Self.rowHeight - 2 * inset,
                style: style, title: "\(execution.worker) executed \(execution.run)")
        }
        var bars: [String] = Plot.thinned(runExecutions) { Double($0.to - $0.from) }.compactMap { execution in
            clients[execution.worker].map { bar(execution, on: $0, inset: 6.5, style: "work") }
        }
        for execution in runExecutions {
            guard let row = runs[execution.run] else { continue }
            bars += execution.faults.map { fault in
                plot.bar(
                    from: fault.began, to: fault.ended ?? fault.began, y: row.y + 1, height: Self.rowHeight - 2,
                    style: "fault", title: "\(fault)")
            }
            bars.append(bar(execution, on: row, inset: 5, style: "c\(clients[execution.worker]?.colour ?? 0)"))
        }
        return bars
    }

    private func faults() -> [String] {
        Plot.thinned(history.faults).flatMap { fault in
            fault.target.split(separator: " ").compactMap { target in
                (nodes[String(target)] ?? clients[String(target)]).map { row in
                    let seen = fault.confirmation.map { ": \($0)" } ?? ""
                    return plot.bar(
                        from: fault.began, to: fault.ended ?? fault.began, y: row.y + 1, height: Self.rowHeight - 2,
                        style: "fault", title: "\(fault)\(seen)")
                }
            }
        }
    }

    private func tenures() -> [String] {
        var strokes: [String: [String]] = [:]
        var bars: [String] = []
        for span in Plot.thinned(HeldSpan.all(in: history), weight: { Double($0.believed - $0.from) }) {
            let colour = clients[span.client]?.colour.map { "c\($0)" } ?? "c0"
            let style = span.ending == .unseen ? "bad" : colour
            for row in [locks[span.lock], clients[span.client]].compactMap({ $0 }) {
                let wide = plot.x(span.to) - plot.x(span.from)
                if wide < Self.narrow, span.ending == .released {
                    let length = Plot.number(max(0.7, wide))
                    strokes[style, default: []].append(
                        "M\(Plot.number(plot.x(span.from))) \(Plot.number(row.y + Self.rowHeight / 2))h\(length)")
                } else {
                    bars.append(
                        plot.bar(
                            from: span.from, to: span.to, y: row.y + 4, height: Self.rowHeight - 8, style: style,
                            title: "\(span.client) held \(span.lock), token \(span.token)"))
                }
            }
            if span.believed > span.to, let row = clients[span.client] {
                bars.append(
                    plot.bar(
                        from: span.to, to: span.believed, y: row.y + 4, height: Self.rowHeight - 8, style: "lost",
                        title: "\(span.client) believed to hold \(span.lock), token \(span.token)"))
            }
        }
        // Strokes last: who held a lock for a moment while another believed to is seen.
        return bars
            + strokes.sorted { $0.key < $1.key }.map { style, parts in
                "<path class=\"held \(style)\" d=\"\(parts.joined())\"/>"
            }
    }

    private func executions() -> [String] {
        Plot.thinned(history.operations(HistoryFunction.run)) { $0.completed == nil ? 1 : 0 }.compactMap { run in
            run.client.flatMap { clients[$0] }.map { row in
                plot.bar(
                    from: run.invoked, to: run.completed ?? run.invoked, y: row.y + 6.5,
                    height: Self.rowHeight - 13, style: run.completed == nil ? "bad" : "work", title: "\(run)")
            }
        }
    }
}
