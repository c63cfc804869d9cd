/// The ways out of a parked run. Messages, buttons and clients all show this list.
package struct RunRecovery: Sendable, Hashable {
    package enum Action: Sendable, Hashable {
        case resume
        /// An operator lets the recorded answers count for the ``PromptChange`` with this id.
        case acceptPrompt(String)
        /// An operator must confirm it, because a step since the failure may have refunded the order.
        case rewind(RunRewind)
        /// The fork replaces the run.
        case fork(at: Int)
        /// Lift the switch that holds the run.
        case allow
        case cancel
    }

    private static let mostNames = 20

    package var canResume = true
    package var rewind: RunRewind?
    var forkPosition: Int?
    /// The id of the ``PromptChange`` for which the code does not fit.
    package private(set) var promptChange: String?
    private var isHeld = false
    /// False for a run that has ended.
    package var canCancel = true

    package init() {}

    /// That of a run whose journal says nothing more than its obstacle does.
    package init(at obstacle: Obstacle.Kind) {
        isHeld = obstacle == .hold
        canResume = !isHeld
    }

    package init(after change: PromptChange, canCancel: Bool) {
        promptChange = change.id
        self.canCancel = canCancel
    }

    /// The usual one comes first.
    package var actions: [Action] {
        let possible: [Action?] = [
            isHeld ? .allow : nil, promptChange.map(Action.acceptPrompt), canResume ? .resume : nil,
            rewind.map(Action.rewind),
            forkPosition.map { .fork(at: $0) }, canCancel ? .cancel : nil,
        ]
        return possible.compactMap(\.self)
    }

    /// Tells an operator what to do about a run whose code has failed.
    package func advice(for run: String) -> String {
        if let promptChange { return PromptChange.advice(on: promptChange) }
        let resume = "Remove the cause, and resume the run"
        let lastResort = canCancel ? "cancel it" : "start a new run"
        guard let rewind else { return canResume ? resume : "Resuming cannot repair this run: \(lastResort)" }
        let command = "rewind it with 'holdfast agent resume --rewind \(run)'"
        var text =
            canResume ? "\(resume). If a failed step is the cause, \(command)" : "Remove the cause, and \(command)"
        if !rewind.effects.isEmpty {
            let rest = rewind.effects.count - Self.mostNames
            let names = rewind.effects.prefix(Self.mostNames) + (rest > 0 ? ["\(rest) more"] : [])
            text += ". Check first that it may go on after these steps, which stay: \(names.joined(separator: ", "))"
        }
        if canResume { return text }
        return text + ". Or " + (forkPosition.map { "fork it after step \($0), or " } ?? "") + lastResort
    }

    var json: JSONValue {
        var members: [String: JSONValue] = ["resume": .bool(canResume)]
        members["rewind"] = rewind.map { .object($0.members) }
        members["fork"] = forkPosition.map { .integer(Int64($0)) }
        members["prompt"] = promptChange.map(JSONValue.string)
        return .object(members)
    }

    init(stored json: JSONValue) {
        canResume = json["resume"] == true
        rewind = json["rewind"].map(RunRewind.init(stored:))
        promptChange = json["prompt"]?.string
        forkPosition = json["fork"]?.integer.map { Int($0) }
    }
}

extension RunRecovery.Action {
    /// The form that clients get.
    package var json: JSONValue {
        switch self {
        case .resume: ["name": "resume"]
        case .acceptPrompt(let change): ["name": "accept_prompt", "change": .string(change)]
        case .rewind(let rewind): ["name": "rewind", "steps": .texts(rewind.effects)]
        case .fork(let position): ["name": "fork", "at": .integer(Int64(position))]
        case .allow: ["name": "allow"]
        case .cancel: ["name": "cancel"]
        }
    }
}
