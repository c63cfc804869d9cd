import HoldfastAgents
import HoldfastRuntime

/// Follows a script as a real model follows a task. It orders the calls that the history does not show as done, tries a
/// failed call again, and never gives the same answer twice.
struct StandInModel: Sendable {
    /// How often the model orders one call before it gives up.
    static let attempts: Int = 4

    /// The first turn of the script that is not done.
    private struct Position: Hashable {
        var turn: Int
        var open: [ScriptedModel.Turn.Call]
        var failures: Int
    }

    private let turns: [ScriptedModel.Turn]
    private let settings: CrashFile.Model
    /// In a run without faults every result is a success, and teaches the model what successes look like.
    private let isClean: Bool
    private var generator: SeededGenerator
    /// For each position that was asked about, the number of effects at that time.
    private var asked: [Position: Int] = [:]
    private var furthestTurn: Int = -1
    private(set) var signs: FailureSigns
    /// The script's call behind each id that the model has given out.
    private(set) var ordered: [String: ScriptedModel.Turn.Call] = [:]
    private(set) var hasRetried: Bool = false
    /// Whether the program came back with a history that lacks work that it had done.
    private(set) var wasRewound: Bool = false

    /// - Parameter signs: What the run without faults has learned; nil in that run.
    init(_ script: ScriptedModel, settings: CrashFile.Model, signs: FailureSigns?, seed: UInt64) {
        turns = script.turns
        self.settings = settings
        isClean = signs == nil
        self.signs = signs ?? FailureSigns()
        generator = SeededGenerator(seed: seed)
    }

    /// The number of the first turn of the script that the program has not asked for, counted from 1.
    var unreachedTurn: Int? { furthestTurn + 1 < turns.count ? furthestTurn + 2 : nil }

    /// - Parameter effects: The number of effects so far.
    mutating func reply(to conversation: Conversation, effects: Int) throws(Conversation.Refusal) -> ModelReply {
        let needsTools: Bool = !turns[0].calls.isEmpty
        if let reply = try settings.sideReply(to: conversation, needsTools: needsTools, id: newID()) { return reply }
        if isClean { for call in conversation.calls { signs.learn(success: call) } }
        let position: Position = position(after: conversation)
        let earlier: Int? = asked.updateValue(effects, forKey: position)
        if let earlier, earlier < effects || position.turn < furthestTurn { wasRewound = true }
        furthestTurn = max(furthestTurn, position.turn)
        let say: String? = turns.dropFirst(position.turn).first?.say
        if position.open.isEmpty { return ModelReply(id: newID(), text: say ?? "Done.", isFinal: true) }
        if position.failures >= Self.attempts {
            return ModelReply(id: newID(), text: "I give up: \(position.open[0].tool) keeps failing.", isFinal: true)
        }
        for call in position.open { try conversation.requireOffer(of: call.tool) }
        if position.failures > 0 { hasRetried = true }
        if earlier == nil, position.failures == 0 {
            return ModelReply(id: newID(), text: say, calls: position.open.map { order($0, isVaried: false) })
        }
        let calls: [ScriptedModel.Turn.Call] =
            lookup(before: position, conversation).map { [$0] } ?? reordered(position.open)
        let words: [String] = [
            "Let me see.", "I will take care of that.", "One moment, please.", "On to the next step.",
        ]
        return ModelReply(
            id: newID(), text: words.randomElement(using: &generator), calls: calls.map { order($0, isVaried: true) })
    }

    private func position(after conversation: Conversation) -> Position {
        var done: [ScriptedModel.Turn.Call: Int] = [:]
        var failed: [ScriptedModel.Turn.Call: Int] = [:]
        for call in conversation.calls {
            // Some frameworks replace the ids, and others complete the arguments.
            let meant: ScriptedModel.Turn.Call = essence(ordered[call.id] ?? .init(call.tool, call.arguments))
            if signs.isFailure(call) { failed[meant, default: 0] += 1 } else { done[meant, default: 0] += 1 }
        }
        for (index, turn) in turns.enumerated() {
            let open: [ScriptedModel.Turn.Call] = turn.calls.filter { call in
                done[essence(call), default: 0] -= 1
                return done[essence(call), default: 0] < 0
            }
            if open.isEmpty, !turn.calls.isEmpty { continue }
            return Position(turn: index, open: open, failures: open.map { failed[essence($0)] ?? 0 }.max() ?? 0)
        }
        return Position(turn: turns.count, open: [], failures: 0)
    }

    /// The call without its arguments of free text.
    private func essence(_ call: ScriptedModel.Turn.Call) -> ScriptedModel.Turn.Call {
        .init(call.tool, .object((call.arguments.object ?? [:]).filter { !settings.vary.contains($0.key) }))
    }

    /// Every other time, a call that only reads. It never follows another one, so the run goes on.
    private mutating func lookup(before position: Position, _ conversation: Conversation) -> ScriptedModel.Turn.Call? {
        if let last = conversation.calls.last, settings.lookups.contains(last.tool) { return nil }
        let calls: [ScriptedModel.Turn.Call] = turns.flatMap(\.calls).filter {
            settings.lookups.contains($0.tool) && conversation.tools.contains($0.tool)
        }
        return Bool.random(using: &generator) ? calls.randomElement(using: &generator) : nil
    }

    /// Never the order of the script, if there is another.
    private mutating func reordered(_ calls: [ScriptedModel.Turn.Call]) -> [ScriptedModel.Turn.Call] {
        let shuffled: [ScriptedModel.Turn.Call] = calls.shuffled(using: &generator)
        return shuffled == calls ? calls.reversed() : shuffled
    }

    private mutating func order(_ call: ScriptedModel.Turn.Call, isVaried: Bool) -> ModelReply.Call {
        let id: String = "call_\(newID())"
        ordered[id] = call
        guard isVaried else { return ModelReply.Call(id: id, tool: call.tool, arguments: call.arguments.text) }
        let members: [String] = (call.arguments.object ?? [:]).sorted { $0.key > $1.key }.map { name, value in
            let text: String? = settings.vary.contains(name) ? value.string : nil
            let worded: JSONValue = text.map { .string("\($0) (note \(ordered.count))") } ?? value
            return "\(JSONValue.string(name).text): \(worded.text)"
        }
        return ModelReply.Call(id: id, tool: call.tool, arguments: "{\(members.joined(separator: ", "))}")
    }

    private mutating func newID() -> String { String(generator.next() >> 24 | 1 << 39, radix: 16) }
}
