/// The facts about the end of a call that its outcome does not hold. Rules read these, and never the message.
public struct CallDetails: Sendable, Hashable {
    /// False only for a failure that proves that nothing happened.
    public var mayHaveTakenEffect: Bool
    /// Whether the call failed because no person allowed it.
    public var isDenied: Bool = false
    /// The type of the result or of the error, as a client in another language has described it.
    public var type: JSONValue?
    /// Whether the code had cancelled the step. Only earlier releases record that with the step's end.
    var wasCancelled: Bool = false
    /// Whether the step has taken an event from the run's ``Mailbox``.
    package var hasReceived: Bool = false
    /// Whether the step has failed because its function, its policy or a person has said so.
    package var isRefused: Bool = false
    /// The name of the type of the error that a step in Swift has thrown.
    package var thrownType: String?
    /// Set for a child that has undone its steps, so that resuming it changes nothing.
    package var childUndo: UndoExtent?
    /// How the tool has written its result, if a model reads it.
    var layout: JSONLayout?

    /// Whether the failure is a reason to undo, in a workflow that names its refusals.
    package var isDecided: Bool { isRefused || isDenied }

    /// Whether the call's transaction was rolled back, although a wrapper of its tool has made a result of that.
    package var isRolledBack: Bool { type?[Self.rolledBack] == true }
    package static let rolledBack: String = "rolled_back"

    /// Why the tool has refused the call, if its framework has made a result of that. Empty if it has not.
    var refusal: String? { isRolledBack ? "its transaction was rolled back" : type?["refusal"]?.string }

    /// Whether a call with a result had no effect.
    package var didNothing: Bool { refusal?.isEmpty == false }

    package init(mayHaveTakenEffect: Bool, isDenied: Bool = false) {
        self.mayHaveTakenEffect = mayHaveTakenEffect
        self.isDenied = isDenied
    }

    /// The members that the entry `ended` has beside those of the outcome.
    func members(for outcome: CallOutcome) -> [String: JSONValue] {
        var members: [String: JSONValue] = [:]
        if case .failed = outcome { members["mayHaveTakenEffect"] = .bool(mayHaveTakenEffect) }
        if isDenied { members["denied"] = true }
        if hasReceived { members["received"] = true }
        if isRefused { members["refused"] = true }
        members["thrown"] = thrownType.map(JSONValue.string)
        members["childUndo"] = childUndo.map { .string($0.rawValue) }
        members["type"] = type
        members["layout"] = layout.flatMap { try? JSONValue(encoding: $0) }
        return members
    }

    /// - Parameter json: The stored end of a call.
    init(stored json: JSONValue) {
        self.init(mayHaveTakenEffect: json["mayHaveTakenEffect"]?.bool ?? true, isDenied: json["denied"] == true)
        wasCancelled = json["cancelled"] == true
        type = json["type"]
        layout = json["layout"].flatMap { try? $0.decoded(as: JSONLayout.self) }
        isRefused = json["refused"] == true
        thrownType = json["thrown"]?.string
        childUndo = json["childUndo"]?.string.flatMap(UndoExtent.init(rawValue:))
        hasReceived = json["received"]?.bool == true
    }
}

/// An event that a worker is about to record.
package struct JournalEvent: Sendable {
    package let event: RunEvent
    /// See ``RunEntry/details``.
    package var details: CallDetails?
    /// See ``RunEntry/runKind``.
    let runKind: RunKind?
    /// See ``RunEntry/effect``.
    package let effect: EffectNote?
    /// See ``RunEntry/recovery``.
    package var recovery: RunRecovery?

    package init(_ event: RunEvent, details: CallDetails? = nil, runKind: RunKind? = nil, effect: EffectNote? = nil) {
        self.event = event
        self.details = details
        self.runKind = runKind
        self.effect = effect
    }

    init(_ entry: RunEntry) { self.init(entry.event, details: entry.details, effect: entry.effect) }

    package var json: JSONValue {
        let json: JSONValue = event.json
        var further: [String: JSONValue] = [:]
        if let details, case .ended(_, let outcome, _) = event { further = details.members(for: outcome) }
        if details?.isDenied == true, case .cancelled = event { further["denied"] = true }
        further["runKind"] = runKind?.json
        further["effect"] = effect?.json
        further["recovery"] = recovery?.json
        guard !further.isEmpty, case .object(let members) = json else { return json }
        return .object(members.merging(further) { own, _ in own })
    }
}
