import HoldfastRuntime

@testable import HoldfastAgents
@testable import HoldfastRunCore
@testable import HoldfastRunStore

/// Requests that land after their attempt has ended, and the look-ups that ask about them.
extension SearchWorld {
    struct LateRequest {
        let intent: SearchPlan.Intent
        let key: String
        /// Nil for the request of a paused worker, which may send it at any time.
        let due: WallTime?
    }

    private static let landsWithin = Duration.milliseconds(60)

    /// A machine stands for a process. A paused one has lost its leases, but has not ended.
    func processes(of machine: SearchMachine) -> ProcessWatch {
        with { $0.machines[machine.name] = machine.state }
        return ProcessWatch(own: machine.name) { [self] name in
            guard let state = with({ $0.machines[name] })?.value else { return false }
            return state.isDead && (!state.isPaused || mutant?.haste == .trustsLeases)
        }
    }

    func lookUp(of intent: SearchPlan.Intent, on machine: SearchMachine) -> LookUp? {
        guard let kind = intent.lookUp else { return nil }
        let span = mutant?.haste == .waitsForNothing ? .zero : Self.landsWithin
        return LookUp(landsWithin: kind == .fencing ? nil : span, fences: kind == .fencing) { [self] _, _ in
            try await machine.checkLife()
            if chance(8) { throw Unexpected("no answer") }
            if chance(12) { try await machine.die() }
            land(intent, dueBy: LiveRuntime().wallTime)
            if kind == .fencing { with { $0.late.removeAll { $0.intent.name == intent.name } } }
            return count(intent) > 0 ? .found("done") : .notFound
        }
    }

    func sendLate(_ intent: SearchPlan.Intent, key: String, isPaused: Bool) {
        let due = isPaused ? nil : LiveRuntime().wallTime.advanced(by: Self.landsWithin)
        with { $0.late.append(LateRequest(intent: intent, key: key, due: due)) }
    }

    /// Lands the late requests of an intent. Without a time these are all, because each would land in the end.
    func land(_ intent: SearchPlan.Intent, dueBy time: WallTime? = nil) {
        func isDue(_ request: LateRequest) -> Bool {
            guard request.intent.name == intent.name else { return false }
            return time.map { now in request.due.map { $0 <= now } == true } ?? true
        }
        let landed = with { facts in
            defer { facts.late.removeAll(where: isDue) }
            return facts.late.filter(isDue)
        }
        for request in landed { apply(intent, request.key) }
    }
}
