/// Selects effects. An effect must match every member that is set, so the empty scope selects all.
///
/// The start of a child is no effect unless the scope names its tool, because the child's own effects are judged. The
/// steps with which a framework keeps its memory are no effects either.
public struct EffectScope: Sendable, Hashable, CustomStringConvertible {
    /// The name of a tool or a step.
    public var tool: String?
    /// The name of an agent or a workflow. It also selects the effects of the runs that its calls have started.
    public var agent: String?
    /// Values of the run's context, such as the customer.
    public var context: [String: String]

    public static let everything = EffectScope()

    public init(tool: String? = nil, agent: String? = nil, context: [String: String] = [:]) {
        self.tool = tool
        self.agent = agent
        self.context = context
    }

    public var description: String {
        let values: [String] = context.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }
        let parts: [String] =
            [tool.map { "the tool \($0)" }, agent.map { "the agent \($0)" }].compactMap(\.self) + values
        return parts.isEmpty ? "everything" : parts.joined(separator: ", ")
    }

    /// - Parameter agents: See ``EffectOrigin/agents``.
    package func matches(tools: [String], agents: [String], in request: RunRequest) -> Bool {
        tool.map(tools.contains) != false && matches(agents: agents, in: request)
    }

    /// Leaves the tool out.
    func matches(agents: [String], in request: RunRequest) -> Bool {
        agent.map((request.agents + agents).contains) != false
            && context.allSatisfy { request.effectContext[$0.key] == $0.value }
    }

    package func matches(_ effect: RecordedEffect) -> Bool {
        matches(tools: effect.note.toolNames, agents: effect.note.agents, in: effect.request)
    }

    /// Whether every effect of the other scope belongs to this one too.
    package func covers(_ other: EffectScope) -> Bool {
        (tool == nil || tool == other.tool) && (agent == nil || agent == other.agent)
            && context.allSatisfy { other.context[$0.key] == $0.value }
    }

    package func check() throws(RunError) {
        for (kind, name) in [("tool", tool), ("agent", agent)] {
            guard let name, !(1...RunNames.longestID).contains(name.utf8.count) else { continue }
            throw .invalid("the name of the \(kind) must have 1 to \(RunNames.longestID) bytes")
        }
        try RunContext(context).check()
    }

    package var members: [String: JSONValue] {
        [
            "tool": tool.map(JSONValue.string) ?? .null, "agent": agent.map(JSONValue.string) ?? .null,
            "context": JSONValue(texts: context),
        ]
    }

    /// A member of the wrong type must not widen the scope, so it is refused.
    package init(_ json: JSONValue) throws(RunError) {
        let values: JSONValue = json.given("context") ?? [:]
        guard values.object?.count == values.texts.count else { throw .invalid("context must be an object of texts") }
        self.init(tool: try json.givenText("tool"), agent: try json.givenText("agent"), context: values.texts)
        try check()
    }
}

extension JSONValue {
    /// A member, unless it is missing or null.
    package func given(_ name: String) -> JSONValue? { self[name] == .null ? .none : self[name] }

    package func givenText(_ name: String) throws(RunError) -> String? {
        guard let value = given(name) else { return nil }
        guard let text = value.string else { throw .invalid("\(name) must be a text") }
        return text
    }
}
