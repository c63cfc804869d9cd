import ArgumentParser
import HoldfastConnection
import HoldfastJobs

struct CronPause: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "pause", abstract: "Stop an entry until it is resumed, also if it is set again.",
        discussion: """
            Examples:
              holdfast cron pause nightly
            """)

    @OptionGroup var entry: NamedEntry

    func run() async throws { try await entry.change("paused") { try await $0.pause($1) } }
}

struct CronResume: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "resume", abstract: "Let a paused entry go on from its next time.",
        discussion: """
            Examples:
              holdfast cron resume nightly
            """)

    @OptionGroup var entry: NamedEntry

    func run() async throws { try await entry.change("resumed") { try await $0.resume($1) } }
}
