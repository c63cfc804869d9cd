import HoldfastChaos
import HoldfastTerminal

/// Tells the events of a run in two columns.
enum RaceStory {
    private static let columnWidth: Int = 54
    private static let mostLines: Int = 200

    /// - Parameter subjects: The titles of the data that has gone wrong, if that is known.
    static func lines(of run: RunRecord, about subjects: Set<String>? = nil) -> [RaceFinding.Line] {
        var lateAnswers: [Racer: String] = [:]
        let hasNodes = run.events.contains { $0.answers.keys.contains { $0 > 0 } }
        let lines: [RaceFinding.Line] = StoryOutline(run, about: subjects).passages.map { events in
            let event = events[0]
            guard events.count == 1 else {
                return RaceFinding.Line(
                    caller: event.caller.rawValue, text: "(\(events.count.counted("other command")))")
            }
            var line = RaceFinding.Line(caller: event.caller.rawValue, text: text(of: event), source: event.source)
            if event.command?.effect != nil { return line }
            line.answer = event.answer.map { abbreviated($0.text, to: 100) }
            if hasNodes, event.server?.isNode == true { line.answer = answersOfNodes(event.answers) }
            if event.wasBlocked { lateAnswers[event.caller] = exchange(&line.answer, with: "(is blocked)") }
            if case .woke = event.kind { line.answer = lateAnswers.removeValue(forKey: event.caller) }
            if line.answer == line.text { line.answer = nil }
            return line
        }
        let folded: [RaceFinding.Line] = lines.foldingRounds(by: \.self) { last, remark in
            RaceFinding.Line(caller: last.caller, text: remark)
        }
        guard folded.count > mostLines else { return folded }
        let gap = RaceFinding.Line(caller: "a", text: "(\(folded.count - mostLines) lines are left out)")
        return folded.prefix(mostLines / 2) + [gap] + folded.suffix(mostLines / 2)
    }

    static func columns(_ lines: [RaceFinding.Line]) -> [String] {
        func row(_ left: String, _ right: String) -> String {
            let padding = String(repeating: " ", count: max(0, columnWidth - left.count))
            return "  \(left)\(padding) │\(right.isEmpty ? "" : " ")\(right)"
        }
        let rule = String(repeating: "─", count: columnWidth)
        var rows: [String] = [row(Racer.a.title, Racer.b.title), "  \(rule)─┼─\(rule)"]
        for line in lines {
            var cell: [String] = wrapped(line.text + (line.answer.map { " → \($0)" } ?? ""))
            if let source = line.source { cell.append("    at \(source)".cut(to: columnWidth)) }
            rows += cell.map { line.caller == "a" ? row($0, "") : row("", $0) }
        }
        return rows
    }

    private static func text(of event: RunEvent) -> String {
        switch event.kind {
        case .command(let command, _): abbreviated(withoutColumns(command.text), to: 260)
        case .woke: "(goes on)"
        case .fellSilent: "(waits)"
        case .losesReply: "(the next request has its effect, but its reply is lost)"
        case .fault(let fault, let keys, let nodes): "(\(text(of: fault, keys, on: nodes)))"
        case .ended(let result):
            result.error.map { "(fails: \($0.beginning(200)))" } ?? result.value.map {
                "(answers \($0.beginning(100)))"
            }
                ?? "(ends)"
        }
    }

    private static func text(of fault: RaceFault, _ keys: Set<ServerKey>, on nodes: [Int]) -> String {
        let names = keys.map(\.name).sorted().joined(separator: ", ")
        let crash = keys.isEmpty ? "crashes" : "crashes, and \(names) expires"
        return switch fault {
        case .expiry: "stands still until \(names) expires"
        case .minority: "from now on nobody reaches \(list(nodes))"
        case .restart: "\(list(nodes)) restarts empty"
        case .earlyExpiry: "\(names) expires early on \(list(nodes))"
        case .crash: crash
        case .retry: "\(crash); it is called again"
        case .keyExpiry: "\(names) expires"
        }
    }

    /// Such as "OK on nodes 1, 2, 3; nil on nodes 4, 5".
    private static func answersOfNodes(_ answers: [Int: WireAnswer]) -> String {
        let groups = Dictionary(grouping: answers.keys.sorted()) { abbreviated(answers[$0]?.text ?? "", to: 40) }
        let parts = groups.sorted { $0.value[0] < $1.value[0] }.map { "\($0) on \(list($1))" }
        return parts.isEmpty ? "(reaches no further node)" : parts.joined(separator: "; ")
    }

    private static func list(_ nodes: [Int]) -> String {
        (nodes.count == 1 ? "node " : "nodes ") + nodes.map { String($0 + 1) }.joined(separator: ", ")
    }

    /// An ORM lists every column, which hides the table and the condition.
    private static func withoutColumns(_ text: String) -> String {
        let line = text.shortened(to: .max)
        guard line.hasPrefix("SELECT "), let from = line.firstRange(of: " FROM "), line[..<from.lowerBound].count > 80
        else { return line }
        return "SELECT …" + line[from.lowerBound...]
    }

    /// Random values and digests are long, and their beginnings tell them apart.
    private static func abbreviated(_ text: String, to limit: Int) -> String {
        text.shortened(to: 4 * limit).replacing(/([0-9a-f]{8})[0-9a-f-]{20,}/) { "\($0.1)…" }.shortened(to: limit)
    }

    private static func wrapped(_ text: String) -> [String] {
        var rows: [String] = []
        var rest: String = text
        while rest.count > columnWidth {
            let front: Substring = rest.prefix(columnWidth)
            let end: String.Index = front.dropFirst(columnWidth / 2).lastIndex(of: " ") ?? front.endIndex
            rows.append(String(rest[..<end]))
            rest = "  " + rest[end...].drop { $0 == " " }
        }
        return rows + [rest]
    }
}

extension String {
    /// The text on one line, without its middle if it is long. The end of a statement has its conditions.
    func shortened(to limit: Int) -> String {
        let line: String = split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return line.count <= limit ? line : "\(line.prefix(limit / 3)) … \(line.suffix(limit * 2 / 3))"
    }

    /// The beginning of the text on one line, for errors, which say the most at their start.
    func beginning(_ limit: Int) -> String { shortened(to: .max).cut(to: limit) }

    fileprivate func cut(to limit: Int) -> String { count <= limit ? self : prefix(limit - 1) + "…" }
}

extension Racer {
    var title: String { "caller \(rawValue.uppercased())" }
}

extension [Racer] {
    /// The name of the serial run of these callers.
    var title: String {
        let names: String = map { $0.rawValue.uppercased() }.joined(separator: " then ")
        return isEmpty ? "neither caller" : count == 1 ? "only \(names)" : names
    }
}
