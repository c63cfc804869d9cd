import HoldfastAgents

extension RunEntry {
    /// The members of each kind of entry that an end user may see. It is a list of what stays, so that a new member or
    /// a new kind is left out until somebody has thought about it.
    private static let briefMembers: [String: Set<String>] = [
        "created": ["agent", "input", "thread"], "answered": ["text", "finish"], "called": ["call", "attempt"],
        "deferred": ["call"], "ended": ["call"], "asked": ["call", "tool", "arguments", "expires"],
        "decided": ["call", "verdict"], "said": ["text"], "finished": ["status", "text"], "sent": ["name"],
        "retrying": ["call"], "requested": ["name"],
    ]

    /// The entry without the agent's definition, paths and names of servers, and what tools have answered.
    var briefJSON: JSONValue {
        let kept: Set<String> = (Self.briefMembers[event.kind] ?? []).union(["number", "at", "event"])
        var members: [String: JSONValue] = (json.object ?? [:]).filter { kept.contains($0.key) }
        switch event {
        case .answered(let response, _): members["tools"] = .array(response.calls.map { .string($0.tool) })
        case .planned(let steps), .joined(let steps, _): members["tools"] = .array(steps.map { .string($0.tool) })
        case .ended(_, .succeeded, _): members["succeeded"] = true
        case .ended: members["succeeded"] = false
        default: break
        }
        return .object(members)
    }
}

extension Endpoint.Parameter {
    static let view: Endpoint.Parameter = Endpoint.Parameter(
        name: "view",
        schema: .choice(
            ["full", "brief"],
            description: "brief leaves out the agent's definition, paths and the results of tools. A token without "
                + "the scope read always gets it."))
}

extension Call {
    /// Whether the caller gets what an end user may see, and no more.
    var isBrief: Bool { text("view") == "brief" || !caller.scopes.contains(.read) }
}
