import HTTPTypes
import HoldfastAgents
import HoldfastRuntime

/// What is this run doing?
extension Dashboard {
    /// The most entries of a journal that a page reads.
    private static let mostEntries = 10_000
    private static let stepsOnPage = 100

    var runEndpoints: [Endpoint] {
        let number = Endpoint.Parameter(name: "page", schema: .integer(1...400))
        return [
            page("/runs", "The runs.", parameters: Self.runListParameters, runList).applyingLimits,
            startEndpoint, batchEndpoint, threadEndpoint, costEndpoint, eventEndpoint,
            page("/runs/{run}", "A run.", parameters: [number], run),
            page("/runs/{run}/entries/{entry}", "An entry of a run's journal.", entry),
            form("/runs/{run}/messages", .run, "Says something to a run.", back: "/runs") { call, form in
                guard !form["text"].isEmpty else { throw Refusal(.badRequest, "invalid", "the message is empty") }
                try await services.runs.say(form["text"], to: call["run"], by: call.caller.name)
            },
            form("/runs/{run}/cancel", .run, "Ends a run.", back: "/runs") { call, _ in
                try await services.runs.cancel(call["run"], by: call.caller.name)
            },
            form("/runs/{run}/continue", .run, "Resumes an ended run.", back: "/runs") { call, form in
                if !form["rewind"].isEmpty { return try await services.runs.rewind(call["run"], by: call.caller.name) }
                try await services.runs.reopen(call["run"], by: call.caller.name)
            },
        ]
    }

    @Sendable private func run(_ call: Call) async throws -> Page {
        let id = call["run"]
        let entries = try await services.runs.entries(of: id, limit: Self.mostEntries).map(call.caller.reach.shown)
        guard var listed = try await services.runs.listed([id]).first else { throw services.noRun(id) }
        let run: RunInfo = listed.info
        let open: [OpenApproval] = try await questions(of: run, call.caller)
        let timeline = RunTimeline(entries)
        let newest: RunEntry? =
            entries.count < Self.mostEntries ? entries.last : try await services.runs.newestEntry(of: id)
        let isCut: Bool = newest?.number != entries.last?.number
        // The end of a step may lie beyond the entries that were read.
        let steps = timeline.steps(of: run).filter { !isCut || $0.ended != nil }
        let pages = max(1, (steps.count + Self.stepsOnPage - 1) / Self.stepsOnPage)
        let number = min(call.integer("page") ?? pages, pages)
        let shown = steps.dropFirst((number - 1) * Self.stepsOnPage).prefix(Self.stepsOnPage)
        let now = services.runtime.wallTime
        let end: RunEnd? = isCut ? try await services.runs.end(of: id) : timeline.end
        let last = run.status.isOver ? newest?.at ?? run.updated : max(now, newest?.at ?? now)
        let view = StepView(run: id, start: run.created, end: last)
        // The outlines are in the first partition, which may be down while the run's is up.
        let outline: GraphOutline? =
            timeline.isWorkflow && !isCut ? try? await services.runs.outline(of: run.agent) : nil
        let graph: GraphView? = outline.flatMap { GraphView($0, entries, status: run.status) }
        let report: UndoReport? = run.agent == UndoOrder.runName ? UndoReport(end) : nil
        if let report, call.integer("page") == nil { return Self.page(of: report, listed, entries) }
        let effects = RecordedEffect.all(in: entries, of: id)
        // The rest of the page does not need the index.
        let undos = effects.contains(where: \.hasUndo) ? (try? await services.runs.effects.withUndos(in: id)) ?? [] : []
        let answer = end?.answer.map { text -> Markup in
            let whole = view.link(newest?.number ?? 1)
            let title: String = timeline.hasModel ? "Answer" : "Result"
            return "<h2>\(title)</h2><p class=\"sheet said\">\(.cut(text, rest: whole))</p>"
        }
        let unserved: Markup? = await unservedNotice([run])
        let misfit: Markup? = await misfitNotice([run])
        let parkedChild = run.status.isOver ? nil : try? await services.runs.parkedChild(of: id)
        let childNotice: Markup? = parkedChild.map { child, reason in
            """
            <p class="risk">Its child <a href="/runs/\(child.pathPart)">\(child)</a> is parked:
            \(.cut(reason, to: 2000))</p>
            """
        }
        let mayResume = run.status.isOver && run.status != .completed
        let finalReason = mayResume ? try await services.runs.obstacleToResuming(id) : nil
        let unfinished = end?.unfinished.isEmpty == false ? try await services.runs.effects.unfinished(of: id) : nil
        listed.unfinished = unfinished?.work.count
        var headline: String =
            misfit != nil
            ? "\(run.agent) waits for code that fits"
            : unserved != nil
                ? "\(run.agent) waits for a worker"
                : Self.headline(run, steps.last { $0.ended == nil }, questions: open.count, end, timeline)
        var tone = open.isEmpty && (misfit ?? unserved) == nil ? report?.tone ?? listed.tone : .wait
        if let work = unfinished?.work.first {
            if run.status == .completed { headline = "\(run.agent) has ended with unfinished work: \(work.summary)" }
            tone = .bad
        }
        let published: Markup = timeline.isWorkflow ? try await publishedValues(of: id) : ""
        let awaited: Markup = run.status.isOver || isCut ? "" : awaitedEvents(of: id, entries, call.caller)
        return Page(
            .runs, tone, headline, refresh: run.status.isOver ? 10 : 1,
            """
            \(misfit ?? "")\(unserved ?? "")\(childNotice ?? "")\(Self.facts(listed, view, timeline, task: entries))
            \(Self.unfinishedWork(of: unfinished, call.caller))
            \(try await cards(open, call.caller))\(awaited)\(published)
            \(answer ?? "")\(end.map(Self.failure) ?? "")
            \(Markup(end?.unused ?? []) { "<p class=\"risk\">Not used: \(.cut($0, to: 600))</p>" })
            \(graph?.markup ?? "")
            \(.when(!undos.isEmpty, "<h2>Undos by an operator</h2>\(EffectsView.table(undos: undos))"))
            \(try await children(of: id, effects, call.caller))
            <h2>Steps</h2>
            <ol class="steps" start="\((number - 1) * Self.stepsOnPage + 1)">\(Markup(shown, view.markup))</ol>
            \(.pages("/runs/\(id.pathPart)?page=", number, hasNext: number < pages))
            \(.when(isCut, "<p class=\"quiet\">Show the later steps with: holdfast agent show \(id.shellWord)</p>"))
            \(call.caller.scopes.contains(.run) ? Self.controls(run, isCut ? [] : entries, timeline, finalReason) : "")
            """)
    }

    private static func page(of report: UndoReport, _ run: ListedRun, _ entries: [RunEntry]) -> Page {
        var tools: [String: String] = [:]
        if case .created(let request)? = entries.first?.event {
            for order in (try? JSONValue(text: request.input).decoded(as: [UndoOrder].self)) ?? [] {
                tools[order.effect] = order.tool
            }
        }
        let retry: Markup = "<p class=\"risk\">Mend the cause of the failures, and then make a new dry run.</p>"
        return Page(
            .runs, report.tone, "The undo has ended: \(report.summary)",
            """
            <p class="lead">It began \(.date(run.info.created))\(run.startedBy.map { ", ordered by \($0)" } ?? "").
            <a href="/runs/\(run.info.id.pathPart)?page=1">See its steps</a></p>\(.when(report.failures > 0, retry))
            <div class="confirm">\(EffectsView.table(of: report, tools: tools))</div>
            """)
    }

    /// Nil if each of these runs has a worker, or needs none.
    func unservedNotice(_ runs: [RunInfo]) async -> Markup? {
        AgentRuns.advice(onUnserved: await services.runs.unserved(among: runs))
            .map { "<p class=\"risk\" id=\"unserved\">\($0)</p>" }
    }

    /// Nil if none of these runs waits for other code.
    func misfitNotice(_ runs: [RunInfo]) async -> Markup? {
        let misfits: [(run: RunInfo, reason: String)] = await services.runs.misfits(among: runs)
        guard !misfits.isEmpty else { return nil }
        let lines: Markup = Markup(misfits.prefix(5)) { run, reason in
            """
            <p class="risk">The run <a href="/runs/\(run.id.pathPart)">\(run.id)</a> waits for a worker whose code of
            \(run.agent) fits it. Nothing was undone. Deploy such code, and the run goes on by itself. The last worker
            says: \(.cut(reason, to: runs.count == 1 ? 2000 : 200))</p>
            """
        }
        let rest: Markup = .when(misfits.count > 5, "<p class=\"risk\">So do \(misfits.count - 5) more here.</p>")
        return "<div id=\"unfit\">\(lines)\(rest)</div>"
    }

    private func questions(of run: RunInfo, _ caller: Caller) async throws -> [OpenApproval] {
        guard run.status == .waiting else { return [] }
        let open: [OpenApproval] = try await services.runs.describe(services.runs.approvals(of: run.id, limit: 10))
        return open.filter { caller.reach.contains($0.run) }
    }

    private func children(of run: String, _ effects: [RecordedEffect], _ caller: Caller) async throws -> Markup {
        var filter: RunFilter = RunFilter()
        filter.furtherTerms = [["parent:\(run)"] + effects.prefix(50).map { "call:\($0.id)" }]
        // The rest of the page does not need the index, which a store without free memory cannot update.
        let page: RunPage = (try? await services.list(filter, for: caller, before: nil, limit: 10)) ?? .empty
        let rest: Markup = .when(page.next != nil, "<p><a href=\"/runs?parent=\(run.pathPart)\">Show all</a></p>")
        return .when(!page.runs.isEmpty, "<h2>Runs that it started</h2>\(RunTable(runs: page.runs).markup)\(rest)")
    }

    /// The step that goes on now, or the end.
    private static func headline(
        _ run: RunInfo, _ step: RunStep?, questions: Int, _ end: RunEnd?, _ timeline: RunTimeline
    ) -> String {
        if questions > 0 { return "\(run.agent) waits for your decision" }
        switch run.status {
        case .pending: return "\(run.agent) waits for another run of its thread"
        case .queued: return "\(run.agent) waits for a worker"
        case .running where step?.kind == .tool: return "\(run.agent) calls \(step?.subject ?? "a tool")"
        case .running where step == nil || !timeline.hasModel: return "\(run.agent) runs"
        case .running: return "\(run.agent) asks its model"
        case .waiting:
            let reason = step.map { $0.blockage ?? $0.notes.last ?? $0.detail } ?? ""
            return reason.isEmpty ? "\(run.agent) waits" : "\(run.agent) waits: \(reason.prefix(100))"
        case .completed: return "\(run.agent) has completed its task"
        case .stopped, .failed, .cancelled:
            return
                "\(run.agent) did not complete its task: \((end?.failure.summary ?? run.status.rawValue).prefix(200))"
        }
    }

    /// The headline has room only for the beginning of an exception's message.
    private static func failure(_ end: RunEnd) -> Markup {
        let failure: FailureText = end.failure
        guard failure.traceback != nil else { return "" }
        return """
            <h2>Failure</h2><div class="sheet"><h3 class="reason">\(.cut(failure.summary))</h3>
            \(Markup(end.consequences) { "<p class=\"risk\">\($0)</p>" })\(.origin(of: failure))</div>
            """
    }

    private static func facts(
        _ listed: ListedRun, _ view: StepView, _ timeline: RunTimeline, task entries: [RunEntry]
    ) -> Markup {
        let run: RunInfo = listed.info
        // Earlier releases did not count the tokens of a framework's model.
        let usage: TokenUsage = run.usage == TokenUsage() ? timeline.turns.usage : run.usage
        let turns: Int = timeline.turns.count > 0 ? timeline.turns.count : run.turns
        let parent = run.parent.map { id -> Markup in "<a href=\"/runs/\(id.pathPart)\">\(id)</a>" }
        let tokens: Markup = "\(usage.input.grouped) read, \(usage.output.grouped) written"
        var (task, due): (Markup, WallTime?) = ("", nil)
        if case .created(let request)? = entries.first?.event {
            task = .cut(RunTitle.text(of: request.input), to: 400, rest: view.link(1))
            due = request.due
        }
        return """
            <p class="lead">\(task) \(.labels(listed.labels))</p>
            \(.facts([
                ("State", listed.stateMark), ("Time", "\(view.span.short)"),
                ("Turns", timeline.hasModel ? "\(turns.grouped)" : nil),
                ("Tokens", timeline.hasModel || usage != TokenUsage() ? tokens : nil), ("Due", due.map(Markup.date)),
                ("Cost", listed.cost.map { "\($0.money)" }), ("Started", .date(run.created)),
                ("Started by", listed.startedBy.map { "\($0)" }), ("Run", "\(run.id)"), ("Parent", parent),
                ("Context", listed.context.isEmpty ? nil : .labels(listed.context)),
                ("Thread", run.thread.map { "<a href=\"/threads/\($0.pathPart)\">\($0)</a>" }),
            ]))
            """
    }

    /// - Parameter finalReason: Why the run cannot be resumed.
    private static func controls(_ run: RunInfo, _ entries: [RunEntry], _ timeline: RunTimeline, _ finalReason: String?)
        -> Markup
    {
        let path = "/runs/\(run.id.pathPart)"
        guard run.status.isOver else {
            let message: Markup = """
                <form class="row grow" method="post" action="\(path)/messages"><input class="grow" name="text" required
                maxlength="10000" aria-label="A message for the agent" placeholder="Tell the agent something">
                <button>Send</button></form>
                """
            return """
                <h2>Step in</h2>
                <div class="sheet row">\(.when(timeline.hasModel, message))
                <form method="post" action="\(path)/cancel"><button>Cancel the run</button></form></div>
                """
        }
        guard run.status != .completed else { return "" }
        let (button, effect): (String, String)
        switch entries.undoProgress {
        case .notBegun:
            if let finalReason { return "<h2>Repair</h2><p class=\"sheet\">No repair is left: \(finalReason).</p>" }
            (button, effect) = (
                "Resume the run", "It goes on after its last step, and repeats no call that has ended."
            )
        case .unfinished: (button, effect) = ("Resume undoing", "It undoes its remaining steps, and then ends again.")
        case .finished:
            return "<h2>Repair</h2><p class=\"sheet\">Its steps were undone, so it cannot go on. Start a new run.</p>"
        }
        return """
            <h2>Repair</h2>
            <form class="sheet row" method="post" action="\(path)/continue"><button>\(button)</button>
            <span class="quiet grow">\(effect)</span></form>
            """
    }
}

extension RunEnd {
    /// Nil if the run has none. LangGraph's runs of earlier releases have the result `null`.
    var answer: String? {
        guard let text, text != "null" else { return nil }
        return FrameworkValues.answer(text)?.readable ?? text
    }
}

extension UndoReport {
    fileprivate var tone: Tone { failures > 0 ? .bad : omitted.isEmpty ? .good : .wait }
}
