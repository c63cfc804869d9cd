/// The call that has started a run. Through it, the switches and caps of its agent and its customer reach that run.
package struct StartingCall: Sendable, Hashable {
    /// The attempt in which this task runs.
    @TaskLocal package static var current: StartingCall?

    /// The call's idempotency key. Empty in a fork, which the call has not started.
    package private(set) var key: String
    /// See ``RunRequest/agents``.
    let agents: [String]
    /// See ``RunRequest/effectContext``.
    let context: [String: String]

    package init(key: String, _ order: CallOrder, in request: RunRequest) {
        self.key = key
        agents = request.agents + order.tool.rules.origin.agents.filter { !request.agents.contains($0) }
        context = request.effectContext
    }

    var withoutKey: StartingCall {
        var call = self
        call.key = ""
        return call
    }

    package var json: JSONValue {
        var members: [String: JSONValue] = ["call": .string(key), "agents": .texts(agents)]
        if !context.isEmpty { members["context"] = JSONValue(texts: context) }
        return .object(members)
    }

    package init?(_ json: JSONValue?) {
        guard let json, let key = json["call"]?.string else { return nil }
        self.key = key
        agents = json.texts("agents")
        context = json["context"]?.texts ?? [:]
    }
}

extension RunRequest {
    /// The agent of the run, and those whose calls have led to it.
    package var agents: [String] { [agent] + (startedIn?.agents ?? []).filter { $0 != agent } }

    /// The run's context values, and the further ones of the runs that have led to it.
    package var effectContext: [String: String] { context.values.merging(startedIn?.context ?? [:]) { own, _ in own } }
}
