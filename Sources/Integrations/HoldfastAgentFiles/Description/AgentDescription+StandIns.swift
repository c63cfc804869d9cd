package import HoldfastAgents
package import HoldfastYAML

/// A tool of an agent file that a crash test replaces by a request to its stand-in service.
package struct StandInTool: Sendable {
    /// The variable with the address of that service.
    package static let variable: String = "HOLDFAST_STAND_IN_SERVICE"
    /// How long a request to that service may take to land, whatever the file says of the real one.
    package static let landsWithin: Duration = .seconds(1)

    package let name: String
    package let isPure: Bool
    /// Whether the file says that the other side recognises idempotency keys.
    package let knowsKeys: Bool
    package let hasLookUp: Bool
}

extension AgentDescription {
    package var standInTools: [StandInTool] {
        (tools ?? []).filter(\.hasStandIn).map { tool in
            StandInTool(
                name: tool.name ?? "", isPure: tool.effect == "pure",
                knowsKeys: tool.effect == "idempotent" || tool.effect == "fenced", hasLookUp: tool.lookUp != nil)
        }
    }

    /// A made-up value for each name that the agent's runs must have in their context.
    package var standInContext: RunContext {
        func values(_ names: [String]?) -> [String: String] {
            Dictionary((names ?? []).map { ($0, "stand-in-\($0)") }) { first, _ in first }
        }
        return RunContext(values(context), secrets: values(secrets))
    }

    /// The script of the file's model, if that is a scripted one.
    package var script: String? { model.script }

    /// The same agent without a way to the outside. Programs, requests, jobs and tasks become requests to the stand-in
    /// service, with their effects, locks and approvals. Tools that work only on the store stay, and all others go.
    ///
    /// - Parameters:
    ///   - modelURL: The address of the stand-in model.
    ///   - scope: Precedes the names of locks, so that runs side by side do not meet.
    package func withStandIns(modelURL: String, scope: String) -> AgentDescription {
        var agent: AgentDescription = self
        agent.model = ModelDescription(name: "stand-in", baseURL: modelURL, api: model.api, stream: model.stream)
        // Runs side by side must not wait for each other, and no real model may step in for the stand-in.
        (agent.fallback, agent.concurrency) = (nil, nil)
        // The judge reads the journals after the end.
        agent.retention = nil
        agent.tools = tools?.compactMap { tool in
            guard tool.hasStandIn else { return (tool.values ?? tool.locks) != nil || tool.jobs != nil ? tool : nil }
            var tool: ToolDescription = tool
            (tool.command, tool.job, tool.celery, tool.broker, tool.results) = (nil, nil, nil, nil, nil)
            (tool.headers, tool.query, tool.styles, tool.bodyType, tool.variables) = (nil, nil, nil, nil, nil)
            (tool.headerArguments, tool.bodyNames, tool.bodyArgument, tool.idempotencyKey) = (nil, nil, nil, nil)
            tool.http = "POST ${\(StandInTool.variable)}/\(tool.name ?? "")"
            if let real = tool.lookUp {
                let key: String = LookUpDescription.keyName
                tool.idempotencyKey = KeyPlacement(header: "Idempotency-Key")
                tool.lookUp = LookUpDescription(
                    http: "GET ${\(StandInTool.variable)}/\(tool.name ?? "")?\(key)={\(key)}",
                    landsWithin: real.landsWithin != nil || real.fences == true ? Span(StandInTool.landsWithin) : nil)
            }
            tool.lock = tool.lock?.map { "\(scope)/\($0)" }
            func scoped(_ names: JSONValue?) -> JSONValue? {
                names?.array.map { .array($0.map { .string("\(scope)/\($0.string ?? "")") }) }
            }
            // The stand-in answers each request anew, so a repeated read would never be confirmed.
            (tool.reads, tool.writes, tool.recheck) = (scoped(tool.reads), scoped(tool.writes), .none)
            return tool
        }
        return agent
    }
}

extension ToolDescription {
    fileprivate var hasStandIn: Bool { command != nil || (http ?? job ?? celery) != nil }
}

extension FileNode {
    /// The value as JSON, with the types that agent files give to plain words.
    package var json: JSONValue { FormCheck.json(self) }
}
