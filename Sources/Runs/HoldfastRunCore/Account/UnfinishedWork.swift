import HoldfastRuntime

/// Something that a run still owed when it ended. It is listed until it is done, or until a person dismisses it.
public struct UnfinishedWork: Sendable, Hashable, Codable {
    /// New cases may be added; switch with a default.
    public enum Kind: String, Sendable, Hashable, Codable {
        /// A person has approved a call, and it was not made.
        case approvedCall = "approved_call"
        /// An undo has failed or was left out, or may have overwritten a later change.
        case undo
        /// Nobody knows whether a call has taken effect.
        case unknownOutcome = "unknown_outcome"
        /// An undone step has started a run or a job, which has acted or still can.
        case startedWork = "started_work"
    }

    public let kind: Kind
    /// The tool or the step. It is empty once the run is deleted, and so are the arguments and the reason.
    public let tool: String
    /// The beginning of the call's arguments, as JSON.
    public let arguments: String
    /// Why the work is not done.
    public let reason: String
    /// What a person can do now to settle the work. Only the lists of `Effects` have this.
    public package(set) var action: String?
    /// The digest by which another run says that it has done this work, or lists it instead. Nil if none can.
    package var key: String?
    /// The id of the effect that stays. A run below the listed one may have it.
    package private(set) var effect: String?

    package init(_ kind: Kind, tool: String = "", arguments: String = "", reason: String = "") {
        self.kind = kind
        self.tool = tool
        self.arguments = String(arguments.prefix(500))
        self.reason = String(reason.prefix { $0 != "\n" }.prefix(500))
    }

    package init(_ kind: Kind, _ call: CallTable.Call, reason: String) {
        self.init(
            kind, tool: call.wanted.tool, arguments: call.approval.edited?.text ?? call.wanted.arguments, reason: reason
        )
    }

    mutating func concern(effect id: String) {
        effect = id
        key = Self.key(ofEffect: id)
    }

    /// The ``key`` of the work that ends when this run is stopped before its first step.
    package static func key(ofStarted run: String) -> String { RunNames.digest("started \(run)") }

    /// The ``key`` of the work that ends when this effect is undone.
    package static func key(ofEffect id: String) -> String { RunNames.digest("effect \(id)") }

    /// Says in one clause what is left.
    package var summary: String {
        let call = tool.isEmpty ? "a call" : tool
        return switch kind {
        case .approvedCall: "\(call) was approved, but not made"
        case .undo: "the undo of \(call) is incomplete"
        case .unknownOutcome: "\(call) may have taken effect"
        case .startedWork: "\(call) was undone, but not the work that it has started"
        }
    }

    /// - Parameters:
    ///   - canResume: Whether the listed run can go on.
    ///   - canUndo: Whether an operator's plan would undo the effect.
    package func action(in run: String, canResume: Bool, canUndo: Bool) -> String {
        if canResume, kind != .startedWork { return "holdfast agent resume --detach \(run.shellWord)" }
        if canUndo, let effect { return "holdfast effects undo \(effect.shellWord)" }
        let work =
            switch kind {
            case .approvedCall: "make the call by hand if it is still wanted"
            case .undo: "undo it by hand"
            case .unknownOutcome: "find out whether it has taken effect"
            case .startedWork: "stop or undo that work by hand"
            }
        return "\(work), then: holdfast agent dismiss \(run.shellWord)"
    }

    package var json: JSONValue {
        var members: [String: JSONValue] = [
            "kind": .string(kind.rawValue), "tool": .string(tool), "arguments": .string(arguments),
            "reason": .string(reason),
        ]
        members["effect"] = effect.map(JSONValue.string)
        members["action"] = action.map(JSONValue.string)
        return .object(members)
    }

    package init?(stored json: JSONValue) {
        guard let kind = json["kind"]?.string.flatMap(Kind.init(rawValue:)) else { return nil }
        self.init(
            kind, tool: json["tool"]?.string ?? "", arguments: json["arguments"]?.string ?? "",
            reason: json["reason"]?.string ?? "")
        effect = json["effect"]?.string
    }
}

extension [UnfinishedWork] {
    /// The form in which the store lists the work. It has none of the run's data, so it can outlive the run.
    package var note: JSONValue {
        .array(
            enumerated().map { index, work in
                ["index": .integer(Int64(index)), "kind": .string(work.kind.rawValue), "key": .string(work.key ?? "")]
            })
    }
}
