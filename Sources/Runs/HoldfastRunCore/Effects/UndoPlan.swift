package import HoldfastRuntime
import HoldfastValues

/// The dry run of an undo: it says what would become of each selected effect.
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
    }

    /// The run of an undo replays its journal after each effect.
    package static let most: Int = 2000

    /// The newest effect comes first.
    public let items: [Item]
    /// Stands for this plan. It is also the id of the run that carries it out.
    public let id: String

    /// - Parameter attempts: When each ``RecordedEffect/undoRun`` that exists has last changed. So a second try
    ///   is another plan.
    package init(_ effects: [RecordedEffect], attempts: [String: WallTime]) {
        let ordered: [RecordedEffect] = effects.sorted { ($0.time, $0.run, $0.place) > ($1.time, $1.run, $1.place) }
        items = ordered.map { Item(effect: $0, action: $0.undoAction) }
        let parts: [String] = items.map {
            "\($0.effect.undoRun) \($0.word) \(attempts[$0.effect.undoRun]?.microseconds ?? 0)"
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
        skipReason ?? (action == .undo ? "unless its data has changed" : "cannot tell whether its data has changed")
    }
}

extension RecordedEffect {
    fileprivate var undoAction: UndoPlan.Action {
        switch state {
        case .undone: return .skip(reason: "it was undone already")
        case .inFlight: return .skip(reason: "it has not ended")
        case .unknown: return .skip(reason: "nobody knows whether it has taken effect")
        case .done: break
        }
        guard hasUndo else { return .skip(reason: "its tool has no undo") }
        if isUndoneByRun { return .skip(reason: "its run would undo it again: cancel that run, or let it complete") }
        let hasStrictTags: Bool = observation?.writtenTags.keys.contains { $0.hasPrefix(StrictRule.prefix) } == true
        return note.isCommutative || hasStrictTags || !writtenVersions.isEmpty ? .undo : .undoUnchecked
    }
}
