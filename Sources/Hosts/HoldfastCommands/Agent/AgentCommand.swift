import ArgumentParser

/// `holdfast agent`
struct AgentCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "agent", abstract: "Run agents and workflows, watch them, and answer their questions.",
        discussion: """
            A run is recorded in the store, step by step. After an interruption it continues where it stopped.

            Examples:
              holdfast agent new clerk.yml
              holdfast agent run clerk.yml "What day is it?"
              holdfast agent run --model openai:gpt-4.1-mini "Show all balances."
              holdfast agent list
              holdfast agent approvals
            """,
        subcommands: [
            AgentNew.self, AgentCheck.self, AgentRun.self, AgentList.self, AgentShow.self, AgentWatch.self,
            AgentApprovals.self, AgentApprove.self, AgentDeny.self, AgentUnfinished.self, AgentDismiss.self,
            AgentSay.self, AgentSend.self, AgentResume.self, AgentAcceptPrompt.self, AgentCancel.self, AgentFork.self,
            AgentExport.self,
            AgentDelete.self, AgentForgetIDs.self, AgentErase.self, AgentArchive.self, AgentEncrypt.self,
            AgentSchedule.self,
        ])
}
