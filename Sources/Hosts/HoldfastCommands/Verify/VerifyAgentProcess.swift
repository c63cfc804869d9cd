import ArgumentParser
import HoldfastAgentFiles
import HoldfastAgents
import HoldfastCrashTesting
import HoldfastProcess

/// The program that `holdfast verify agent` tests for an agent file: `holdfast agent run`, with stand-ins.
struct VerifyAgentProcess: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "agent-process", abstract: "A process of 'holdfast verify agent', which starts it.",
        shouldDisplay: false)

    @Argument(completion: .file()) var file: String
    @Argument var id: String
    @Option(help: "Runs with the same scope share the names of their locks.") var scope: String?
    @Option(help: "The input of the run.") var task: String = "Do your task."
    @Flag(help: "Give the permissions that the run waits for.") var approve: Bool = false
    @OptionGroup var connection: ConnectionOptions

    func run() async throws {
        if approve { return try await connection.withAgentRuns(permit) }
        let url: String = Environment.variable(CrashFile.agentModelVariable) ?? ""
        // The run does not carry the description, because each process has its own addresses of the stand-ins.
        let agent: AgentDescription = try AgentFile(path: file).description
            .withStandIns(modelURL: url, scope: scope ?? id)
        let outcome: AgentOutcome = try await connection.withAgentHost { host in
            let runs: AgentRuns = try host.witnessedRuns()
            let workshop: AgentWorkshop? = host.serving(nil).workshop
            let request: RunRequest = RunRequest(agent: agent.name, input: task)
            let begun = try await runs.begin(request, id: id, policy: .reject, by: "starter")
            return try await AgentSession(runs, run: id, .steps) { try Output.standard.line($0) }.show {
                try await runs.perform(begun) { _ in try await workshop?.agent(agent, context: agent.standInContext) }
            }
        }
        try outcome.check()
    }

    /// A question about an unknown outcome stays open: only somebody who looks at the service can answer it.
    private func permit(_ runs: AgentRuns) async throws {
        for approval in try await runs.approvals(of: id, limit: .max) {
            if case .unknownOutcome = approval.question.reason { continue }
            for person in 1...max(1, approval.question.approvers) {
                let decision: RunDecision = RunDecision(.approve(arguments: nil), by: "approver-\(person)")
                _ = try await runs.answer(approval.id, asked: approval.asked, decision)
            }
        }
    }
}
