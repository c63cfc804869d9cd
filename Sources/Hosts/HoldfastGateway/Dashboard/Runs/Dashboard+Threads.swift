import HoldfastAgents

/// The page of a thread's conversation.
extension Dashboard {
    var threadEndpoint: Endpoint {
        page("/threads/{thread}", "The runs of a thread.", parameters: [.init(name: "before", schema: .string())]) {
            call in
            let name: String = call["thread"]
            var filter: RunFilter = RunFilter()
            filter.thread = name
            let page: RunPage = try await services.list(
                filter, for: call.caller, before: call.text("before"), limit: Self.runsOnPage)
            var turns: [Markup] = []
            for run in page.runs.sorted(by: { $0.info.created < $1.info.created }) {
                // The run may have been deleted since.
                turns.append(Self.turn(run, end: try? await services.runs.end(of: run.info.id)))
            }
            let isActive: Bool = page.runs.contains { !$0.info.status.isOver }
            let count: String = page.count.map { " has \($0.of("run"))" } ?? ""
            let pages: Markup = PageQuery([:]).pages(
                "/threads/\(name.pathPart)", cursor: "before", isFirst: call.text("before") == nil, next: page.next)
            return Page(
                .runs, isActive ? .busy : .none, "The thread \(name)\(count)", refresh: isActive ? 2 : 10,
                """
                <p class="lead">The first page has the newest runs, in the order in which they began.
                <a href="/runs?thread=\(name.pathPart)">Show them as a list</a></p>
                \(Markup(turns))\(pages)
                """)
        }.applyingLimits
    }

    private static func turn(_ run: ListedRun, end: RunEnd?) -> Markup {
        let info: RunInfo = run.info
        let answer: String? = end.map { $0.status == .completed ? $0.answer ?? "" : $0.failure.summary }
        let task: String = FrameworkValues.task(run.task)
        return """
            <section class="sheet" id="run-\(info.id)">
            <p class="quiet">\(info.status.tone.mark(info.status.rawValue)) \(.date(info.created))
            <a href="/runs/\(info.id.pathPart)">\(info.id)</a> \(.labels(run.labels))</p>
            <ol class="talk"><li><b>\(run.startedBy ?? "Task")</b><span>\(.cut(task, to: 400))</span></li>
            \(answer.map { "<li><b>\(info.agent)</b><span>\(.cut($0))</span></li>" as Markup } ?? "")</ol></section>
            """
    }
}
