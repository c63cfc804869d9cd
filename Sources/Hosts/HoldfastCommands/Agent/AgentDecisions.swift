import ArgumentParser
import HoldfastAgents
import HoldfastRuntime
import HoldfastValues

/// `holdfast agent approvals`
struct AgentApprovals: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "approvals", abstract: "List the tool calls that wait for a person's decision, oldest first.",
        discussion: """
            Examples:
              holdfast agent approvals
              holdfast agent approvals --run pay-7 --json
            """)

    @Option(name: .customLong("run"), help: ArgumentHelp("List only the calls of this run.", valueName: "id"))
    var owner: String?

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Row: Encodable {
        var id: String
        var run: String
        var tool: String
        var arguments: JSONValue
        var unknown: String?
        var asked: String
        var expires: String?
        var description: String?
        var startedBy: String?
        var approvers: Int
        var approvedBy: [String]
        /// The runs that wait until the call is settled.
        var blockedRuns: [String]
    }

    func run() async throws {
        let (questions, blocked): ([OpenApproval], [String: [String]]) = try await connection.withAgentRuns { runs in
            let questions: [OpenApproval] = try await runs.describe(runs.approvals(of: owner, limit: .max))
            var blocked: [String: [String]] = [:]
            for one in questions.map(\.approval) where one.question.unknown != nil {
                blocked[one.id] = try await runs.runs(blockedBy: one.run)
            }
            return (questions, blocked)
        }
        let approvals: [RunApproval] = questions.map(\.approval)
        if output.json {
            return try Output.standard.json(
                questions.map { open in
                    let one: RunApproval = open.approval
                    return Row(
                        id: one.id, run: one.run, tool: one.question.tool, arguments: one.question.arguments,
                        unknown: one.question.unknown, asked: RQTime.format(one.asked),
                        expires: one.question.expires?.text, description: one.question.description,
                        startedBy: open.run.startedBy, approvers: one.question.approvers,
                        approvedBy: open.votes.map(\.by), blockedRuns: blocked[one.id] ?? [])
                })
        }
        if output.quiet { return try approvals.forEach { try Output.standard.line(Output.standard.shown($0.id)) } }
        if approvals.isEmpty { return try output.remark("No tool call waits for a decision.") }
        var table = Table(["id", "asked", "call", "why", "started by"])
        let now = LiveRuntime().wallTime
        for open in questions {
            let one: RunApproval = open.approval
            let votes: String =
                one.question.approvers > 1 ? " (\(open.votes.count) of \(one.question.approvers) people)" : ""
            table.add([
                .init(one.id), .init("\(one.asked.ago(now)) ago"),
                .init("\(one.question.tool) \(one.question.arguments.text)"),
                .init(
                    (one.question.unknown.map { "it may have happened: \($0)" } ?? one.question.note
                        ?? "needs permission") + votes),
                .init(open.run.startedBy ?? ""),
            ])
        }
        for line in table.lines(Palette(for: .standard)) { try Output.standard.line(line) }
        for (id, runs) in blocked.sorted(by: { $0.key < $1.key }) where !runs.isEmpty {
            try output.remark("Runs that wait until \(id) is settled: \(runs.joined(separator: ", "))")
        }
    }
}

/// `holdfast agent approve`
struct AgentApprove: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "approve", abstract: "Approve a tool call that waits for a decision.",
        discussion: """
            If the outcome of the call is unknown, approving repeats it under the same idempotency key. If you know \
            that the call took effect, give its --result instead. The first decision counts; repeating the same \
            decision is harmless, because a later question about the call has another id.

            Give --arguments and --result \(GivenJSON.help).

            Examples:
              holdfast agent approve pay-7:2:0
              holdfast agent approve pay-7:2:0 --asked 2026-01-31T09:30:00.123456Z
              holdfast agent approve pay-7:2:0 \\
                --arguments '{"from": "alice", "to": "bob", "amount": 4}'
              holdfast agent approve pay-7:2:0 --alike
              holdfast agent approve pay-7:2:0 --result '{"paid": true}'
            """)

    @Argument(help: "The question's id, as 'holdfast agent approvals' shows it.")
    var id: String

    @Option(help: ArgumentHelp("Make the call with these arguments instead of the model's.", valueName: "json"))
    var arguments: String?

    @Option(help: ArgumentHelp("Do not make the call: it took effect earlier, with this result.", valueName: "json"))
    var result: String?

    @OptionGroup var question: QuestionOption
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if arguments != nil, result != nil { throw ValidationError("Give --arguments or --result, not both.") }
        if question.alike, arguments ?? result != nil {
            throw ValidationError("--arguments and --result belong to one call, so they do not go with --alike.")
        }
    }

    private static func value(_ argument: String, of option: String) throws -> JSONValue {
        let text = try GivenJSON.text(argument)
        do { return try JSONValue(exactly: text) } catch { throw ValidationError("\(option) is \(error)") }
    }

    func run() async throws {
        let verdict: RunDecision.Verdict
        if let result {
            verdict = .settle(result: try Self.value(result, of: "--result"))
        } else {
            let changed = try arguments.map { try Self.value($0, of: "--arguments") }
            if let changed, changed.object == nil { throw ValidationError("--arguments must be a JSON object.") }
            verdict = .approve(arguments: changed)
        }
        if question.alike {
            let ids = try await question.decide(alike: id, verdict, connection)
            return try output.done("approved \(ids.count.counted("call"))", ["approved": ids])
        }
        let missing: Int = try await question.decide(id, verdict, connection)
        guard missing == 0 else {
            return try output.done("recorded: \(id) needs the same answer from \(missing) more", ["recorded": id])
        }
        let action: String = result == nil ? "approved" : "settled"
        try output.done("\(action): \(id)", [action: id])
    }
}

/// `holdfast agent deny`
struct AgentDeny: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "deny", abstract: "Deny a tool call that waits for a decision. The model gets the reason.",
        discussion: """
            Examples:
              holdfast agent deny pay-7:2:0 --reason "Bob was paid yesterday."
            """)

    @Argument(help: "The question's id, as 'holdfast agent approvals' shows it.")
    var id: String

    @Option(help: ArgumentHelp("The reason for the model.", valueName: "text"))
    var reason = "no reason was given"

    @OptionGroup var question: QuestionOption
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        if question.alike {
            let ids = try await question.decide(alike: id, .deny(reason: reason), connection)
            return try output.done("denied \(ids.count.counted("call"))", ["denied": ids])
        }
        _ = try await question.decide(id, .deny(reason: reason), connection)
        try output.done("denied: \(id)", ["denied": id])
    }
}

/// Which of the questions about one call is answered.
struct QuestionOption: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Answer only the question of this time, as 'holdfast agent approvals --json' shows it.",
            valueName: "time"),
        transform: { text in
            if let time = WallTime(rfc3339: text) { return time }
            throw ValidationError("\(text) is not a time such as 2026-01-31T09:30:00.123456Z.")
        })
    var asked: WallTime?

    @Flag(help: "Also answer the open questions of the same agent and tool that the same error or limit has raised.")
    var alike = false

    /// - Returns: the ids of the questions.
    func decide(
        alike id: String, _ verdict: RunDecision.Verdict, _ connection: ConnectionOptions
    ) async throws -> [String] {
        let decision = RunDecision(verdict, by: ConnectionOptions.person)
        return try await connection.withAgentRuns { runs in
            let open = try await runs.describe(runs.approvals(limit: .max))
            let group = open.groups.first { $0.contains { $0.approval.id == id } } ?? []
            _ = try await runs.answer(id, asked: asked, decision)
            let others = group.map(\.approval).filter { $0.id != id }
            var answered = [id]
            var refusals: [String] = []
            for other in others {
                do throws(RunError) {
                    _ = try await runs.answer(other.id, asked: other.asked, decision)
                    answered.append(other.id)
                } catch {
                    refusals.append("\(other.id): \(error)")
                    if error.redis != nil { break }
                }
            }
            guard refusals.isEmpty else {
                let summary = "\(answered.count) of \(group.count) questions are answered, and these are not:"
                let advice = "'holdfast agent approvals' lists the questions that are still open"
                throw CommandFailure(([summary] + refusals.map(\.visible) + [advice]).joined(separator: "\n"))
            }
            return answered
        }
    }

    /// - Returns: how many more people must give the same answer.
    func decide(_ id: String, _ verdict: RunDecision.Verdict, _ connection: ConnectionOptions) async throws -> Int {
        let decision = RunDecision(verdict, by: ConnectionOptions.person)
        return try await connection.withAgentRuns { try await $0.answer(id, asked: asked, decision) }
    }
}

extension RunQuestion {
    /// Why it is not known whether the call had its effect; nil for a question of permission.
    fileprivate var unknown: String? { if case .unknownOutcome(let message) = reason { message } else { nil } }
}
