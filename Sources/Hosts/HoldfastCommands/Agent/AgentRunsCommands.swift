public import ArgumentParser
import HoldfastAgents
import HoldfastRuntime

/// `holdfast agent list`
struct AgentList: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List runs, the most recently changed first.",
        discussion: """
            Examples:
              holdfast agent list
              holdfast agent list --state waiting --state failed --json
              holdfast agent list order=4711
              holdfast agent list --agent clerk --state failed --since 2h
            """)

    @OptionGroup var options: RunListOptions

    func run() async throws { try await options.run() }
}

/// The options and the work of that command, which `holdfast runs` shares.
struct RunListOptions: ParsableArguments {
    @OptionGroup var selection: RunFilterOptions

    @Option(help: ArgumentHelp("The maximum number of runs to list, 1 to 10000.", valueName: "count"))
    var limit = 50

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard (1...10_000).contains(limit) else { throw ValidationError("--limit must be 1 to 10000.") }
    }

    func run() async throws {
        let filter: RunFilter = try selection.filter()
        let (found, unserved): (RunPage, [RunInfo]) = try await connection.withAgentRuns { runs in
            var all: RunPage = try await runs.find(filter, limit: limit)
            while let next = all.next, all.runs.count < limit {
                let page: RunPage = try await runs.find(filter, before: next, limit: limit - all.runs.count)
                (all.runs, all.next) = (all.runs + page.runs, page.next)
            }
            return (all, await runs.unserved(among: all.runs.map(\.info)))
        }
        try show(found.runs, unserved: Set(unserved.map(\.id)))
        if let advice = AgentRuns.advice(onUnserved: unserved) { try output.remark(advice) }
        if found.next != nil { try output.remarkOnRest("there are more: see --limit") }
    }

    private func show(_ runs: [ListedRun], unserved: Set<String>) throws {
        if output.json {
            return try Output.standard.json(runs.map { RunRow($0, isUnserved: unserved.contains($0.info.id)) })
        }
        if output.quiet { return try runs.forEach { try Output.standard.line(Output.standard.shown($0.info.id)) } }
        if runs.isEmpty { return try output.remark("No runs found.") }
        var table = Table(["run", "state", "turns", "tokens", "since", "thread", "agent", "labels"], right: [2, 3])
        let now = LiveRuntime().wallTime
        for listed in runs {
            let run: RunInfo = listed.info
            let state: Table.Cell =
                listed.unfinished == nil
                ? .init(run.status.rawValue, run.status.style) : .init("\(run.status.rawValue), unfinished", .red)
            table.add([
                .init(run.id), state, "\(run.turns)",
                "\(run.usage.input + run.usage.output)", .init(run.updated.ago(now)), .init(run.thread ?? ""),
                .init(run.agent), .init(listed.labelsText),
            ])
        }
        for line in table.lines(Palette(for: .standard)) { try Output.standard.line(line) }
    }
}

/// `holdfast agent show`
struct AgentShow: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show the recorded steps of a run with their times.",
        discussion: """
            Examples:
              holdfast agent show pay-7
              holdfast agent show pay-7 --json
            """)

    @Argument(help: "The run's id.")
    var id: String

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let (listed, entries, questions, blocked, unserved, parked) = try await connection.withAgentRuns { runs in
            let entries = try await runs.entries(of: id)
            let blocked: [String] = try await runs.runs(blockedBy: id)
            let listed: [ListedRun] = try await runs.listed([id])
            let unserved: [RunInfo] = await runs.unserved(among: listed.map(\.info))
            let parked = listed.first?.info.status.isOver == false ? try await runs.parkedChild(of: id) : nil
            return (listed.first, entries, try await runs.approvals(of: id), blocked, unserved, parked)
        }
        guard let listed else { throw CommandFailure("the run \(id) was deleted while it was read") }
        let info: RunInfo = listed.info
        if output.json {
            let json: JSONValue = try RunRow.json(listed, entries, blocked: blocked, isUnserved: !unserved.isEmpty)
            return try Output.standard.line(json.text.visibleJSON)
        }
        let palette = Palette(for: .standard)
        if case .created(let request)? = entries.first?.event {
            try Output.standard.line(FrameworkValues.task(request.input).visible)
        }
        let origin: [String] = [listed.startedBy.map { "started by \($0)" } ?? "", listed.labelsText].filter {
            !$0.isEmpty
        }
        if !origin.isEmpty { try Output.standard.line(Style.dim(origin.joined(separator: "; ").visible, palette)) }
        var report = AgentReport(.steps, run: id)
        for entry in entries {
            let offset = Duration.microseconds(entry.at.microseconds - info.created.microseconds)
            for line in report.lines(entry) {
                try Output.standard.line("\(Style.dim(offset.clock, palette))  \(line)")
            }
        }
        for question in questions where question.run != id {
            try Output.standard.line("a run below it asks about \(question.question.tool): \(question.id)".visible)
        }
        if let parked { try Output.standard.line("its child \(parked.id) is parked: \(parked.reason)".visible) }
        if !blocked.isEmpty {
            try Output.standard.line("runs that wait for its open write: \(blocked.joined(separator: ", "))".visible)
        }
        if let advice = AgentRuns.advice(onUnserved: unserved) { try Output.standard.line(advice.visible) }
        let state = info.status.style.map { $0(info.status.rawValue, palette) } ?? info.status.rawValue
        let exception: RunEnd? = report.end?.failure.traceback == nil ? nil : report.end
        let reason = (exception?.failure.summary ?? report.end?.explanation).map { ": \($0.visible)" } ?? ""
        // Earlier releases did not count the tokens of a framework's model.
        let usage: TokenUsage = info.usage == TokenUsage() ? report.turns.usage : info.usage
        let cost: String = listed.cost.map { ", which cost \($0.money)" } ?? ""
        let tokens: String = "; the model read \(usage.input) tokens and wrote \(usage.output)\(cost)"
        try Output.standard.line("\(state)\(reason)\(usage == TokenUsage() && cost.isEmpty ? "" : tokens)")
        guard let exception else { return }
        for line in exception.failure.places.map({ "  at \($0)" }) + exception.consequences {
            try Output.standard.line(line.visible)
        }
        try Output.standard.line(Style.dim("Show the traceback with --json.", palette))
    }
}

/// `holdfast agent watch`
struct AgentWatch: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch", abstract: "Print a run's steps as they happen, until it ends.",
        discussion: """
            Exit status: as for 'holdfast agent run'.

            Examples:
              holdfast agent watch pay-7
              holdfast agent watch pay-7 --json
            """)

    @Argument(help: "The run's id.")
    var id: String

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        try await connection.withAgentRuns { runs in
            let unserved: [RunInfo] = await runs.unserved(among: try await runs.info(id).map { [$0] } ?? [])
            if let advice = AgentRuns.advice(onUnserved: unserved) { try output.remark(advice) }
            let session = AgentSession(runs, run: id, output.runForm) { try Output.standard.line($0) }
            let outcome = try await session.show {
                try await runs.follow(id) { _ in true }
                guard let info = try await runs.info(id) else { throw CommandFailure("the run \(id) was deleted") }
                return info
            }
            try outcome.check()
        }
    }
}

/// A run for `agent list` and `agent show`.
struct RunRow: Encodable {
    var run: String
    var state: String
    var agent: String
    var thread: String?
    var parent: String?
    var created: String
    var updated: String
    var turns: Int
    var inputTokens: Int
    var outputTokens: Int
    var labels: [String: String]
    var startedBy: String?
    var cost: Double?
    /// Left out unless it is true.
    var unserved: Bool?
    /// In a list: how many things the run still owes. Left out if there are none.
    var unfinished: Int?

    init(_ listed: ListedRun, isUnserved: Bool) {
        unserved = isUnserved ? true : nil
        unfinished = listed.unfinished
        let info: RunInfo = listed.info
        (labels, startedBy, cost) = (listed.labels, listed.startedBy, listed.cost)
        run = info.id
        state = info.status.rawValue
        agent = info.agent
        thread = info.thread
        parent = info.parent
        created = info.created.text
        updated = info.updated.text
        turns = info.turns
        inputTokens = info.usage.input
        outputTokens = info.usage.output
    }

    /// - Parameter blocked: The runs that wait for this one's write, if they were looked up.
    static func json(_ listed: ListedRun, _ entries: [RunEntry], blocked: [String]? = nil, isUnserved: Bool = false)
        throws -> JSONValue
    {
        let row: RunRow = RunRow(listed, isUnserved: isUnserved)
        guard case .object(var members) = try JSONValue(encoding: row) else { return .null }
        members["blockedRuns"] = blocked.map { .array($0.map(JSONValue.string)) }
        members["entries"] = .array(
            entries.map { entry in
                var fields = entry.data.object ?? [:]
                fields["number"] = .integer(Int64(entry.number))
                fields["at"] = .string(entry.at.text)
                fields["event"] = .string(entry.event.kind)
                return .object(fields)
            })
        return .object(members)
    }
}

extension RunStatus: ExpressibleByArgument {}

extension ListedRun {
    fileprivate var labelsText: String { labels.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: " ") }
}

extension RunStatus {
    var style: Style? {
        switch self {
        case .completed: .green
        case .failed, .cancelled: .red
        case .waiting, .stopped: .yellow
        case .running: .cyan
        case .pending, .queued: nil
        }
    }
}

extension WallTime {
    func ago(_ now: WallTime) -> String { now.duration(since: self).brief }
}

extension Duration {
    /// `0:02.345`, for columns.
    fileprivate var clock: String {
        let milliseconds = max(0, self.milliseconds)
        let rest = String(milliseconds % 60_000 + 100_000).dropFirst()
        return "\(milliseconds / 60_000):\(rest.prefix(2)).\(rest.suffix(3))"
    }
}
