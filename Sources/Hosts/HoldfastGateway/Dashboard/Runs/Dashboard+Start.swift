import HTTPTypes
import HoldfastAgents
import HoldfastRuntime
import Hummingbird

/// How a person starts a run.
extension Dashboard {
    var startEndpoint: Endpoint {
        Endpoint(.post, "/runs", .run, group: nil, "Starts a run.", body: .bytes, answers: []) { call in
            let form = try Form(call)
            guard !form["input"].isEmpty else { throw Refusal(.badRequest, "invalid", "the task is empty") }
            let (request, policy) = try await services.request(form["agent"], form["input"], for: call.caller)
            try await services.check(runID: form["id"])
            // A form that is sent twice starts one run.
            let run = try await services.start(
                request, id: form["id"].isEmpty ? nil : form["id"], policy: policy, for: call.caller)
            return Response(local: "/runs/\(run.id.pathPart)")
        }.applyingLimits
    }

    /// Empty for a gateway that knows no agents.
    func startForm(for caller: Caller) -> Markup {
        guard var offer = services.offer?() else { return "" }
        offer.agents.removeAll { !caller.limits.allows(.agent, $0.name) }
        if !caller.limits.isEmpty { offer.problem = nil }
        let obstacles = offer.agents.compactMap { agent in
            agent.obstacle.map { why -> Markup in "<p class=\"wait\">\(agent.name) cannot run now: \(why).</p>" }
        }
        let problem = offer.problem.map { why -> Markup in
            "<div><p class=\"bad\">A file is wrong, so the agents stay as they were:</p><pre>\(.cut(why))</pre></div>"
        }
        return """
            <h2>Start a run</h2>
            <form class="sheet start" id="start" method="post" action="/runs">
            <input type="hidden" name="id" value="\(services.runtime.randomHex(bytes: 8))">
            <select name="agent" aria-label="Agent">\(Markup(offer.agents) { agent in
                "<option value=\"\(agent.name)\" title=\"\(agent.summary)\">\(agent.name)</option>"
            })</select>
            <textarea class="plain" name="input" rows="2" required maxlength="100000" aria-label="Task"
            placeholder="What should it do?"></textarea><button class="main">Start</button>
            \(Markup(obstacles))\(problem ?? "")
            </form>
            """
    }
}
