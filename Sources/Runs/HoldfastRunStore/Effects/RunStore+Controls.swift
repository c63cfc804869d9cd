import HoldfastJobs
import HoldfastRedis

extension RunStore {
    /// An entry that is wrong costs one round trip, so none must ever be removed.
    private struct LastControls { var byPrefix: [String: EffectControls] = [:] }

    private var controlsKey: String { "\(keys.prefix):hf:controls" }

    /// The controls as this client has last seen them in this partition.
    var knownControls: EffectControls {
        client.storage.change(LastControls()) { $0.byPrefix.isEmpty ? nil : $0.byPrefix[keys.prefix] }
            ?? EffectControls()
    }

    func learnControls(_ text: String) throws(RunError) -> EffectControls {
        let controls = try EffectControls(stored: text)
        client.storage.change(LastControls()) { $0.byPrefix[keys.prefix] = text.isEmpty ? nil : controls }
        return controls
    }

    package func storedControls() async throws(RunError) -> EffectControls {
        try EffectControls(stored: try await send(RedisCommand("HGET", RedisArgument(controlsKey), "data")).text ?? "")
    }

    /// - Returns: false if the partition no longer has `old`.
    func replace(_ old: EffectControls, with new: EffectControls) async throws(RunError) -> Bool {
        let text: String = new.text
        let arguments: [String] = [text, EffectControls.digest(of: text), old.digest]
        return try await call(ControlScripts.replace, arguments.map { RedisArgument($0) }).integer == 1
    }

    /// Gives this partition the controls of the first one, and wakes the runs that it has held.
    func followControls() async throws(RunError) {
        while true {
            // The original is read after the copy, so the copy never goes back to older controls.
            let copy: EffectControls = try await storedControls()
            let original: EffectControls = try await installation.first.storedControls()
            if copy.digest == original.digest { break }
            if try await replace(copy, with: original) { break }
        }
        while try await call(ControlScripts.wake, []).integer ?? 0 > 0 {}
    }

    func heldRuns() async throws(RunError) -> Int {
        Int(try await send(RedisCommand("SCARD", RedisArgument(controlsKey + ":held"))).integer ?? 0)
    }

    func heldRuns(atMost count: Int) async throws(RunError) -> [String] {
        let command = RedisCommand("SRANDMEMBER", RedisArgument(controlsKey + ":held"), RedisArgument(count))
        return try await send(command).array?.compactMap(\.text) ?? []
    }
}
