import HTTPTypes
import HoldfastAgents
import HoldfastRuntime
import HoldfastValues

/// The runs that have ended with unfinished work.
extension Dashboard {
    static let unfinishedOnPage = 20

    var dismissalEndpoint: Endpoint {
        form("/unfinished-runs", .operate, "Dismisses the unfinished work of a run.", back: "/") { call, form in
            try call.caller.requireAllRuns()
            guard let ended = WallTime(rfc3339: form["ended"]) else {
                throw Refusal(.badRequest, "invalid", "the form must name a run and the time of its end")
            }
            _ = try await services.runs.effects.dismiss(form["run"], ended: ended, by: call.caller.name)
        }
    }

    /// - Parameter count: The number of all such runs.
    func unfinishedRuns(count: Int, _ caller: Caller) async throws -> Markup {
        let runs = count == 0 ? [] : try await services.runs.effects.unfinished(limit: Self.unfinishedOnPage)
        let sections = Markup(runs) { run in
            let link: Markup = run.exists ? "<a href=\"/runs/\(run.id.pathPart)\">\(run.id)</a>" : "\(run.id)"
            let origin: Markup = "\(run.agent) in \(link), ended \(.date(run.ended))."
            return Self.section(of: run, "\(origin)\(.when(!run.exists, " The run's data is deleted."))", caller)
        }
        let rest: Markup = "<p class=\"quiet\"><code>holdfast agent unfinished</code> lists the others.</p>"
        let heading = Markup.when(!runs.isEmpty, "<h2>Unfinished work</h2>")
        return "<div id=\"unfinished\">\(heading)\(sections)\(.when(count > runs.count, rest))</div>"
    }

    /// The part of a run's own page.
    static func unfinishedWork(of run: UnfinishedRun?, _ caller: Caller) -> Markup {
        let advice: Markup = "Dismiss it when nothing is left to do."
        let content: Markup = run.map { "<h2>Unfinished work</h2>\(section(of: $0, advice, caller))" } ?? ""
        return "<div id=\"unfinished\">\(content)</div>"
    }

    private static func section(of run: UnfinishedRun, _ footnote: Markup, _ caller: Caller) -> Markup {
        let items = Markup(run.work.prefix(10)) { work in
            let details: Markup = "<p><code>\(.cut(work.arguments, to: 200))</code> \(.cut(work.reason, to: 400))</p>"
            let action: Markup = "<p>To settle it: <code>\(work.action ?? "")</code></p>"
            return "<h3 class=\"reason\">\(work.summary)</h3>\(.when(run.exists, details))\(action)"
        }
        let rest = Markup.when(run.work.count > 10, "<p>The run owes \(run.work.count - 10) more.</p>")
        let fields = [("run", run.id), ("ended", RQTime.format(run.ended))]
        let mayDismiss = caller.scopes.contains(.operate) && caller.reach.isEverything
        return """
            <section class="group"><div class="row"><div class="grow">\(items)\(rest)
            <p class="quiet">\(footnote)</p></div>
            \(.when(mayDismiss, .button("/unfinished-runs", "Dismiss", fields)))</div></section>
            """
    }
}
