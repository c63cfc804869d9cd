import HoldfastAgents
import HoldfastRuntime

extension ListedRun {
    /// `end` is for a run that is over. `isBrief` leaves out the reason, which may name servers and paths.
    static let shape = AnswerShape<(run: Self, end: RunEnd?, isBrief: Bool)>(
        "Run",
        required: [
            .init("id", \.run.info.id), .init("agent", \.run.info.agent), .init("turns", \.run.info.turns),
            .init("status", \.run.info.status.rawValue, schema: .choice(RunStatus.allCases.map(\.rawValue))),
            .init("created", \.run.info.created), .init("updated", \.run.info.updated),
            .init("inputTokens", \.run.info.usage.input), .init("outputTokens", \.run.info.usage.output),
        ],
        optional: [
            .init("thread", \.run.info.thread), .init("parent", \.run.info.parent), .init("labels", \.run.labels),
            .init("startedBy", \.run.startedBy), .init("cost", \.run.cost, "By the agent's price, if it has one."),
            .init("text", \.end?.text, "The last answer of the model, when the run is over."),
            .init("reason", { $0.isBrief ? nil : $0.end?.reason ?? $0.run.reason }, "Why the run ended."),
            .init("unfinished", \.run.unfinished, "In a list: how many things the run still owes, if any."),
        ])
}

extension RunEntry {
    /// The event's own members, and `number`, `at` and `event` beside them.
    var json: JSONValue {
        var members = data.object ?? [:]
        members["number"] = .integer(Int64(number))
        members["at"] = at.answer
        members["event"] = .string(event.kind)
        return .object(members)
    }

    static let schema: JSONValue = .record(
        "JournalEntry", ["number": .anyInteger, "at": WallTime.answerSchema, "event": .anyText])
}

extension OpenApproval {
    /// `isBrief` leaves out what a tool has said.
    static let shape = AnswerShape<(open: Self, isBrief: Bool)>(
        "Approval",
        required: [
            .init("id", \.open.approval.id), .init("run", \.open.approval.run), .init("asked", \.open.approval.asked),
            .init("tool", \.open.question.tool),
            .init("arguments", \.open.question.arguments, "What the agent wants to call the tool with."),
        ],
        optional: [
            .init("description", \.open.question.description, "What the tool does."),
            .init("note", \.open.question.note, "Why this call needs permission, if its tool alone does not."),
            .init("agent", \.open.run.info.agent), .init("startedBy", \.open.run.startedBy),
            .init("labels", \.open.run.labels), .init("expires", \.open.question.expires),
            .init(
                "context", \.open.run.context, "The values of the run's context, such as the customer.",
                schema: .anyObject),
            .init("forOperator", \.open.question.isForOperator, "Whether an approval needs the scope `effects`."),
            .init("approvers", \.open.question.approvers, "How many people must give the same answer."),
            .init("excludesStarter", \.open.question.excludesStarter, "Whether `startedBy` may not be one of them."),
            .init("votes", \.open.votesJSON, "The answers so far.", schema: .list(of: voteSchema)),
            .init(
                "unknownOutcome", { $0.open.unknownOutcome(isBrief: $0.isBrief) },
                "The call has begun, and may have taken effect. Without it the call has not begun."),
        ])

    private static let voteSchema: JSONValue = [
        "title": "Vote", "type": "object", "properties": ["by": .anyText, "verdict": .anyText],
    ]

    private var question: RunQuestion { approval.question }
    private var votesJSON: JSONValue { .array(votes.map { RunEvent.decided(approval.place, $0).json }) }

    private func unknownOutcome(isBrief: Bool) -> String? {
        guard case .unknownOutcome(let message) = question.reason else { return nil }
        return isBrief ? "the call may have taken effect" : message
    }
}
