import HoldfastAgents
import HoldfastJobs
import HoldfastWorkflows

/// The workflows and agents that the workers of one test serve.
struct CodeUnderTest: Sendable {
    private var programs: [String: @Sendable (StepWrapper?) -> RunProgram] = [:]
    private let agents: [String: Agent]

    init(agents: [String: Agent] = [:]) { self.agents = agents }

    mutating func add<Input, Output>(_ workflow: Workflow<Input, Output>) {
        programs[workflow.name] = { wrapper in
            var workflow = workflow
            workflow.aroundSteps = wrapper
            return workflow.program
        }
    }

    /// - Parameter wrapper: Surrounds each attempt of a step or a tool.
    func handlers(on runs: AgentRuns, around wrapper: StepWrapper? = nil) -> HandlerRegistry {
        let performer: AgentRuns.Performers = { request in
            if let program = programs[request.agent] { return .program(program(wrapper)) }
            guard var agent = agents[request.agent] else { return nil }
            guard let wrapper else { return .agent(agent) }
            agent.tools = try ToolSet(
                agent.tools.tools.map { tool in
                    tool.wrappingBody { body, arguments, context in
                        try await wrapper(tool.name) { try await body(arguments, context) }
                    }
                })
            return .agent(agent)
        }
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers, names: Set(programs.keys), keeps: true, observe: { _, _ in }, performer: performer)
        return handlers
    }
}
