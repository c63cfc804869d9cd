import ArgumentParser
import HoldfastAgents

/// `holdfast agent accept-prompt`
struct AgentAcceptPrompt: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "accept-prompt",
        abstract: "Let runs go on from their recorded answers although a prompt has changed.",
        discussion: """
            A run whose workflow gives an agent another prompt than before is parked. Its obstacle and the replay \
            check show the words that differ, and the id of that change. Accept it if only the wording has changed, \
            and not if the words are a customer's data. This holds for all runs with that change, now and later.

            Examples:
              holdfast agent accept-prompt 3f9a41c07be2
            """)

    @Argument(help: "The id of the change.")
    var change: String

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let resumed = try await connection.withAgentRuns {
            try await $0.accept(promptChange: change, by: ConnectionOptions.person)
        }
        try output.done("accepted, and resumed \(resumed.count.counted("parked run"))", ["resumed": resumed])
    }
}
