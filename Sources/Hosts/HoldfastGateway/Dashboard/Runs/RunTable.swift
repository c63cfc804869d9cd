import HoldfastAgents

/// Runs, one in each row.
struct RunTable: Sendable {
    let runs: [ListedRun]
    /// Whether each row has a box, for a form around the table.
    var isSelectable: Bool = false

    var markup: Markup {
        let usage: [Markup.Column] = hasUsage ? [.number("Tokens"), .number("Cost")] : []
        return .table([.text("Task"), .text("State"), .text("Name")] + usage + [.text("Changed")], Markup(runs, row))
    }

    private var hasUsage: Bool { runs.contains { $0.info.usage != TokenUsage() || $0.cost ?? 0 > 0 } }

    private func row(_ run: ListedRun) -> Markup {
        let info: RunInfo = run.info
        let task: String = RunTitle.text(of: run.task)
        let box: Markup = """
            <input type="checkbox" name="run:\(info.id.pathPart)" value="1" aria-label="Select \(info.id)">
            """
        let usage: Markup =
            "\(.cell("Tokens", info.usage.input + info.usage.output))\(.cell("Cost", cost: run.cost ?? 0))"
        return """
            <tr id="run-\(info.id)"><th scope="row"><div class="task">\(.when(isSelectable, box))<div>
            <a href="/runs/\(info.id.pathPart)">\(.cut(task.isEmpty ? info.id : task, to: 100))</a>
            \(.when(!task.isEmpty, "<code class=\"id\">\(.cut(info.id, to: 60))</code>"))
            \(.labels(run.labels))</div></div></th>
            \(.cell("State", run.stateMark))\(.cell("Name",  "\(info.agent)"))
            \(.when(hasUsage, usage))\(.cell("Changed", .date(info.updated)))</tr>
            """
    }
}
