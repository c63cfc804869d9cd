import Foundation
package import HoldfastAgentFiles
package import HoldfastAgents
package import HoldfastChaos
import HoldfastRuntime

extension CrashFile {
    /// The variable from which the process of an agent file takes the address of the stand-in model.
    package static let agentModelVariable: String = "HOLDFAST_STAND_IN_MODEL"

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
        let process: String = "exec \(program.shellWord) verify agent-process \(agent.description.path.shellWord) {run}"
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
                isEffect: !tool.isPure, keys: tool.knowsKeys ? "Idempotency-Key" : nil)
        }
        let trusted: [String] = tools.filter(\.knowsKeys).map(\.name)
        if !trusted.isEmpty {
            notes = [
                "The stand-ins of \(trusted.joined(separator: ", ")) know keys, because the agent file says so. "
                    + "Check that the real tools do."
            ]
        }
    }
}
