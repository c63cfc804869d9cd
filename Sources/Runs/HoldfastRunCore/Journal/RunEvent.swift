public import HoldfastRuntime

/// An entry of a run's journal.
public struct RunEntry: Sendable, Hashable {
    /// Entries are numbered from 1, without gaps. To miss none, a reader continues after the last number that it has
    /// seen.
    public let number: Int
    /// The time by the clock of the store.
    public let at: WallTime
    public let event: RunEvent
    /// Set for the end of a call, and for a cancellation that withdraws the run's approvals.
    public let details: CallDetails?
    /// Set if the event has only the beginning of a step's result, because that has more than 1 MiB: its size.
    public let omittedBytes: Int?
    /// Set for the entry with which the first worker begins the run.
    let runKind: RunKind?
    /// Set for the entry `called` of a call with an effect.
    package let effect: EffectNote?
    /// Set for the entries with which a worker leaves a run whose code has failed.
    package let recovery: RunRecovery?

    public init(number: Int, at: WallTime, event: RunEvent) {
        let json: JSONValue =
            if case .ended = event { JournalUpgrade.apply(to: event.json, kind: "ended") } else { .null }
        self.init(number: number, at: at, event: event, stored: json)
    }

    /// Reads an entry that any release has stored.
    package init(number: Int, at: WallTime, kind: String, json: JSONValue) throws(RunError) {
        let kind = JournalUpgrade.kind(of: json, storedAs: kind)
        let json: JSONValue = JournalUpgrade.apply(to: json, kind: kind)
        self.init(number: number, at: at, event: try RunEvent(kind: kind, json: json), stored: json)
    }

    private init(number: Int, at: WallTime, event: RunEvent, stored json: JSONValue) {
        (self.number, self.at, self.event) = (number, at, event)
        details =
            switch event {
            case .ended: CallDetails(stored: json)
            case .cancelled where json["denied"] == true: CallDetails(stored: json)
            default: nil
            }
        omittedBytes = json["omitted"]?.integer.map { Int($0) }
        runKind = if case .begun = event { RunKind(stored: json["runKind"]) } else { nil }
        effect = EffectNote(stored: json["effect"])
        recovery = json["recovery"].map(RunRecovery.init(stored:))
    }

    /// The event with its details, as a JSON object.
    public var data: JSONValue {
        var stored = JournalEvent(event, details: details, runKind: runKind, effect: effect)
        stored.recovery = recovery
        let json: JSONValue = stored.json
        guard let omittedBytes, let members = json.object else { return json }
        return .object(members.merging(["omitted": .integer(Int64(omittedBytes))]) { own, _ in own })
    }
}

/// What happened in a run. New cases may be added; switch with a default.
public indirect enum RunEvent: Sendable, Hashable {
    case created(RunRequest)
    /// A worker has taken the run. The first worker also records `opening`, the messages before the first answer: the
    /// instructions, what the thread remembers, and the input.
    case begun(worker: String, opening: [Message]?)
    /// The model has answered. `heard` is the number of people's messages that the model had seen by then.
    case answered(ModelResponse, heard: Int)
    /// A model that a workflow's code has asked has answered. Its calls follow as steps of the workflow.
    case reported(ReportedTurn)
    /// A workflow asks for these steps. They are recorded as calls, in the place of a model's answer.
    case planned([ToolCall])
    /// A workflow asks for further steps, which get the next indexes of its last position. Its code had `seen` so many
    /// results and cancellations by then.
    case joined([ToolCall], seen: Int)
    /// A workflow's code no longer waits for this step. If the step has begun, its end is still recorded.
    case withdrawn(CallPlace)
    case marked(RunMark)
    /// A call is about to begin.
    case called(CallPlace, attempt: Int)
    /// The result of a call comes later. The run can wait for it without a worker.
    case deferred(CallPlace, ToolWait, attempt: Int)
    /// An attempt had an unknown outcome. The call's effect allows another one, which begins at this time.
    case retrying(CallPlace, at: WallTime, because: String, attempt: Int)
    /// The other side is asked about a call whose outcome is unknown, or has answered.
    case lookUp(CallPlace, LookUpEvent)
    /// The versions of the names that a call has read, or the claim of a call that is about to write.
    case observed(CallPlace, CallObservation)
    /// A call must wait for a lock, for another call's write, or for an operator's switch.
    case blocked(CallPlace, Blockage)
    /// A call is about to reserve its shares of caps. Nil says that it no longer needs them.
    case reserved(CallPlace, CapReservation?)
    /// The caps have got the shares of these reservations back.
    case returned(reservations: [String])
    /// A call would rest on a stale read. The next entry ends it, or asks a person if it may have taken effect before.
    case conflicted(CallPlace, Conflict)
    /// The reads that the run leaves to its thread or its parent. The run's end follows.
    case carried(ReadSet)
    /// A call has ended. If the call started another run, `spent` is the tokens of that run.
    case ended(CallPlace, CallOutcome, spent: TokenUsage)
    /// A person must decide before the run continues.
    case asked(CallPlace, RunQuestion)
    case decided(CallPlace, RunDecision)
    case said(String, by: String)
    /// An event from outside; see ``AgentRuns/send(_:_:to:key:by:)``.
    case sent(name: String, data: JSONValue, by: String)
    /// An event whose sender waits for the run's reply; see ``AgentRuns/request(_:_:to:key:patience:by:)``.
    case requested(name: String, data: JSONValue, id: String, by: String)
    case cancelled(reason: String, by: String)
    /// The run waits without a worker. `isOutage` is true when it waits because the model does not answer.
    case waiting(String, isOutage: Bool)
    /// The workflow's code has raised an error that is none of its refusals. These steps are made again.
    case parked(reason: String, repeating: [CallPlace])
    /// The run goes back to its failure. `by` is nil if its worker has decided that.
    case rewound(RunRewind, by: String?)
    /// The model could not read the whole conversation, and the run forgot `count` messages of earlier runs of its
    /// thread, those from `first` on.
    case forgot(first: Int, count: Int)
    /// The model could not read the whole conversation, and the run cut all tool results after so many bytes.
    case shortened(results: Int)
    case finished(RunEnd)
    /// An ended run continues. The model may give `turns` more answers.
    case reopened(turns: Int, by: String)
}

/// The position of a call in its run: the number of the model's turn, from 1, and the index of the call in it, from 0.
public struct CallPlace: Sendable, Hashable, Comparable, CustomStringConvertible {
    public let step: Int
    public let index: Int

    public init(step: Int, index: Int) {
        self.step = step
        self.index = index
    }

    /// - Parameter text: A text in the form of `description`.
    public init?(_ text: some StringProtocol) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 2, let step = Int(parts[0]), let index = Int(parts[1]), step > 0, index >= 0 else {
            return nil
        }
        self.init(step: step, index: index)
    }

    public var description: String { "\(step):\(index)" }

    public static func < (left: CallPlace, right: CallPlace) -> Bool {
        (left.step, left.index) < (right.step, right.index)
    }
}

/// The outcome of a call.
public enum CallOutcome: Sendable, Hashable {
    case succeeded(JSONValue)
    /// The model got this message. ``CallDetails`` tell whether the call may have had an effect.
    case failed(String)
    /// The call may or may not have taken effect, and its tool wants the run to end in that case.
    case unknown(String)
}

extension RunEvent {
    /// The reason that the journal gives when an interrupted run waits.
    package static let pauseReason: String = "somebody who resumes it"

    /// Whether only the run's worker writes such events. People and other runs write the others.
    package var isOfWorker: Bool {
        switch self {
        case .begun, .answered, .planned, .called, .deferred, .retrying, .ended, .asked, .waiting: true
        case .lookUp, .observed, .blocked, .conflicted, .carried, .forgot, .shortened, .finished: true
        case .joined, .withdrawn, .marked, .reported, .reserved, .returned, .parked: true
        case .created, .decided, .said, .sent, .requested, .cancelled, .reopened: false
        case .rewound(_, let person): person == nil
        }
    }

    /// Whether the run has got a result that no later execution needs to get again.
    package var isProgress: Bool {
        switch self {
        case .ended, .answered, .reported: true
        default: false
        }
    }

    package init(sending name: String, _ data: JSONValue, request: String? = nil, by: String) {
        if let request {
            self = .requested(name: name, data: data, id: request, by: by)
        } else if name == EventRules.message, let text = data.string {
            self = .said(text, by: by)
        } else {
            self = .sent(name: name, data: data, by: by)
        }
    }

    /// The text in which an agent's model gets a message or an event.
    package var message: String? {
        switch self {
        case .said(let text, _): text
        case .sent(let name, let data, _), .requested(let name, let data, _, _):
            "The event \(JSONValue.string(name).text) has arrived: \(data.text)"
        default: nil
        }
    }
}

extension RunEntry {
    /// Reads an entry of `holdfast agent export`. A replay does not need its time.
    package init(exported json: JSONValue) throws(RunError) {
        guard let kind = json["event"]?.string, let number = json["number"]?.integer else {
            throw .damaged("an exported entry has no 'event' or no 'number'")
        }
        try self.init(number: Int(number), at: WallTime(microseconds: 0), kind: kind, json: json)
    }
}
