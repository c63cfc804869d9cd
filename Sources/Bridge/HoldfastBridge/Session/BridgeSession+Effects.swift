import HoldfastAgents
import HoldfastWorkflows

/// Switches, caps, and the list of effects with its undo.
extension BridgeSession {
    func setSwitch(_ fields: Fields) async throws -> JSONValue {
        guard let setting = EffectSwitch.Setting(rawValue: try fields.text("setting")) else {
            throw BridgeError(.invalid, "the setting of a switch must be allow, ask, hold or refuse")
        }
        let reason: String = try fields.optionalText("reason") ?? ""
        return try await servers.runs().effects.set(setting, for: EffectScope(fields.json), reason: reason, by: person)
            .json
    }

    func setCap(_ fields: Fields) async throws -> JSONValue {
        try await servers.runs().effects.set(EffectCap(fields.json), by: person).json
    }

    func listEffects(_ fields: Fields) async throws -> JSONValue {
        let limit = Int(try fields.optionalInteger("limit") ?? 50)
        return try await servers.runs().effects.list(
            filter(fields), before: fields.optionalText("before"), limit: limit
        )
        .json
    }

    func planUndo(_ fields: Fields) async throws -> UndoPlan {
        let effects: Effects = try await servers.runs().effects
        guard fields["effects"] != nil else { return try await effects.planUndo(of: filter(fields)) }
        return try await effects.planUndo(of: fields.texts("effects"))
    }

    func undo(_ fields: Fields) async throws -> JSONValue {
        let effects: Effects = try await servers.runs().effects
        return .string(
            try await effects.undo(confirmed: fields.text("plan"), by: person) { try await planUndo(fields) })
    }

    private func filter(_ fields: Fields) throws -> EffectFilter {
        EffectFilter(try EffectScope(fields.json), since: try fields.time("since"), until: try fields.time("until"))
    }
}
