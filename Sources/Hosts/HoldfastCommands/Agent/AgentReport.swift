package import HoldfastAgents
import HoldfastProcess
import HoldfastRuntime
import HoldfastTerminal

/// What commands print of a run, entry by entry of its journal.
package struct AgentReport: Sendable {
    package enum Form: Sendable { case steps, answer, json }

    private let form: Form
    private var replay: RunReplay
    /// The last entry that was told.
    package private(set) var last = 0
    package private(set) var end: RunEnd?
    /// The names that were told for each call. A call is observed again at each check, and after its write.
    private var toldNames: [CallPlace: [String]] = [:]

    package private(set) var turns: FrameworkTurns = FrameworkTurns()
    /// The last text of a framework's model, which need not be printed again as the answer.
    private var lastSaid: String?
    private var hasSteps: Bool = false

    package init(_ form: Form, run: String) {
        self.form = form
        replay = RunReplay(run: run)
    }

    /// The lines for an entry; none when there is nothing to say, or it was told before.
    package mutating func lines(_ entry: RunEntry) -> [String] {
        guard entry.number > last else { return [] }
        last = entry.number
        turns.apply(entry)
        if case .planned = entry.event { hasSteps = true }
        let events = replay.events(entry.event)
        if case .finished(let end) = entry.event { self.end = end }
        switch form {
        case .answer:
            if case .finished(let end) = entry.event { return end.text.map { [Output.standard.shown($0)] } ?? [] }
            return []
        case .steps:
            if case .observed(let place, let observation) = entry.event { return lines(place, observation) }
            if let lines = frameworkLines(entry) { return lines.map(\.visible) }
            return (events.compactMap(text) + (own(entry.event).map { [$0] } ?? [])).map(\.visible)
        case .json:
            if case .finished(let end) = entry.event { return [json(end).text.visibleJSON] }
            if !events.isEmpty { return events.map { json($0).text.visibleJSON } }
            guard case .object(var members) = entry.event.json, !entry.event.isSilent else { return [] }
            members["event"] = .string(entry.event.kind)
            return [JSONValue.object(members).text.visibleJSON]
        }
    }

    // ---- for people

    private mutating func lines(_ place: CallPlace, _ observation: CallObservation) -> [String] {
        let lines: [String] = [("reads   ", observation.readNames), ("writes  ", observation.writtenNames)]
            .filter { !$0.1.isEmpty }
            .map { "\(place.step).\(place.index) \($0.0) \($0.1.joined(separator: ", "))".visible }
        return toldNames.updateValue(lines, forKey: place) == lines ? [] : lines
    }

    /// The lines for what a framework's adapter or a client's exception has left. Nil for all other entries.
    private mutating func frameworkLines(_ entry: RunEntry) -> [String]? {
        switch entry.event {
        case .reported(let report): return turns.turn(reported: report.response).map { lines($0) } ?? []
        case .marked(.patched(let name)) where FrameworkTurns.isOwnPatch(name): return []
        case .called(let place, attempt: 1):
            return replay.call(place).flatMap(turns.role) == nil ? nil : []
        case .ended(let place, let outcome, _):
            return replay.call(place).flatMap { lines($0, "\(place.step).\(place.index)", outcome, entry) }
        default: return nil
        }
    }

    private mutating func lines(_ call: ToolCall, _ place: String, _ outcome: CallOutcome, _ entry: RunEntry)
        -> [String]?
    {
        switch outcome {
        case .succeeded(let value):
            if let response = turns.turn(of: call, result: value) { return lines(response) }
            if turns.role(of: call) == .bookkeeping { return [] }
            return FrameworkValues.toolResult(value).map {
                ["\(place) ok       \(call.tool) \(Self.cut($0.string ?? $0.text))"]
            }
        case .failed(let message):
            let failure: FailureText = FailureText(message, of: entry)
            return ["\(place) failed   \(call.tool): \(Self.folded(failure))"]
                + failure.places.map { "    at       \($0)" }
        case .unknown: return nil
        }
    }

    private mutating func lines(_ response: ModelResponse) -> [String] {
        guard let text = response.text, !text.isEmpty else { return [] }
        lastSaid = Self.cut(text)
        return ["    model    \(Self.cut(text))"]
    }

    private static func folded(_ failure: FailureText) -> String {
        failure.summary + (failure.traceback == nil ? "" : " (--json has the traceback)")
    }

    private static func cut(_ text: String) -> String {
        let beginning: Substring = text.prefix(2000)
        return beginning.endIndex == text.endIndex ? text : "\(beginning)… (--json shows more)"
    }

    private func text(_ event: AgentEvent) -> String? {
        switch event {
        case .modelAsked, .finished: nil
        case .modelAnswered(let turn, let response):
            // The last answer is printed with the result, unless it is none.
            response.calls.isEmpty && !response.finishReason.isIncomplete
                ? nil : response.text.map { "\(turn)   model    \($0)" }
        case .toolCalled(let call, let context):
            "\(place(context)) call     \(call.tool) \(call.arguments)\(attempt(context))"
        case .toolSucceeded(let call, let context, let value): "\(place(context)) ok       \(call.tool) \(value.text)"
        case .toolFailed(let call, let context, let message): "\(place(context)) failed   \(call.tool): \(message)"
        case .toolOutcomeUnknown(let call, let context, let message):
            "\(place(context)) unknown  \(call.tool): \(Self.folded(FailureText(message)))"
        }
    }

    /// What only durable runs know.
    private func own(_ event: RunEvent) -> String? {
        switch event {
        case .asked(let place, let question):
            "\(place.step).\(place.index) asks     \(question.tool) \(question.arguments.text): "
                + (question.note.map { "\($0) " } ?? "")
                + "approve with 'holdfast agent approve \(replay.run.shellWord):\(place)', or deny"
        case .decided(let place, let decision): "\(place.step).\(place.index) \(Self.text(decision))"
        case .deferred(let place, .until(_, let reason?), _): "\(place.step).\(place.index) deferred \(reason)"
        case .deferred(let place, _, _): "\(place.step).\(place.index) deferred the result arrives later"
        case .lookUp(let place, let event):
            event.summary.map { "\(place.step).\(place.index) look-up  \(tool(place)): \($0)" }
        case .blocked(let place, let blockage):
            "\(place.step).\(place.index) blocked  \(tool(place)): \(blockage.reason)"
        case .conflicted(let place, let conflict):
            "\(place.step).\(place.index) conflict \(tool(place)): \(conflict.summary)"
        case .said(let text, let by): "    said     \(by.isEmpty ? "" : "\(by): ")\(text)"
        case .sent(let name, let data, let by), .requested(let name, let data, _, let by):
            "    event    \(by.isEmpty ? "" : "\(by): ")\(name) \(data.text.prefix(200))"
        case .cancelled(let reason, let by):
            "    cancel   \(by.isEmpty ? "" : "by \(by)")\(reason.isEmpty ? "" : ": \(reason)")"
        case .parked(let reason, _): "    parked   \(FailureText(reason).summary)"
        case .waiting(let reason, _): "    waits    for \(reason)"
        case .forgot(_, let count):
            "    forgets  \(count.counted("message")) of earlier runs: the model cannot read all"
        case .shortened(let bytes): "    cuts     tool results after \(bytes) bytes: the model cannot read all"
        case .rewound(_, let by): "    rewound  to its failure\(by.map { $0.isEmpty ? "" : " by \($0)" } ?? "")"
        case .reopened(_, let by): "    resumed  \(by.isEmpty ? "" : "by \(by)")"
        case .withdrawn(let place): "\(place.step).\(place.index) cancel   the code no longer waits for \(tool(place))"
        case .marked(.timerFired): "    timeout  a time limit of the code has passed"
        case .marked(.patched(let name)): "    patched  \(name)"
        case .finished(let end): summary(end)
        case .joined, .marked(.timerSet), .reported, .reserved, .returned: nil
        case .created, .begun, .answered, .planned, .called, .retrying, .observed, .carried, .ended: nil
        }
    }

    private static func text(_ decision: RunDecision) -> String {
        let who = decision.by.isEmpty ? "" : " by \(decision.by)"
        return switch decision.verdict {
        case .approve(let arguments): "approved\(who)\(arguments.map { ", with \($0.text)" } ?? "")"
        case .deny(let reason): "denied  \(who): \(reason)"
        case .settle(let result): "settled \(who): \(result.text)"
        }
    }

    private func tool(_ place: CallPlace) -> String { replay.call(place)?.tool ?? "the call" }

    private func place(_ context: ToolContext) -> String { "\(context.step).\(context.index)" }

    private func attempt(_ context: ToolContext) -> String {
        context.attempt == 1 ? "" : " (try \(context.attempt), same key)"
    }

    private var work: String {
        if hasSteps, turns.count == 0 { return replay.calls.counted("step") }
        // The positions and steps of a framework's run are not its turns and calls.
        let (turnCount, calls): (Int, Int) = turns.count > 0 ? (turns.count, turns.calls) : (replay.turns, replay.calls)
        return "\(turnCount.counted("turn")), \(calls.counted("tool call"))"
    }

    private func summary(_ end: RunEnd) -> String {
        let counts: String = "Run \(replay.run): \(work)."
        let answer: String? = end.text.flatMap(FrameworkValues.answer).map { $0.string ?? $0.text } ?? end.text
        let isTold: Bool = lastSaid != nil && answer == lastSaid
        // Why a run stopped short is the command's complaint.
        let unused: String =
            (end.unused.map { "    unused   \($0)\n" } + end.unfinished.map { "    owed     \($0.summary)\n" }).joined()
        return unused + (end.status == .completed && !isTold ? "\(answer ?? "")\n\(counts)" : counts)
    }

    // ---- for programs

    private func json(_ end: RunEnd) -> JSONValue {
        [
            "event": "finished", "run": .string(replay.run), "completed": .bool(end.status == .completed),
            "status": .string(end.status.rawValue), "stop_reason": .string(end.reason),
            "text": end.text.map { .string($0) } ?? .null, "turns": .integer(Int64(replay.turns)),
            "usage": usage(replay.usage), "unfinished": .array(end.unfinished.map(\.json)),
            "unsettled": .array(replay.unsettled.sorted().map { .string("\(replay.run):\($0)") }),
        ]
    }

    private func json(_ event: AgentEvent) -> JSONValue {
        switch event {
        case .modelAsked(let turn, let messages):
            ["event": "model_asked", "turn": .integer(Int64(turn)), "messages": .integer(Int64(messages))]
        case .modelAnswered(let turn, let response):
            [
                "event": "model_answered", "turn": .integer(Int64(turn)),
                "text": response.text.map { .string($0) } ?? .null,
                "calls": .integer(Int64(response.calls.count)), "usage": usage(response.usage),
            ]
        case .toolCalled(let call, let context):
            self.call(call, context, ["event": "tool_called", "arguments": .string(call.arguments)])
        case .toolSucceeded(let call, let context, let value):
            self.call(call, context, ["event": "tool_succeeded", "result": value])
        case .toolFailed(let call, let context, let message):
            self.call(call, context, ["event": "tool_failed", "message": .string(message)])
        case .toolOutcomeUnknown(let call, let context, let message):
            self.call(call, context, ["event": "tool_outcome_unknown", "message": .string(message)])
        case .finished: preconditionFailure("a journal tells of a run's end by itself")
        }
    }

    private func call(_ call: ToolCall, _ context: ToolContext, _ more: [String: JSONValue]) -> JSONValue {
        let place: [String: JSONValue] = [
            "tool": .string(call.tool), "turn": .integer(Int64(context.step)), "index": .integer(Int64(context.index)),
            "attempt": .integer(Int64(context.attempt)), "key": .string(context.idempotencyKey),
        ]
        return .object(place.merging(more) { own, _ in own })
    }

    private func usage(_ usage: TokenUsage) -> JSONValue {
        ["input": .integer(Int64(usage.input)), "output": .integer(Int64(usage.output))]
    }
}

extension RunEnd {
    /// Why the run ended so, if the status alone does not say it.
    package var explanation: String? {
        if status == .completed || reason == status.rawValue { return nil }
        let beginning = "\(status.rawValue): "
        return reason.hasPrefix(beginning) ? String(reason.dropFirst(beginning.count)) : reason
    }

    /// The end of the run, in words.
    package var outcome: String {
        let verb = status == .cancelled ? "was cancelled" : status == .stopped ? "was stopped" : status.rawValue
        return explanation.map { "\(verb): \($0)" } ?? verb
    }
}

extension RunEvent {
    /// What programs that read the steps have no use for.
    fileprivate var isSilent: Bool {
        switch self {
        case .created, .begun, .planned, .joined, .carried: true
        default: false
        }
    }
}
