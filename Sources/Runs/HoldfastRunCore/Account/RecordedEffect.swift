public import HoldfastRuntime
import HoldfastValues

/// A call that has changed something outside its run, or may have.
public struct RecordedEffect: Sendable, Hashable {
    /// New cases may be added; switch with a default.
    public enum State: String, Sendable, Hashable {
        case done
        /// The call has begun, and has not ended.
        case inFlight = "in_flight"
        /// Nobody knows whether it has taken effect.
        case unknown
        /// Its workflow or an operator has undone it.
        case undone
        /// A switch keeps the call from beginning. Only the status of the switches has such calls.
        case held
    }

    package struct Undoer: Sendable, Hashable {
        package let run: String
        /// Whether that run has ended, and so must be resumed first.
        package let isOver: Bool

        package init(_ run: String, isOver: Bool) {
            self.run = run
            self.isOver = isOver
        }
    }

    public let run: String
    public let place: CallPlace
    /// The agent or the workflow of its run.
    public var agent: String { request.agent }
    /// The values of its run's context, and of the runs that have started that run.
    public var context: [String: String] { request.effectContext }
    public var tool: String { note.tool }
    /// When its last attempt began.
    public internal(set) var time: WallTime
    /// As its function has got them.
    public internal(set) var arguments: JSONValue
    /// As its function has returned it. For a framework's tool without `@hf.tool`, what the model has got.
    public internal(set) var result: JSONValue?
    public package(set) var state: State = .inFlight
    /// The people who have permitted it.
    public internal(set) var approvers: [String] = []
    /// The runs that it has started.
    public package(set) var startedRuns: [String] = []

    package let request: RunRequest
    var note: EffectNote
    /// When its run was created. A later run may have the same id.
    let created: WallTime
    var observation: CallObservation?
    /// The idempotency key, which differs from ``id`` if the step has taken another one over after a rewind.
    package var key = ""
    /// Whether its step has an undo.
    var isUndoable = false
    /// The run that undoes it, unless that run completes: its own, a fork of that, or a run above.
    package var undoer: Undoer?
    /// Whether its run has gone on without the step, after a rewind or as a fork.
    package var isLeftOver = false
    /// Whether ``result`` is only what a model has read.
    var hasShownResult: Bool = false
    /// The runs that the call says it has started. They may still be in an outbox, or gone.
    package var reportedRuns: [String] = []
    /// Whether the call has done nothing but start runs.
    package private(set) var onlyStarts: Bool = false
    /// Why its own run has failed to undo it.
    private(set) var undoFailure: String?
    /// Set once an operator's undo has begun.
    package var undoMark: UndoMark?

    /// `RUN:STEP:INDEX`, the idempotency key of the call.
    public var id: String { "\(run):\(place)" }
    /// Whether its tool has declared an undo.
    public var hasUndo: Bool { note.undo != nil }

    /// Whether it stays, or may, although its step or its tool has an undo.
    package var mayNeedUndo: Bool { state != .undone && (isUndoable || hasUndo) }

    /// Whether a plan has undone it, or has begun to.
    package var isUndoneByPlan: Bool { undoMark == .done || undoMark == .begun }

    /// The id of the run that undoes it. There is only this one, so no effect is undone twice.
    package var undoRun: String { UndoOrder.idPrefix + RunNames.digest("\(id)@\(created.microseconds)").prefix(24) }

    /// The version that each name has got from the call.
    package var writtenVersions: [String: NameRead] {
        guard let write = observation?.write else { return [:] }
        return write.before.mapValues { _ in NameRead(version: write.after, tool: "", time: write.time) }
    }

    package var json: JSONValue {
        [
            "id": .string(id), "run": .string(run), "agent": .string(agent), "context": JSONValue(texts: context),
            "tool": .string(tool), "at": .number(time.seconds), "arguments": arguments, "result": result ?? .null,
            "state": .string(state.rawValue), "approvers": .texts(approvers), "started_runs": .texts(startedRuns),
            "has_undo": .bool(hasUndo),
        ]
    }
}

extension RecordedEffect {
    /// The effects in a run's journal, from its last call to its first.
    package static func all(in entries: [RunEntry], of run: String) -> [RecordedEffect] {
        entries.contains { $0.effect != nil } ? RunAccount(entries, of: run)?.effects ?? [] : []
    }

    /// Nil if the call has had no effect.
    init?(_ entry: AccountEntry, _ calls: CallTable, of run: String, _ request: RunRequest, created: WallTime) {
        let call = calls[entry.place]
        guard let attempt = call.attempts.effect, entry.state.mayRemain || entry.state == .undone else { return nil }
        self.init(
            run: run, place: attempt.place, time: attempt.time,
            arguments: attempt.note.arguments ?? attempt.edited ?? call.wanted.parsedArguments,
            state: entry.state == .inFlight ? .inFlight : .unknown, request: request, note: attempt.note,
            created: created)
        key = "\(run):\(call.keyPlace ?? entry.place)"
        observation = calls[attempt.place].observation
        isUndoable = calls.caller == .program && call.wanted.isUndoable
        isLeftOver = call.setAside != nil
        if case .succeeded(let result)? = call.outcome { succeed(with: result, call.details) }
        if case .decided(let decision) = call.stage, case .settle(let result) = decision.verdict {
            succeed(with: result, call.details)
        }
        if entry.state == .undone { state = .undone }
        if case .undoFailed(let reason) = entry.state { undoFailure = reason }
    }

    /// The calls of a run that a switch holds.
    package static func held(in entries: [RunEntry], of run: String) -> [RecordedEffect] {
        guard let first = entries.first, case .created(let request) = first.event else { return [] }
        let calls = CallTable(entries)
        var held: [CallPlace: RecordedEffect] = [:]
        for entry in entries {
            guard case .blocked(let place, _) = entry.event, let wanted = calls.wanted(at: place),
                calls[place].outcome == nil, calls[place].blockage?.isHeld == true,
                let note = entry.effect ?? EffectNote(stored: ["tool": .string(wanted.tool)])
            else { continue }
            held[place] = RecordedEffect(
                run: run, place: place, time: held[place]?.time ?? entry.at,
                arguments: note.arguments ?? calls[place].approval.edited ?? wanted.parsedArguments, state: .held,
                request: request, note: note, created: first.at)
        }
        return held.values.sorted { $0.place < $1.place }
    }

    private mutating func succeed(with stored: JSONValue, _ details: CallDetails) {
        let facts = details.type
        // Releases up to 0.7.0 did not say whether a tool had refused.
        state = details.refusal == nil && FrameworkValues.isToolError(stored) ? .unknown : .done
        let shown: JSONValue? = FrameworkValues.toolResult(stored)
        result = [facts?["returned"], stored["$found"], shown, stored].lazy.compactMap(\.self).first
        hasShownResult = shown != nil && facts?["returned"] == nil
        arguments = facts?["arguments"] ?? arguments
        reportedRuns = facts?.texts(ReportedStarts.member) ?? []
        onlyStarts = facts?["only_starts"] == true
    }
}

extension ToolCall {
    fileprivate var parsedArguments: JSONValue { (try? JSONValue(text: givenArguments)) ?? .null }
}

extension CallTable {
    fileprivate func wanted(at place: CallPlace) -> ToolCall? {
        place.step <= steps.count && place.index < steps[place.step - 1].count ? self[place].wanted : nil
    }
}
