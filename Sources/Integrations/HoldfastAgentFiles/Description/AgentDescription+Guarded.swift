import HoldfastAgents

extension AgentDescription {
    /// The functions of jobs that this agent, or one that it asks, starts only after an approval.
    package var guardedFunctions: Set<String> {
        let tools: [ToolDescription] = family.flatMap { $0.tools ?? [] }
        return Set(tools.filter { $0.approve != nil && $0.approve != "never" }.compactMap(\.job))
    }
}
