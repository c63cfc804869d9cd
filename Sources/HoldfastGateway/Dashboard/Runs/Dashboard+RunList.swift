import HoldfastAgents
import HoldfastRuntime

/// What do the runs do?
extension Dashboard {
    /// The lists of runs that a person can choose.
    enum RunFilter: String, CaseIterable, Sendable {
        case all, active, waiting, failed, completed

        var statuses: Set<RunStatus> {
            switch self {
            case .all: []
            case .active: [.pending, .queued, .running, .waiting]
            case .waiting: [.waiting]
            case .failed: [.failed, .stopped, .cancelled]
            case .completed: [.completed]
            }
        }

        var name: String { self == .failed ? "Not completed" : rawValue.prefix(1).uppercased() + rawValue.dropFirst() }
    }

    private static let runsOnPage = 25
    private static let columns: [Markup.Column] = [
        .text("Task"), .text("State"), .text("Agent"), .number("Turns"), .number("Tokens"), .text("Changed"),
    ]

    @Sendable func runList(_ call: Call) async throws -> Page {
        let filter = call.text("show").flatMap(RunFilter.init) ?? .all
        let (number, now) = (call.integer("page") ?? 1, services.runtime.wallTime)
        let first = (number - 1) * Self.runsOnPage
        let found = try await services.runs.list(filter.statuses, limit: first + Self.runsOnPage + 1).dropFirst(first)
        let active = try await services.runs.list(RunFilter.active.statuses, limit: 100)
        let waiting = active.count { $0.status == .waiting }
        let pause =
            waiting == 0
            ? ""
            : (active.count < 100 ? "" : "At least ")
                + "\(waiting) \(waiting == 1 ? "waits" : "wait") for a person, a job, another run or a time."
        var rows: [Markup] = []
        for run in found.prefix(Self.runsOnPage) { rows.append(row(run, task: try await task(of: run), now)) }
        let filters = Markup(RunFilter.allCases) { other in
            """
            <a href="/runs?show=\(other.rawValue)"\(.when(other == filter, " aria-current=\"true\""))>\(other.name)</a>
            """
        }
        let count = active.count < 100 ? active.count.of("run") : "100 or more runs"
        return Page(
            .runs, active.isEmpty ? .none : active.count == waiting ? .wait : .busy,
            active.isEmpty ? "No run is active" : "\(count) \(active.count == 1 ? "is" : "are") active", refresh: 2,
            """
            <p class="lead">\(pause)</p>
            \(call.caller.scopes.contains(.run) ? startForm() : "")
            <nav class="filters" aria-label="Which runs">\(filters)</nav>
            \(rows.isEmpty ? .empty("There are no such runs.") : .table(Self.columns, Markup(rows)))
            \(.pages("/runs?show=\(filter.rawValue)&page=", number, hasNext: found.count > Self.runsOnPage))
            """)
    }

    /// What the run was asked to do.
    private func task(of run: RunInfo) async throws -> String {
        let first = try? await services.runs.entries(of: run.id, limit: 1).first
        if case .created(let request)? = first?.event, !request.input.isEmpty { return request.input }
        return run.id
    }

    private func row(_ run: RunInfo, task: String, _ now: WallTime) -> Markup {
        """
        <tr id="run-\(run.id)"><th scope="row"><a href="/runs/\(run.id.inPath)">\(.cut(task, to: 120))</a></th>
        \(.cell("State", run.status.tone.mark(run.status.rawValue)))\(.cell("Agent", "\(run.agent)"))
        \(.cell("Turns", run.turns))\(.cell("Tokens", run.usage.input + run.usage.output))
        \(.cell("Changed", .ago(run.updated, now)))</tr>
        """
    }
}

extension Markup {
    /// Links to the pages of a list before and after this one.
    /// - Parameter address: The link without the page's number, which comes last.
    static func pages(_ address: String, _ number: Int, hasNext: Bool) -> Markup {
        guard number > 1 || hasNext else { return "" }
        return """
            <nav class="pages" aria-label="Pages of this list">
            <span>\(.when(number > 1, "<a href=\"\(address)\(number - 1)\">Back</a>"))</span>
            \(.when(hasNext, "<a href=\"\(address)\(number + 1)\">More</a>"))
            </nav>
            """
    }
}
