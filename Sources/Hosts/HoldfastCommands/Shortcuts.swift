import ArgumentParser

/// `holdfast runs`
struct RunsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "runs", abstract: "List the runs of workflows and agents, as 'holdfast agent list' does.",
        discussion: """
            'holdfast agent' has the commands that show, resume and cancel a run.

            Examples:
              holdfast runs
              holdfast runs --state failed --since 2h
            """)

    @OptionGroup var options: RunListOptions

    func run() async throws { try await options.run() }
}

/// `holdfast doctor`
struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor", abstract: "Check the health of servers and runs, as 'holdfast cluster doctor' does.",
        discussion: """
            'holdfast cluster doctor --help' lists the checks and the exit statuses.

            Examples:
              holdfast doctor
              holdfast doctor --json --fail-on error
            """)

    @OptionGroup var options: DoctorOptions

    func run() async throws { try await options.run() }
}

/// `holdfast dashboard`
struct DashboardCommand: AsyncParsableCommand, ProgramRunner {
    static let configuration = CommandConfiguration(
        commandName: "dashboard", abstract: "Serve the web dashboard and the HTTP API, as 'holdfast serve' does.",
        discussion: """
            Open the link that it prints in a browser. 'holdfast serve start --help' explains the options.

            Examples:
              holdfast dashboard
              holdfast dashboard --port 8080
            """)

    @OptionGroup var options: ServeOptions

    var program: String? { options.agents }

    func run() async throws { try await options.run() }
}
