import HoldfastRuntime

/// An event of a run's stream, which shows the run's output while it is produced.
public struct RunStreamEvent: Sendable, Hashable {
    /// A part is the output of one step, of one answer of the model, or of the code between two steps.
    /// New cases may be added; switch with a default.
    public enum Content: Sendable, Hashable {
        case text(String, part: String)
        case custom(name: String, data: JSONValue, part: String)
        /// All earlier events of this part no longer count, because its work has failed or is repeated.
        case void(part: String)
        /// The run waits for a person. The id is that of a ``RunApproval``.
        case question(id: String, RunQuestion)
        case decision(id: String, RunDecision)
        /// Events are missing here, because the stream was trimmed or the store has lost them.
        case gap
        /// The store has lost events that the reader has seen. The stream starts over.
        case reset
        case end(RunEnd)
    }

    /// A reader that passes this as `after` gets exactly the later events.
    public let cursor: String
    public let content: Content

    /// The name of the case of ``content``.
    public var kind: String {
        switch content {
        case .text: "text"
        case .custom: "custom"
        case .void: "void"
        case .question: "question"
        case .decision: "decision"
        case .gap: "gap"
        case .reset: "reset"
        case .end: "end"
        }
    }

    /// The event as the gateway and the bridge send it.
    public var json: JSONValue {
        var all: [String: JSONValue] = members
        (all["kind"], all["cursor"]) = (.string(kind), .string(cursor))
        return .object(all)
    }

    private var members: [String: JSONValue] {
        switch content {
        case .text(let text, let part): ["part": .string(part), "text": .string(text)]
        case .custom(let name, let data, let part): ["part": .string(part), "name": .string(name), "data": data]
        case .void(let part): ["part": .string(part)]
        case .question(let id, let question):
            [
                "id": .string(id), "name": .string(question.tool), "arguments": question.arguments,
                "reason": .string(question.reasonWord),
                "expires": question.expires.map { .number($0.seconds) } ?? .null,
            ]
        case .decision(let id, let decision):
            ["id": .string(id), "verdict": decision.members["verdict"] ?? .null, "by": .string(decision.by)]
        case .gap, .reset: [:]
        case .end(let end):
            [
                "status": .string(end.status.rawValue), "reason": .string(end.reason),
                "text": end.text.map { .string($0) } ?? .null,
            ]
        }
    }
}
