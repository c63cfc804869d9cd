public import HoldfastRuntime

/// An operator's order about the effects of a scope. It holds for runs that have begun already, too.
public struct EffectSwitch: Sendable, Hashable {
    /// If several switches match a call, the one that comes last in this list counts.
    public enum Setting: String, Sendable, Hashable, CaseIterable {
        /// Removes the switch of this scope.
        case allow
        /// A person must permit each effect.
        case ask
        /// Runs wait before their effects, without a worker.
        case hold
        /// Each call fails without an effect. A workflow that does not catch the failure undoes its steps.
        case refuse

        var strictness: Int { Self.allCases.firstIndex(of: self) ?? 0 }
    }

    public let scope: EffectScope
    public let setting: Setting
    /// For other operators. No model and no customer reads it.
    public let reason: String
    public let by: String
    public let time: WallTime

    package init(_ setting: Setting, _ scope: EffectScope, reason: String, by: String, at time: WallTime) {
        self.scope = scope
        self.setting = setting
        self.reason = reason
        self.by = by
        self.time = time
    }

    package var json: JSONValue {
        let own: [String: JSONValue] = [
            "setting": .string(setting.rawValue), "reason": .string(reason), "by": .string(by),
            "at": .number(time.seconds.rounded(.down)),
        ]
        return .object(own.merging(scope.members) { $1 })
    }

    /// A setting of a later release stops the effects.
    init(stored json: JSONValue) throws(RunError) {
        self.init(
            json["setting"]?.string.flatMap(Setting.init(rawValue:)) ?? .hold, try EffectScope(json),
            reason: json["reason"]?.string ?? "", by: json["by"]?.string ?? "",
            at: WallTime(microseconds: Int64(json["at"]?.double ?? 0) * 1_000_000))
    }
}
