import ArgumentParser
import HoldfastAgents
import HoldfastRuntime

/// `holdfast agent forget-ids`
struct AgentForgetIDs: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget-ids", abstract: "Let the ids of runs whose records have gone be used again.",
        discussion: """
            The store keeps a digest of each id that a caller has chosen, so that a late request starts no second \
            run. A new run with a forgotten id has the same idempotency keys as the old one, and services may answer \
            it with the old results. A run that still exists keeps its forgotten id only as long as its record.

            Examples:
              holdfast agent forget-ids --older-than 365d
              holdfast agent forget-ids pay-7
            """)

    @Argument(help: "The runs' ids.")
    var ids: [String] = []

    @Option(help: ArgumentHelp("Forget the ids of all runs that began longer ago than this.", valueName: "time"))
    var olderThan: SpanArgument?

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard ids.isEmpty != (olderThan == nil) else { throw ValidationError("Give either ids or --older-than.") }
    }

    func run() async throws {
        let count = try await connection.withAgentRuns { runs in
            if let olderThan { return Int(try await runs.forgetIDs(olderThan: olderThan.duration)) }
            var count = 0
            for id in ids where try await runs.forget(id: id) { count += 1 }
            return count
        }
        try output.done("forgot \(count.counted("id"))", ["forgotten": count])
    }
}
