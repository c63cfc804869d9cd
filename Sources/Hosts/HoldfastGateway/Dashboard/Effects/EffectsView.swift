import HoldfastAgents

/// A page of the list of effects, and the dry run of their undo.
struct EffectsView: Sendable {
    let page: EffectPage
    let query: PageQuery
    let isFirst: Bool
    let mayChange: Bool
    var totals: Markup = ""

    var markup: Markup {
        let buttons: Markup = """
            <div class="row confirm"><button name="undo" value="chosen">Undo the ticked ones…</button>
            \(.when(!query.isEmpty, "<button name=\"undo\" value=\"all\">Undo all that match…</button>"))</div>
            """
        let list: Markup = """
            <form class="confirm" id="effects" method="post" action="/effects/undo-plans">\(query.hiddenFields())
            \(Self.table(page.effects, hasBoxes: mayChange))\(.when(mayChange, buttons))</form>
            """
        let none: String = page.next == nil ? "No effect matches." : "No effect of these runs matches."
        return """
            <h2>Effects</h2>
            <form class="search" id="search" method="get" action="/effects" role="search">\(query.scopeFields)
            \(query.field("since", "Since (UTC)", type: "datetime-local", isWide: true))
            \(query.field("until", "Until (UTC)", type: "datetime-local", isWide: true))<button>Find</button></form>
            \(totals)\(page.effects.isEmpty ? .empty(none) : list)
            \(query.pages("/effects", cursor: "before", isFirst: isFirst, next: page.next))
            """
    }

    static func table(_ effects: [RecordedEffect], hasBoxes: Bool = false) -> Markup {
        let rows = Markup(effects) { effect in
            let box: Markup = """
                <input type="checkbox" name="effect:\(effect.id.pathPart)" value="1" aria-label="Select \(effect.id)">
                """
            let started = Markup(effect.startedRuns) { "<a href=\"/runs/\($0.pathPart)\">\($0)</a> " }
            let tone: Tone = effect.state == .done ? .good : effect.state == .undone ? .none : .wait
            return """
                <tr>\(heading(effect, .when(hasBoxes && effect.hasUndo && effect.state == .done, box)))
                \(.cell("State", tone.mark(effect.state.rawValue.replacing("_", with: " "))))
                \(cell("Result", effect.result.map { .cut($0.plain, to: 120) }))
                \(cell("Approved by", effect.approvers.isEmpty ? nil : "\(effect.approvers.joined(separator: ", "))"))
                \(cell("Started", effect.startedRuns.isEmpty ? nil : started))</tr>
                """
        }
        return .table([.text("Call"), .text("State"), .text("Result"), .text("Approved by"), .text("Started")], rows)
    }

    static func table(held calls: [RecordedEffect]) -> Markup {
        let rows = Markup(calls) { "<tr>\(heading($0, ""))\(.cell("Run", "\($0.run)"))</tr>" }
        return .table([.text("Call"), .text("Run")], rows)
    }

    /// The effects of one run that have an operator's undo.
    static func table(undos effects: [RecordedEffect]) -> Markup {
        let rows = Markup(effects) { effect in
            let state: Markup =
                switch effect.undoMark {
                case .done?, .byParent?: Tone.good.mark("undone")
                case .failed?: Tone.bad.mark("not undone")
                case .begun?, .byRun?, nil: Tone.wait.mark("begun")
                }
            let run: Markup = "<a href=\"/runs/\(effect.undoRun.pathPart)\">\(effect.undoRun)</a>"
            return "<tr>\(heading(effect, ""))\(.cell("State", state))\(.cell("Undo", run))</tr>"
        }
        return .table([.text("Call"), .text("State"), .text("Undo")], rows)
    }

    /// - Parameter tools: The tool of each effect, by its id.
    static func table(of report: UndoReport, tools: [String: String]) -> Markup {
        func row(_ id: String, _ state: Markup, _ note: Markup?) -> Markup {
            """
            <tr><th scope="row"><a href="/runs/\(GatewayServices.run(ofApproval: id).pathPart)">\(tools[id] ?? "")</a>
            <small>\(id)</small></th>\(.cell("Result", state))\(cell("Note", note))</tr>
            """
        }
        let omitted = Markup(report.omitted.filter(\.isFailure) + report.omitted.filter { !$0.isFailure }) {
            row($0.id, $0.isFailure ? Tone.bad.mark("failed") : Tone.wait.mark("skipped"), .cut($0.reason, to: 400))
        }
        let undone = Markup(report.undone) { row($0, Tone.good.mark("undone"), nil) }
        return .table([.text("Effect"), .text("Result"), .text("Note")], "\(omitted)\(undone)")
    }

    static func page(of plan: UndoPlan, selection: PageQuery) -> Page {
        let rows = Markup(plan.items) { item in
            let tone: Tone = item.action == .undo ? .good : item.action == .undoUnchecked ? .wait : .none
            return """
                <tr>\(heading(item.effect, ""))\(.cell("Would", tone.mark(item.verb)))
                \(.cell("Note", "\(item.remark)"))</tr>
                """
        }
        let confirm: Markup = "<button class=\"main\">Undo them</button>"
        return Page(
            .effects, .wait, plan.isEmpty ? "There is nothing to undo" : "Undo these effects?",
            """
            <p class="lead">\(plan.summary) Nothing has changed yet.</p>
            <form class="row confirm" method="post" action="/effects/undo-plans/\(plan.id)">\(selection.hiddenFields())
            \(.when(!plan.isEmpty, confirm))<a class="button" href="/effects">Go back</a></form>
            <div class="confirm">\(.table([.text("Call"), .text("Would"), .text("Note")], rows))</div>
            """)
    }

    private static func heading(_ effect: RecordedEffect, _ box: Markup) -> Markup {
        """
        <th scope="row" class="effect"><div class="task">\(box)<div>
        <a href="/runs/\(effect.run.pathPart)">\(effect.tool)</a> \
        <code>\(.cut(effect.arguments.text, to: 200))</code><br>
        <small>\(effect.agent), \(.date(effect.time))</small> \(.labels(effect.context))</div></div></th>
        """
    }

    /// A phone leaves out the cells without a value.
    private static func cell(_ name: String, _ value: Markup?) -> Markup {
        value.map { .cell(name, $0) } ?? "<td class=\"none\"></td>"
    }
}
