import HoldfastRedis
import HoldfastRuntime

/// The calls that switches hold.
extension Effects {
    /// The journals of so many runs are read.
    package static let mostHeldRuns: Int = 200

    package func controls() async throws(RunError) -> EffectControls { try await runs.store.first.storedControls() }

    func held() async throws(RunError) -> [RecordedEffect] {
        let ids: [[String]] = try await runs.store.partitions.gather { part throws(RunError) in
            try await part.heldRuns(atMost: Self.mostHeldRuns)
        }
        var calls: [RecordedEffect] = []
        for id in ids.joined().prefix(Self.mostHeldRuns) { calls += try await held(in: id) }
        return calls.sorted { $0.time < $1.time }
    }

    /// The held calls that go on if the switch of this scope is removed.
    package func released(byAllowing scope: EffectScope) async throws(RunError) -> [RecordedEffect] {
        let others = try await stoppingSwitches().filter { $0.scope != scope }
        return try await held().filter { call in !others.contains { $0.scope.matches(call) } }
    }

    package func switches(holding run: String) async throws(RunError) -> [EffectSwitch] {
        let calls = try await held(in: run)
        return try await stoppingSwitches().filter { calls.contains(where: $0.scope.matches) }
    }

    private func stoppingSwitches() async throws(RunError) -> [EffectSwitch] {
        try await controls().switches.filter { $0.setting != .ask }
    }

    private func held(in run: String) async throws(RunError) -> [RecordedEffect] {
        RecordedEffect.held(in: try await runs.store.holding(run).entries(of: run), of: run)
    }
}
