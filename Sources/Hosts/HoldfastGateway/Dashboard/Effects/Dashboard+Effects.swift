import HTTPTypes
import HoldfastAgents
import HoldfastRuntime
import Hummingbird

/// The page on which an operator lists, stops and undoes the effects of agents.
extension Dashboard {
    var effectEndpoints: [Endpoint] {
        let changing: [Endpoint] = [
            page(.post, "/effects/switches", .read, "Sets a switch.") { call in
                let form = try Form(call)
                let scope: EffectScope? =
                    form["scope"].isEmpty ? nil : try EffectScope((try? JSONValue(text: form["scope"])) ?? "")
                let chosen: EffectScope = try scope ?? EffectFilter { form[$0] }.scope
                let change: ControlChange = try await services.setSwitch(chosen, by: call.caller) { form[$0] }
                return try await effects(PageQuery([:]), call.caller, after: change)
            },
            page(.post, "/effects/caps", .read, "Sets a cap.") { call in
                let change: ControlChange = try await services.runs.effects.set(
                    try Form(call).cap, by: call.caller.name)
                return try await effects(PageQuery([:]), call.caller, after: change)
            },
            form("/effects/caps/{cap}/remove", .read, "Removes a cap.", back: "/effects") { call, _ in
                try await services.runs.effects.removeCap(call["cap"], by: call.caller.name)
            },
            page(.post, "/effects/undo-plans", .read, "Shows how effects would be undone.") { call in
                let form = try Form(call)
                return EffectsView.page(of: try await planUndo(form), selection: form.selection)
            },
            Endpoint(
                .post, "/effects/undo-plans/{plan}", .read, group: nil, "Undoes effects.", body: .bytes, answers: []
            ) {
                call in
                let run: String = try await services.runs.effects.undo(confirmed: call["plan"], by: call.caller.name) {
                    try await planUndo(try Form(call))
                }
                return Response(local: "/runs/\(run.inPath)")
            },
        ]
        let list: Endpoint = page("/effects", "Switches, caps and effects.", parameters: EffectFilter.parameters) {
            call in
            try await effects(PageQuery(call, without: "before"), call.caller, before: call.text("before"))
        }
        return [list] + changing.map(\.controllingEffects)
    }

    private func effects(
        _ query: PageQuery, _ caller: Caller, before: String? = nil, after change: ControlChange? = nil
    ) async throws -> Page {
        let status: ControlStatus = try await services.runs.effects.status()
        let found: EffectPage = try await services.runs.effects.list(EffectFilter { query[$0] }, before: before)
        let controls = ControlsView(status: status, mayChange: caller.controlsEffects)
        let list = EffectsView(page: found, query: query, isFirst: before == nil, mayChange: caller.controlsEffects)
        let warnings = Markup(change?.warnings ?? status.warnings) { "<p class=\"notice\">\($0.sentence)</p>" }
        let inFlight: Markup = "<h2>These had begun, and may still take effect</h2>"
        return Page(
            .effects, status.switches.isEmpty ? .good : .wait, controls.headline,
            """
            <p class="lead">An effect is a call that changes something. Switches and caps hold at once.</p>\(warnings)
            \(.when(change?.inFlight.isEmpty == false, "\(inFlight)\(EffectsView.table(change?.inFlight ?? []))"))
            \(controls.markup)\(list.markup)
            """)
    }

    private func planUndo(_ form: Form) async throws -> UndoPlan {
        let ids: [String] = form.names.filter { $0.hasPrefix("effect:") }.compactMap { $0.dropFirst(7).percentDecoded }
        let isChosen: Bool = form["undo"] == "chosen"
        guard !isChosen || !ids.isEmpty else {
            throw Refusal(.badRequest, "invalid", "no effect is selected: go back, and tick the boxes of some")
        }
        return try await services.planUndo(ids: isChosen ? ids : nil, or: EffectFilter { form[$0] })
    }
}

extension Form {
    /// All fields, for the form that confirms an undo.
    fileprivate var selection: PageQuery { PageQuery(Dictionary(uniqueKeysWithValues: names.map { ($0, self[$0]) })) }

    fileprivate var cap: EffectCap {
        get throws {
            guard let most = Double(self["most"]) else {
                throw Refusal(.badRequest, "invalid", "most: must be a number")
            }
            var measure = EffectCap.Measure.rows
            if self["measure"] != "rows" {
                guard let window = Duration(written: self["within"]) else {
                    throw Refusal(.badRequest, "invalid", "within: must be a time such as 30min, 1h or 7d")
                }
                measure = self["measure"] == "sum" ? .sum(of: self["sum"], within: window) : .calls(within: window)
            }
            let each: String? = self["each"].isEmpty ? nil : self["each"]
            return EffectCap(self["name"], on: try EffectFilter { self[$0] }.scope, measure, most: most, each: each)
        }
    }
}
