import ArgumentParser
import HoldfastAgents
import HoldfastJobs

/// `holdfast agent schedule`
struct AgentSchedule: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "schedule", abstract: "Start an agent or a workflow on a schedule.",
        discussion: """
            Each time starts one run, while 'holdfast cron run' runs somewhere. A worker that knows the agent or the \
            workflow executes it. The schedule is a cron entry: 'holdfast cron list' shows it, and 'holdfast cron \
            remove' removes it.

            Examples:
              holdfast agent schedule nightly '0 3 * * *' clerk "Close the day."
              holdfast agent schedule ann @daily clerk "Remind." --context customer=ann
              holdfast agent schedule report @weekly report '{"days": 7}'
            """)

    @Argument(help: "The schedule's name.")
    var name: String

    @Argument(help: ArgumentHelp("The times, in crontab's five fields.", valueName: "schedule"))
    var schedule: String

    @Argument(help: "The name under which workers know the agent or the workflow.")
    var agent: String

    @Argument(help: "The task, or a workflow's input as JSON.")
    var input: String

    @Option(help: ArgumentHelp("The time zone of the schedule, such as Europe/Berlin.", valueName: "zone"))
    var zone: String = "UTC"

    @Option(help: ArgumentHelp("The conversation that the runs continue.", valueName: "name"))
    var thread: String?

    @Option(help: ArgumentHelp("If the thread has an active run: reject skips the time.", valueName: "policy"))
    var onConflict: AgentRuns.ThreadPolicy = .reject

    @OptionGroup var context: ContextOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if agent.contains(/\/|\.ya?ml$/) { throw ValidationError("Give the agent's name, not the path of its file.") }
    }

    func run() async throws {
        let times: CronSchedule = try CronSchedule(schedule, zone: zone)
        var request: RunRequest = RunRequest(agent: agent, input: input, thread: thread)
        request.context = RunContext(try context.values())
        try await connection.withAgentRuns { try await $0.schedule(name, times, request, policy: onConflict) }
        try output.done("\(name): \(times)", ["name": name, "schedule": "\(times)"])
    }
}
