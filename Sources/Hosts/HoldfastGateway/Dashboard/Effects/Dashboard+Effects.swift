import HTTPTypes
import HoldfastAgents
import HoldfastResources
import HoldfastRuntime
import Hummingbird

/// The page on which an operator lists, stops and undoes the effects of agents.
extension Dashboard {
    var effectEndpoints: [Endpoint] {
        let changing: [Endpoint] = [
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
                return Response(local: "/runs/\(run.pathPart)")
            },
        ]
        // These have the scope of the switch or the cap that was just set.
        let changes = ["switched", "capped"].map { Endpoint.Parameter(name: $0, schema: .string(length: 1...4000)) }
        let list = page(
            "/effects", "Switches, caps and effects.", parameters: EffectFilter.parameters + changes, effects)
        return [list] + (controlEndpoints + changing).map(\.controllingEffects)
    }

    @Sendable private func effects(_ call: Call) async throws -> Page {
        let query = PageQuery(call, without: "before").setting("switched", nil).setting("capped", nil)
        let filter = try EffectFilter { query[$0] }
        let before = call.text("before")
        let effects = services.runs.effects
        let status = try await effects.status()
        let mayChange = call.caller.controlsEffects
        let controls = ControlsView(status: status, mayChange: mayChange)
        var list = EffectsView(
            page: try await effects.list(filter, before: before), query: query, isFirst: before == nil,
            mayChange: mayChange)
        if before == nil {
            let all = list.page.next == nil ? list.page : try await effects.list(filter, limit: 1000)
            list.totals = EffectTotals(page: all, caps: status.caps, now: services.runtime.wallTime).markup
        }
        var warnings = status.warnings
        var inFlight: [RecordedEffect] = []
        if let scope = try EffectScope(field: call.text("switched")) {
            let change = try await effects.report(on: scope)
            warnings = change.warnings
            inFlight = change.inFlight
        } else if let scope = try EffectScope(field: call.text("capped")) {
            warnings = try await effects.warnings(about: scope)
        }
        let begun: Markup = "<h2>These had begun, and may still take effect</h2>\(EffectsView.table(inFlight))"
        return Page(
            .effects, status.switches.isEmpty ? .good : .wait, controls.headline,
            """
            <p class="lead">An effect is a call that changes something. Switches and caps hold at once.</p>
            \(Markup(warnings) { "<p class=\"notice\">\($0.sentence)</p>" })\(.when(!inFlight.isEmpty, begun))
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
    /// All fields, for the form that confirms a change.
    var selection: PageQuery { PageQuery(Dictionary(uniqueKeysWithValues: names.map { ($0, self[$0]) })) }
}
