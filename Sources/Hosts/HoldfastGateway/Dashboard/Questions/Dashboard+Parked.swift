import HTTPTypes
import HoldfastAgents
import HoldfastRuntime

/// The runs that get no further without new code or an operator.
extension Dashboard {
    private static let mostParkedGroups: Int = 20

    var parkedEndpoint: Endpoint {
        form("/parked-runs", .operate, "Resumes the parked runs of a workflow.", back: "/") { call, form in
            guard !form["agent"].isEmpty else { throw Refusal(.badRequest, "invalid", "the form names no agent") }
            let groups = try await services.runs.parked(listing: RunBatch.mostRuns, named: form["agent"])
            let ids = try await services.reachable(groups.flatMap(\.first).map(\.id), for: call.caller)
            _ = try await services.runs.apply(.continue, to: ids, by: call.caller.name)
        }
    }

    func parkedGroups(_ groups: [ParkedRuns], _ caller: Caller) async throws -> Markup {
        var sections: [Markup] = []
        for group in groups.prefix(Self.mostParkedGroups) {
            guard let oldest = group.first.first, let reason = try await services.runs.misfit(of: oldest.id) else {
                continue
            }
            let label = "Resume \(min(group.count, RunBatch.mostRuns).of("run"))"
            let button = Markup.button("/parked-runs", label, [("agent", group.name)])
            sections.append(
                """
                <section class="group"><div class="row"><span class="number bad">\(group.count.grouped)</span>
                <div class="grow"><h3 class="reason">\(group.name)</h3>
                <p>\(.cut(reason, to: 400))</p>
                <p class="quiet">The oldest is <a href="/runs/\(oldest.id.inPath)">\(oldest.id)</a>, parked
                \(.date(oldest.since)). Each new worker tries these runs again.</p></div>
                \(.when(caller.scopes.contains(.operate), button))</div></section>
                """)
        }
        return "<div id=\"parked\">\(.when(!sections.isEmpty, "<h2>Parked runs</h2>"))\(Markup(sections))</div>"
    }
}
