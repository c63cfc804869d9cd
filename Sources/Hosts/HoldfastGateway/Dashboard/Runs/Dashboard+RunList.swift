import HoldfastAgents
import HoldfastRuntime
import HoldfastValues

/// The page that lists and finds runs.
extension Dashboard {
    /// The states that a person can choose.
    enum RunView: String, CaseIterable, Sendable {
        case all, active, waiting, failed, cancelled, completed

        var statuses: Set<RunStatus> {
            switch self {
            case .all: []
            case .active: [.pending, .queued, .running, .waiting]
            case .waiting: [.waiting]
            case .failed: [.failed, .stopped]
            case .cancelled: [.cancelled]
            case .completed: [.completed]
            }
        }

        var name: String { rawValue.prefix(1).uppercased() + rawValue.dropFirst() }
    }

    static let runsOnPage: Int = 25
    static let runListParameters: [Endpoint.Parameter] =
        RunFilter.parameters + [
            .init(name: "show", schema: .choice(RunView.allCases.map(\.rawValue))),
            .init(name: "before", schema: .string()),
            // Bookmarks may have it. They lead to the first page.
            .init(name: "page", schema: .integer(1...400)),
        ]

    @Sendable func runList(_ call: Call) async throws -> Page {
        let query: PageQuery = PageQuery(call, without: "before")
        let (caller, before): (Caller, String?) = (call.caller, call.text("before"))
        let page: RunPage = try await services.list(
            try query.runFilter, for: caller, before: before, limit: Self.runsOnPage)
        let isOverview: Bool = query.setting("show", nil).isEmpty
        let showsFailures: Bool =
            isOverview && before == nil && caller.limits.isEmpty
            && [nil, "all", "failed"].contains(query["show"])
        let (tone, headline): (Tone, String) = isOverview ? try await activity(caller) : (.none, Self.matches(page))
        let table: RunTable = RunTable(runs: page.runs, isSelectable: caller.scopes.contains(.operate))
        return Page(
            .runs, tone, headline, refresh: 2,
            """
            \(await misfitNotice(page.runs.map(\.info)) ?? "")\(await unservedNotice(page.runs.map(\.info)) ?? "")
            \(Self.search(query, reason: await reason(of: query["failure"], caller)))
            \(showsFailures ? try await failures(caller, most: query["show"] == "failed" ? 50 : 3) : "")
            <nav class="filters" id="states" aria-label="Which runs">\(Self.states(query))</nav>
            \(page.runs.isEmpty ? Self.nothing(page, query) : selection(table, query, page))
            \(query.pages("/runs", cursor: "before", isFirst: before == nil, next: page.next))
            \(caller.scopes.contains(.run) && isOverview ? startForm(for: caller) : "")
            """)
    }

    private static func matches(_ page: RunPage) -> String {
        guard let count = page.count else { return "These runs match" }
        return count == 0 ? "No run matches" : "\(count.of("run")) \(count == 1 ? "matches" : "match")"
    }

    private func activity(_ caller: Caller) async throws -> (Tone, String) {
        var filter: RunFilter = RunFilter()
        filter.statuses = RunView.active.statuses
        let page: RunPage = try await services.list(filter, for: caller, before: nil, limit: 1)
        guard let count = page.count else { return (.busy, "Runs are active") }
        return count == 0
            ? (.none, "No run is active") : (.busy, "\(count.of("run")) \(count == 1 ? "is" : "are") active")
    }

    private static func nothing(_ page: RunPage, _ query: PageQuery) -> Markup {
        if page.next != nil { return .empty("None of these runs matches. The next page looks at older ones.") }
        let advice: String = " The search takes whole ids, labels and names, and does not look into tasks."
        return .empty("There are no such runs." + (query["q"] == nil ? "" : advice))
    }

    /// The reason that a key of failed runs stands for. It may be that of a run which a limited token cannot read.
    private func reason(of failure: String?, _ caller: Caller) async -> String? {
        guard let failure, caller.limits.isEmpty else { return nil }
        return try? await services.runs.failures().first { $0.key == failure }.map { FailureText($0.reason).summary }
    }

    private static func search(_ query: PageQuery, reason: String?) -> Markup {
        let shown: Set<String> = ["q", "agent", "since", "until"]
        let others: Markup = Markup(query.values.sorted { $0.key < $1.key }) { name, value in
            guard !shown.contains(name), name != "show" else { return "" }
            let text: Markup = name == "failure" ? .cut(reason ?? "one reason", to: 80) : "\(name): \(value)"
            return "<a class=\"tag\" href=\"\(query.setting(name, nil).address("/runs"))\">\(text) ✕</a> "
        }
        let isOpen: Bool = ["agent", "since", "until"].contains { query[$0] != nil }
        return """
            <form class="search" id="search" method="get" action="/runs" role="search">
            \(query.hiddenFields(except: shown))
            \(query.field("q", "Find by id, label, thread or starter", hint: "order=4711, or 4711", isWide: true))
            <button class="main">Find</button>
            <details\(.when(isOpen, " open"))><summary>Agent and time</summary><div class="search">
            \(query.field("agent", "Agent"))\(query.field("since", "Changed from (UTC)", type: "datetime-local"))
            \(query.field("until", "Changed before (UTC)", type: "datetime-local"))</div></details></form>
            <p>\(others)</p>
            """
    }

    private static func states(_ query: PageQuery) -> Markup {
        Markup(RunView.allCases) { view in
            let current: Markup = .when(view.rawValue == query["show"] ?? "all", " aria-current=\"true\"")
            return "<a href=\"\(query.setting("show", view.rawValue).address("/runs"))\"\(current)>\(view.name)</a>"
        }
    }

    private func failures(_ caller: Caller, most: Int) async throws -> Markup {
        // The list below does not need the index, which a store without free memory cannot update.
        let failures: [RunFailure] = (try? await services.runs.failures()) ?? []
        let groups: Markup = Markup(failures.prefix(most)) { failure in
            // Runs that fail after the person has read the number are not meant.
            let until: String = RQTime.format(WallTime(microseconds: failure.last.microseconds + 1000))
            let button: Markup = .button(
                "/run-batches", "Resume \(failure.count.of("run"))",
                [("all", "continue"), ("failure", failure.key), ("until", until)])
            return """
                <section class="group" id="failure-\(failure.key)"><div class="row">
                <span class="number bad">\(failure.count.grouped)</span>
                <div class="grow"><h3 class="reason">\(.cut(FailureText(failure.reason).summary, to: 300))</h3>
                \(failure.place.map { "<p><code>\($0)</code></p>" as Markup } ?? "")
                <span class="quiet">The last at \(.date(failure.last)).</span>
                <a href="/runs?failure=\(failure.key)">Show them</a></div>
                \(.when(caller.scopes.contains(.operate), button))</div></section>
                """
        }
        let rest: Markup = .when(
            failures.count > most && most < 50, "<p><a href=\"/runs?show=failed\">More reasons</a></p>")
        return .when(!failures.isEmpty, "<div id=\"failures\"><h2>Failed runs by reason</h2>\(groups)\(rest)</div>")
    }

    /// The table, in a form that changes the chosen runs or all that match.
    private func selection(_ table: RunTable, _ query: PageQuery, _ page: RunPage) -> Markup {
        guard table.isSelectable else { return table.markup }
        func buttons(_ name: String, _ actions: [RunBatch.Action]) -> Markup {
            Markup(actions) { "<button class=\"small\" name=\"\(name)\" value=\"\($0.rawValue)\">\($0.verb)</button>" }
        }
        let filter: RunFilter = (try? query.runFilter) ?? RunFilter()
        let possible: [RunBatch.Action] = RunBatch.Action.allCases.filter { filter.narrowed(to: $0) != nil }
        let all: Markup = """
            <span class="row"><span class="quiet">All \(page.count.map { "\($0.grouped) " } ?? "")that match:</span>
            \(buttons("review", possible))</span>
            """
        return """
            <form id="selection" method="post" action="/run-batches">\(query.hiddenFields())
            <div class="batch"><span class="row"><span class="quiet">Selected:</span>
            \(buttons("chosen", possible))</span>
            \(.when(filter != RunFilter(), all))</div>\(table.markup)</form>
            """
    }
}

extension PageQuery {
    var runFilter: RunFilter {
        get throws {
            let view: Dashboard.RunView = self["show"].flatMap(Dashboard.RunView.init) ?? .all
            var filter: RunFilter = try RunFilter(statuses: view.statuses) { self[$0] }
            // People copy an id with the space after it.
            filter.text = filter.text.map { $0.replacing(/^\s+|\s+$/, with: "") }
            return filter
        }
    }
}
