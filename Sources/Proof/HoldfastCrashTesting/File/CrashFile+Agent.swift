import Foundation
package import HoldfastAgentFiles
package import HoldfastAgents
package import HoldfastChaos
import HoldfastRuntime

extension CrashFile {
    /// The variable from which the process of an agent file takes the address of the stand-in model.
    package static let agentModelVariable: String = "HOLDFAST_STAND_IN_MODEL"
    private static let keyHeader: String = "Idempotency-Key"

    /// The test of an agent file. The caller adds the variables that name its servers.
    ///
    /// - Parameter program: The path of `holdfast`.
    /// - Throws: `ChaosError` if the script calls a tool that has no stand-in.
    package init(agent: AgentFile, script: ScriptedModel, program: String) throws(ChaosError) {
        let called: Set<String> = Set(script.turns.flatMap(\.calls).map(\.tool))
        let known: [String] = agent.description.withStandIns(modelURL: "", scope: "").toolNames
        if let tool = called.subtracting(known).min() {
            throw ChaosError(
                "the script calls \(tool), but \(agent.path) has no such program, request, job or task. To test its "
                    + "other tools, write a crash file: 'holdfast verify agent --new'", isUsage: true)
        }
        let process: String = Self.process(of: agent, program: program)
        self.init(
            path: agent.path, directory: FileManager.default.currentDirectoryPath,
            commands: [
                .start: process, .resume: process, .approve: process + " --approve",
                .cancel: "exec \(program.shellWord) agent cancel {run}",
            ])
        let tools: [StandInTool] = agent.description.standInTools.filter { called.contains($0.name) }
        guard tools.contains(where: { !$0.isPure }) else {
            throw ChaosError(
                "the script calls no program, request, job or task with an effect, so nothing could happen twice; add "
                    + "such a call", isUsage: true)
        }
        model = Model(variables: [Self.agentModelVariable], lookups: Set(tools.filter(\.isPure).map(\.name)))
        routes = tools.map { tool in
            Route(
                variable: StandInTool.variable, pattern: .http(method: "POST", segments: [tool.name]),
                isEffect: !tool.isPure, keys: tool.knowsKeys ? Self.keyHeader : nil)
        }
        routes += tools.filter(\.hasLookUp).map { tool in
            Route(
                variable: StandInTool.variable, pattern: .http(method: "GET", segments: [tool.name]), isEffect: false,
                listing: Route.Listing(effect: "POST /\(tool.name)", landsWithin: StandInTool.landsWithin))
        }
        notes = Self.notes(on: tools)
        let lookedUp: [String] = tools.filter(\.hasLookUp).map(\.name)
        guard !lookedUp.isEmpty else { return }
        notes.append(
            "The stand-ins of \(lookedUp.joined(separator: ", ")) list each effect within a second. Check that the "
                + "real look-ups do so within their 'lands_within'.")
    }

    /// Completes a race with the agent file at ``agentPath``. The caller adds the variables that name its servers.
    ///
    /// - Parameter program: The path of `holdfast`.
    /// - Throws: `ChaosError` if the race lists a tool that has no stand-in.
    package mutating func use(_ agent: AgentFile, program: String) throws(ChaosError) {
        let known: [StandInTool] = agent.description.standInTools
        var tools: [StandInTool] = []
        for index in routes.indices {
            guard let tool = known.first(where: { $0.name == routes[index].title }) else {
                throw ChaosError(
                    "\(path) lists \(routes[index].title), but \(agent.path) has no such program, request, job or "
                        + "task. To test its other tools, use 'start' instead of 'agent'", isUsage: true)
            }
            routes[index].keys = tool.knowsKeys ? Self.keyHeader : nil
            tools.append(tool)
        }
        let process: String = Self.process(of: agent, program: program) + " --scope {race} --task={task}"
        commands = [.start: process, .resume: process, .approve: process + " --approve"]
        directory = FileManager.default.currentDirectoryPath
        model = Model(variables: [Self.agentModelVariable])
        notes = Self.notes(on: tools)
    }

    private static func process(of agent: AgentFile, program: String) -> String {
        "exec \(program.shellWord) verify agent-process \(agent.description.path.shellWord) {run}"
    }

    private static func notes(on tools: [StandInTool]) -> [String] {
        let trusted: [String] = tools.filter(\.knowsKeys).map(\.name)
        if trusted.isEmpty { return [] }
        return [
            "The stand-ins of \(trusted.joined(separator: ", ")) know keys, because the agent file says so. "
                + "Check that the real tools do."
        ]
    }
}
