/// The call that has started a run. Through it, a switch or a cap of an agent reaches the runs that the agent starts.
package struct StartingCall: Sendable, Hashable {
    /// The attempt in which this task runs.
    @TaskLocal package static var current: StartingCall?

    /// The call's idempotency key.
    let key: String
    /// See ``RunRequest/agents``.
    let agents: [String]

    package init(key: String, in request: RunRequest) {
        self.key = key
        agents = request.agents
    }

    package var json: JSONValue { ["call": .string(key), "agents": .texts(agents)] }

    package init?(_ json: JSONValue?) {
        guard let json, let key = json["call"]?.string else { return nil }
        self.key = key
        agents = json.texts("agents")
    }
}

extension RunRequest {
    /// The agent of the run, and those whose calls have led to it.
    package var agents: [String] { [agent] + (startedIn?.agents ?? []).filter { $0 != agent } }
}
