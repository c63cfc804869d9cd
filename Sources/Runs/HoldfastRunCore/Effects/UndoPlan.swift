package import HoldfastRuntime
import HoldfastValues

/// The dry run of an undo: it says what would become of each selected effect.
///
/// A run that an effect has started is cancelled first, and is resumed if the effect then stays. The plan skips the
/// effect if that run is still in the outbox, is deleted, or has an effect that cannot be undone. The later effects of
/// the same plan do not count as changes of the data, once they are undone. If different lock nodes were late for two
/// successive writes of one name, the earlier write can count as changed, and stay.
public struct UndoPlan: Sendable, Hashable {
    /// New cases may be added; switch with a default.
    public enum Action: Sendable, Hashable {
        /// The effect is undone unless its data has changed since.
        case undo
        /// The effect is undone, and nothing shows whether its data has changed since.
        case undoUnchecked
        case skip(reason: String)
    }

    public struct Item: Sendable, Hashable {
        public let effect: RecordedEffect
        public let action: Action
        fileprivate let started: TreeAccount
    }

    /// The run of an undo replays its journal after each effect.
    package static let most: Int = 2000

    /// The newest effect comes first.
    public let items: [Item]
    /// Stands for this plan. It is also the id of the run that carries it out.
    public let id: String

    /// - Parameters:
    ///   - started: By the ids of the effects. The plan also gets the effects of these runs that need an undo.
    ///   - attempts: When each ``RecordedEffect/undoRun`` that exists has last changed, so a retry is another plan.
    package init(_ effects: [RecordedEffect], started: [String: TreeAccount], attempts: [String: WallTime]) {
        var all: [String: Item] = [:]
        var open = effects
        while let effect = open.popLast() {
            guard all[effect.id] == nil else { continue }
            let runs = started[effect.id] ?? TreeAccount()
            let reason = effect.reasonToSkip ?? runs.obstacle
            let action: Action = reason.map(Action.skip) ?? (effect.needsNoWarning ? .undo : .undoUnchecked)
            all[effect.id] = Item(effect: effect, action: action, started: reason == nil ? runs : TreeAccount())
            if reason == nil { open += runs.toUndo }
        }
        items = all.values.sorted { $0.rank > $1.rank }
        let parts: [String] = items.map {
            "\($0.effect.undoRun) \($0.word) \(attempts[$0.effect.undoRun]?.microseconds ?? 0)"
                + $0.started.toCancel.map { " \($0)" }.joined()
        }
        id = UndoOrder.idPrefix + RunNames.digest(parts.joined(separator: "\n")).prefix(12)
    }

    /// Whether it would undo nothing.
    public var isEmpty: Bool { items.allSatisfy { $0.skipReason != nil } }

    /// Counts the actions in a sentence.
    package var summary: String {
        let skipped: Int = items.count { $0.skipReason != nil }
        let unchecked: Int = items.count { $0.action == .undoUnchecked }
        let risk: String =
            unchecked == 0 ? "" : " For \(unchecked) of them it cannot tell whether the data has changed since."
        return "This plan undoes \(items.count - skipped) of \(items.count) effects.\(risk)"
    }

    package var json: JSONValue {
        let list: [JSONValue] = items.map {
            ["effect": $0.effect.json, "action": .string($0.word), "reason": .string($0.remark)]
        }
        return ["id": .string(id), "items": .array(list)]
    }

    /// The input of the run that carries out the plan.
    package var orders: [UndoOrder] {
        // For each name, the effect that has written it next.
        var later: [String: RecordedEffect] = [:]
        return items.map { item in
            let effect: RecordedEffect = item.effect
            var order = UndoOrder(effect: effect.id, tool: effect.tool, skipped: item.skipReason)
            order.cancels = item.started.toCancel
            order.parts = item.started.toUndo.map(\.id)
            guard let write = effect.observation?.write else { return order }
            for name in write.before.keys {
                if let next = later[name], next.observation?.write?.before[name]?.matches(write.after) == true {
                    order.restoredBy[name] = next.undoRun
                }
                later[name] = effect
            }
            return order
        }
    }
}

extension UndoPlan.Item {
    /// The last attempt of a call may come after the effects of a run that an earlier attempt has started.
    fileprivate var rank: (WallTime, Int, String, CallPlace) {
        (started.effects.map(\.time).reduce(effect.time, min), -started.effects.count, effect.run, effect.place)
    }

    var skipReason: String? { if case .skip(let reason) = action { reason } else { nil } }

    package var verb: String { skipReason == nil ? "undo" : "skip" }

    var word: String {
        switch action {
        case .undo: "undo"
        case .undoUnchecked: "undo_unchecked"
        case .skip: "skip"
        }
    }

    /// The rest of the action, for people.
    package var remark: String {
        if let skipReason { return skipReason }
        var parts = [action == .undo ? "unless its data has changed" : "cannot tell whether its data has changed"]
        if effect.note.isCommutative { parts = ["without a check, because its changes are commutative"] }
        if !started.toCancel.isEmpty { parts.append("first cancels \(started.toCancel.joined(separator: ", "))") }
        if effect.hasShownResult { parts.append("its undo gets the result as the model has read it") }
        return parts.joined(separator: "; ")
    }
}

extension RecordedEffect {
    /// Why an operator cannot undo the effect, whatever runs it has started.
    package var reasonToSkip: String? {
        switch state {
        case .undone: return "it was undone already"
        case .inFlight, .held: return "it has not ended"
        case .unknown where undoMark != nil: return "its undo had begun, and the run \(undoRun) is deleted"
        case .unknown: return "nobody knows whether it has taken effect"
        case .done: break
        }
        guard hasUndo else { return "its tool has no undo" }
        guard let undoer else { return nil }
        let remedy = undoer.isOver ? "resume that run" : "cancel that run, or let it complete"
        return "\(undoer.run == run ? "its run" : "the run \(undoer.run)") would undo it again: \(remedy)"
    }

    /// Whether its undo is checked against its data, or is right without that.
    fileprivate var needsNoWarning: Bool {
        let hasStrictTags: Bool = observation?.writtenTags.keys.contains { $0.hasPrefix(StrictRule.prefix) } == true
        return note.isCommutative || hasStrictTags || !writtenVersions.isEmpty
    }
}
