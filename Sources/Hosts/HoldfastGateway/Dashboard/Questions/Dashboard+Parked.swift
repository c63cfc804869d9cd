import HTTPTypes
import HoldfastAgents
import HoldfastRuntime

/// The parked runs by their obstacles, each with its way out.
extension Dashboard {
    private static let mostParkedGroups: Int = 20

    var parkedEndpoint: Endpoint {
        form("/parked-runs", .operate, "Resumes the parked runs of a workflow.", back: "/") { call, form in
            guard !form["agent"].isEmpty, let kind = Obstacle.Kind(rawValue: form["obstacle"]) else {
                throw Refusal(.badRequest, "invalid", "the form must name an agent and an obstacle")
            }
            let groups = try await services.runs.parked(listing: RunBatch.mostRuns, named: form["agent"])
                .filter { $0.obstacle == Obstacle(kind, tool: form["tool"]) }
            let ids = try await services.reachable(groups.flatMap(\.first).map(\.id), for: call.caller)
            _ = try await services.runs.apply(.continue, to: ids, by: call.caller.name)
        }
    }

    var promptEndpoint: Endpoint {
        form("/prompt-changes", .operate, "Accepts the change of a prompt for all runs.", back: "/") { call, form in
            try call.caller.requireAllRuns()
            _ = try await services.runs.accept(promptChange: form["change"], by: call.caller.name)
        }
    }

    func parkedGroups(_ groups: [ParkedRuns], _ caller: Caller) async throws -> Markup {
        var sections: [Markup] = []
        for group in groups.prefix(Self.mostParkedGroups) {
            guard let oldest = group.first.first else { continue }
            let reason = try await services.runs.reason(ofParked: oldest.id) ?? ""
            let (advice, button) = try await wayOut(of: group, oldest.id, caller)
            sections.append(
                """
                <section class="group"><div class="row"><span class="number bad">\(group.count.grouped)</span>
                <div class="grow"><h3 class="reason"><span>\(group.name)</span>: \(group.cause)</h3>
                <p>\(.cut(reason, to: 400))</p>
                <p class="quiet">The oldest is <a href="/runs/\(oldest.id.pathPart)">\(oldest.id)</a>, parked
                \(.date(oldest.since)). \(advice)</p></div>\(button)</div></section>
                """)
        }
        if groups.count > Self.mostParkedGroups {
            sections.append("<p class=\"quiet\"><code>holdfast cluster doctor</code> lists the other groups.</p>")
        }
        return "<div id=\"parked\">\(.when(!sections.isEmpty, "<h2>Parked runs</h2>"))\(Markup(sections))</div>"
    }

    /// Most of these actions concern one run, because an operator must look at each.
    private static func button(for action: RunRecovery.Action, of run: String, _ caller: Caller) -> Markup {
        if case .acceptPrompt(let change) = action, caller.scopes.contains(.operate), caller.reach.isEverything {
            return .button("/prompt-changes", "Accept the new prompt", [("change", change)])
        }
        guard caller.scopes.contains(.run) else { return "" }
        switch action {
        case .rewind: return .button("/runs/\(run.pathPart)/continue", "Rewind \(run)", [("rewind", "yes")])
        case .cancel: return .button("/runs/\(run.pathPart)/cancel", "Cancel \(run)")
        case .resume, .acceptPrompt, .fork, .allow: return ""
        }
    }

    private func wayOut(
        of group: ParkedRuns, _ run: String, _ caller: Caller
    ) async throws -> (advice: String, button: Markup) {
        let obstacle = group.obstacle
        let fields = [("agent", group.name), ("obstacle", obstacle.kind.rawValue), ("tool", obstacle.tool)]
        let label = "Resume \(min(group.count, RunBatch.mostRuns).of("run"))"
        let resume = Markup.when(caller.scopes.contains(.operate), .button("/parked-runs", label, fields))
        switch obstacle.kind {
        case .outage: return ("These runs go on by themselves when the server answers.", resume)
        case .code:
            let recovery = try await services.runs.recovery(of: run) ?? RunRecovery()
            let buttons = Markup(recovery.actions) { $0 == .resume ? resume : Self.button(for: $0, of: run, caller) }
            return ("\(recovery.advice(for: run)). Each new worker tries these runs again.", buttons)
        case .hold:
            let switches = try await services.runs.effects.switches(holding: run)
            let allow = Markup(switches) { ControlsView.allowButton($0.scope, "Allow \($0.scope)") }
            return ("These runs go on when their switch is lifted.", .when(caller.controlsEffects, allow))
        }
    }
}
