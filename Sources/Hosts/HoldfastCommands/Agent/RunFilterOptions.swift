import ArgumentParser
import HoldfastAgents
import HoldfastRuntime

/// Selects the runs of `holdfast agent list`.
struct RunFilterOptions: ParsableArguments {
    @Argument(help: "Only the runs with this id, label, label's value, agent, thread or starter.")
    var text: String?

    @Option(help: ArgumentHelp("List only runs in this state. Repeatable.", valueName: "state"))
    var state: [RunStatus] = []

    @Option(help: ArgumentHelp("Only runs with this label. Repeatable.", valueName: "name=value"))
    var label: [String] = []

    @Option(help: ArgumentHelp("Only runs of this agent. Repeatable.", valueName: "name"))
    var agent: [String] = []

    @Option(help: ArgumentHelp("Only runs of this thread.", valueName: "name"))
    var thread: String?

    @Option(help: ArgumentHelp("Only the runs that this run started.", valueName: "id"))
    var parent: String?

    @Option(help: ArgumentHelp("Only runs that this person or token started.", valueName: "name"))
    var startedBy: String?

    @Option(
        help: ArgumentHelp(
            "Only runs that changed since then: 2026-01-31T09:30Z, a day, or an age such as 2h.", valueName: "time"),
        transform: time)
    var since: WallTime?

    @Option(help: ArgumentHelp("Only runs that last changed before then.", valueName: "time"), transform: time)
    var until: WallTime?

    @Sendable static func time(_ text: String) throws -> WallTime {
        if let time = WallTime(rfc3339: text) { return time }
        guard let age = SpanArgument(argument: text)?.duration else {
            throw ValidationError("\(text) is neither a time such as 2026-01-31T09:30Z nor an age such as 2h.")
        }
        return WallTime(microseconds: LiveRuntime().wallTime.microseconds - age.nanoseconds / 1000)
    }

    func filter() throws(RunError) -> RunFilter {
        var filter: RunFilter = RunFilter()
        filter.statuses = Set(state)
        filter.labels = try RunLabels.parse(label)
        (filter.text, filter.agents, filter.thread, filter.parent) = (text, agent, thread, parent)
        (filter.startedBy, filter.since, filter.until) = (startedBy, since, until)
        return filter
    }
}
