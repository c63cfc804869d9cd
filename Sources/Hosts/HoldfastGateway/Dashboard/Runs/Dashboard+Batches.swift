import HTTPTypes
import HoldfastAgents
import HoldfastResources
import HoldfastRuntime
import HoldfastValues

/// How an operator changes many runs at once.
///
/// The name of the pressed button says which runs are meant: `chosen` those with a ticked box, and `all` those that
/// match the filter. `review` first shows which runs these are. So does a deletion, which cannot be undone.
extension Dashboard {
    var batchEndpoint: Endpoint {
        page(.post, "/run-batches", .operate, "Resumes, cancels or deletes runs.") { call in
            let form: Form = try Form(call)
            let names: [String] = RunFilter.properties.map(\.name) + ["show"]
            let query: PageQuery = PageQuery(Dictionary(uniqueKeysWithValues: names.map { ($0, form[$0]) }))
            if let action = RunBatch.Action(rawValue: form["chosen"]) {
                return try await change(action, chosenIn: form, query, call.caller)
            }
            let filter: RunFilter = try query.runFilter
            guard filter != RunFilter(), let action = RunBatch.Action(rawValue: form["all"] + form["review"]) else {
                throw Refusal(.badRequest, "invalid", "choose the runs, and what to do with them")
            }
            if form["all"].isEmpty { return try await review(action, query, call.caller) }
            let batch: RunBatch = try await services.change(
                action, matching: filter, before: form["before"].isEmpty ? nil : form["before"], by: call.caller)
            return Self.report(action, batch, query)
        }.applyingLimits
    }

    private func change(
        _ action: RunBatch.Action, chosenIn form: Form, _ query: PageQuery, _ caller: Caller
    ) async throws -> Page {
        let fields: [String] = form.names.filter { $0.hasPrefix("run:") }
        let ids: [String] = fields.compactMap { $0.dropFirst(4).percentDecoded }
        guard (1...RunBatch.mostRuns).contains(ids.count) else {
            throw Refusal(.badRequest, "invalid", "no run is selected: go back, and tick the boxes of some")
        }
        guard action == .delete, form["confirmed"].isEmpty else {
            return Self.report(action, try await services.change(action, ids: ids, by: caller), query)
        }
        let chosen: PageQuery = fields.reduce(query.setting("confirmed", "1")) { $0.setting($1, "1") }
        return Self.confirmation(
            action, of: ids.count.of("run"), chosen.setting("chosen", action.rawValue), back: query,
            "<ul>\(Markup(ids) { "<li><a href=\"/runs/\($0.pathPart)\">\($0)</a></li>" })</ul>")
    }

    private func review(_ action: RunBatch.Action, _ query: PageQuery, _ caller: Caller) async throws -> Page {
        guard caller.scopes.contains(.read) else { throw Refusal(missing: .read, of: caller) }
        var page: RunPage = .empty
        if let filter = try query.runFilter.narrowed(to: action) {
            page = try await services.list(filter, for: caller, before: nil, limit: Self.runsOnPage)
        }
        guard let newest = page.runs.first else { return Self.report(action, RunBatch(), query) }
        // Runs that match only after the person has read this page are not meant.
        let until: String = RQTime.format(WallTime(microseconds: newest.info.updated.microseconds + 1000))
        return Self.confirmation(
            action, of: page.count?.of("run") ?? "all runs that match",
            query.setting("until", until).setting("all", action.rawValue), back: query,
            "<h2>\(page.next == nil ? "These runs" : "The newest of them")</h2>\(RunTable(runs: page.runs).markup)")
    }

    private static func confirmation(
        _ action: RunBatch.Action, of runs: String, _ fields: PageQuery, back: PageQuery, _ list: Markup
    ) -> Page {
        Page(
            .runs, .wait, "\(action.verb) \(runs)?",
            """
            <p class="lead">\(action.consequence)</p>
            <form class="row confirm" method="post" action="/run-batches">\(fields.hiddenFields())
            <button class="main">\(action.verb) \(runs)</button>
            <a class="button" href="\(back.address("/runs"))">Go back</a></form>
            \(list)
            """)
    }

    private static func report(_ action: RunBatch.Action, _ batch: RunBatch, _ query: PageQuery) -> Page {
        let more: PageQuery = query.setting("all", action.rawValue).setting("before", batch.next)
        let rest: Markup = """
            <form class="row confirm" method="post" action="/run-batches">\(more.hiddenFields())
            <button class="main">\(action.verb) the next runs</button>
            <span class="quiet">One step takes up to \(RunBatch.mostRuns.grouped).</span></form>
            """
        let heading: Markup = "<h2>\(batch.refused.count.of("run")) did not change</h2>"
        let refused: Markup = Markup(batch.refused.prefix(100)) { run, reason in
            "<li><a href=\"/runs/\(run.pathPart)\">\(run)</a>: \(reason)</li>"
        }
        return Page(
            .runs, batch.refused.isEmpty ? .good : .wait, "\(action.done) \(batch.done.count.of("run"))",
            """
            <p class="lead"><a href="/runs">All runs</a></p>\(.when(batch.next != nil, rest))
            \(.when(!batch.refused.isEmpty, "\(heading)<ul>\(refused)</ul>"))
            """)
    }
}

extension RunBatch.Action {
    var verb: String { self == .continue ? "Resume" : rawValue.prefix(1).uppercased() + rawValue.dropFirst() }

    fileprivate var done: String {
        switch self {
        case .continue: "Resumed"
        case .cancel: "Cancelled"
        case .delete: "Deleted"
        }
    }

    fileprivate var consequence: String {
        switch self {
        case .continue: "Each goes on after its last step, and repeats no call that has ended."
        case .cancel: "Calls that have begun finish first. Workflows then undo those of their steps that have an undo."
        case .delete: "Their journals are deleted too. This cannot be undone."
        }
    }
}
