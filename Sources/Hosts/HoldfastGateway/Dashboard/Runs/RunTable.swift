import HoldfastAgents

/// Runs, one in each row.
struct RunTable: Sendable {
    let runs: [ListedRun]
    /// Whether each row has a box, for a form around the table.
    var isSelectable: Bool = false

    var markup: Markup {
        .table(
            [.text("Task"), .text("State"), .text("Agent"), .number("Tokens"), .number("Cost"), .text("Changed")],
            Markup(runs, row))
    }

    private func row(_ run: ListedRun) -> Markup {
        let info: RunInfo = run.info
        let task: String = FrameworkValues.task(run.task)
        let box: Markup = """
            <input type="checkbox" name="run:\(info.id.inPath)" value="1" aria-label="Select \(info.id)">
            """
        return """
            <tr id="run-\(info.id)"><th scope="row"><div class="task">\(.when(isSelectable, box))<div>
            <a href="/runs/\(info.id.inPath)">\(.cut(task.isEmpty ? info.id : task, to: 100))</a>
            \(.labels(run.labels))</div></div></th>
            \(.cell("State", info.status.tone.mark(info.status.rawValue)))\(.cell("Agent", "\(info.agent)"))
            \(.cell("Tokens", info.usage.input + info.usage.output))\(.cell("Cost", cost: run.cost ?? 0))
            \(.cell("Changed", .date(info.updated)))</tr>
            """
    }
}
