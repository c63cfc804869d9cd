import ArgumentParser
import HoldfastConnection
import HoldfastJobs

struct CronRemove: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "Remove an entry. Jobs that it has already enqueued stay.",
        discussion: """
            Examples:
              holdfast cron remove nightly
            """)

    @OptionGroup var entry: NamedEntry

    func run() async throws { try await entry.change("removed") { try await $0.remove($1) } }
}
