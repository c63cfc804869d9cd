public import HoldfastRuntime

/// An open question, which waits for a person.
public struct RunApproval: Sendable, Hashable {
    /// `RUN:STEP:INDEX` for the first question about a call. A later one has its number behind a dot, such as `.2`.
    public let id: String
    public let run: String
    public let place: CallPlace
    public let asked: WallTime
    public let question: RunQuestion

    /// `RUN:STEP:INDEX`, which all questions about the call share.
    package var call: String { "\(run):\(place)" }
}

/// A question to a person about a call.
public struct RunQuestion: Sendable, Hashable {
    public enum Reason: Sendable, Hashable {
        /// The call has not begun, because its tool requires a person's permission.
        case permission
        /// The call has begun, and may or may not have taken effect.
        case unknownOutcome(String)
    }

    public var reason: Reason
    public var tool: String
    public var arguments: JSONValue
    /// After this time an unanswered question counts as denied. Nil sets no limit.
    public var expires: WallTime?
    /// Why the call needs permission, if its tool alone does not say so: it repeats an earlier call, or exceeds a cap.
    public var note: String?
    /// The tool's description, and the JSON Schema of its arguments. Nil for a question of a workflow.
    public var description: String?
    public var parameters: JSONValue?
    /// See ``ToolApproval/approvers``.
    public var approvers: Int = 1
    /// See ``ToolApproval/excludesStarter``.
    public var excludesStarter: Bool = false
    /// See ``ToolApproval/admitsStarter``. A workflow's own question is no approval of a call, and always has this.
    var admitsStarter = false
    /// 1 for the first question about its call, 2 for the second, and so on.
    var number = 1
    /// The activations whose calls the store has lost, if the question is about those; see ``LostCalls``.
    package var lostActivations: [WallTime] = []
    package var control: ControlQuestion?
    /// The sources of the reads whose changes an approval outlasts, as ``note`` tells the person.
    var standsDespite: [String] = []

    /// Whether a switch, a cap, a strict read or a bug has caused the question. The run's customer must not answer it.
    public var isForOperator: Bool { control != nil }

    /// The reason for clients. One that lets a customer give permissions must not take an operator's question for one.
    package var reasonWord: String { isForUser ? "permission" : "unknown" }

    /// Is the same for questions that one cause has raised, so that an operator can answer them together. It is nil for
    /// an ordinary permission, because a person must read each of those.
    package var cause: String? {
        guard !isForUser else { return nil }
        var text = note ?? ""
        if case .unknownOutcome(let message) = reason { text = String(message.prefix { $0 != "\n" }) }
        // Words with digits are ids, counts and times.
        let words = text.split { !$0.isLetter && !$0.isNumber }.filter { !$0.contains(where: \.isNumber) }
        return "\(tool) \(reason == .permission) \(words.joined(separator: " "))"
    }

    /// - Parameter isNamed: Whether a token or the program says who answers.
    package func refusesStarter(isNamed: Bool) -> Bool {
        excludesStarter || isNamed && !isForOperator && !admitsStarter
    }

    /// The part of ``RunApproval/id`` behind the run.
    package func label(at place: CallPlace) -> String { number == 1 ? "\(place)" : "\(place).\(number)" }

    /// Whether the person whom the run works for may answer.
    var isForUser: Bool { reason == .permission && !isForOperator }
}

/// A person's answer to a question.
public struct RunDecision: Sendable, Hashable {
    public enum Verdict: Sendable, Hashable {
        /// Make the call. After an unknown outcome this repeats the call under the same idempotency key.
        case approve(arguments: JSONValue?)
        /// Do not make the call. The model gets the reason.
        case deny(reason: String)
        /// Do not make the call, because it has taken effect already. This is its result.
        case settle(result: JSONValue)
    }

    public var verdict: Verdict
    /// The name of the person who decided.
    public var by: String

    public init(_ verdict: Verdict, by: String) {
        self.verdict = verdict
        self.by = by
    }
}

extension RunApproval {
    /// The question in an entry. Nil for other entries.
    package init?(_ entry: RunEntry, of run: String) {
        guard case .asked(let place, let question) = entry.event else { return nil }
        self.init(
            id: "\(run):\(question.label(at: place))", run: run, place: place, asked: entry.at, question: question)
    }
}
