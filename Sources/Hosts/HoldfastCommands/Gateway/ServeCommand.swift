import ArgumentParser

/// `holdfast serve`
struct ServeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "serve", abstract: "Serve runs, approvals, jobs, locks and fenced values over HTTP.",
        subcommands: [ServeStart.self, ServeToken.self], defaultSubcommand: ServeStart.self)
}
