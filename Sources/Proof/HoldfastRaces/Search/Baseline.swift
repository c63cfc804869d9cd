/// The runs in which the callers do not overlap. They tell which states are right, and how the callers usually behave.
struct Baseline: Sendable {
    /// The runs by their callers, in the order in which those ran: both, one alone, or none.
    var runs: [[Racer]: RunRecord] = [:]
    /// The places at which a caller has been seen to wait for something else than a server.
    var silences: Set<CodePlace> = []

    /// The Redis keys with a time to live that a caller sets and removes again. One that it leaves behind is data.
    var leases: Set<ServerKey> { Set(runs.values.flatMap(\.leases)) }

    /// The plans that hold a caller before each command at which it has a lease, and let that expire.
    var expiries: [Interleaving] {
        Racer.allCases.flatMap { caller -> [Interleaving] in
            guard let run = runs[[caller]] else { return [] }
            return run.expiringKeys.indices.filter { !run.expiringKeys[$0].isDisjoint(with: run.leases) }.map {
                Interleaving(steps: Array(repeating: caller, count: $0 + 1) + [caller.other], expires: true)
            }
        }
    }

    /// The serial runs that may explain a run. A caller that has given up may be missing from them.
    func explanations(of run: RunRecord) -> [(order: [Racer], state: String?)] {
        let needed: [Racer] = Racer.allCases.filter { run.error(of: $0) == nil || hasDoneItsWork($0, in: run) }
        let orders: [[Racer]] = [[.a, .b], [.b, .a], [.a], [.b], []]
        return orders.filter { needed.allSatisfy($0.contains) }.compactMap { order in
            guard let state = runs[order]?.state, state.error == nil else { return nil }
            return (order, state.value)
        }
    }

    func isRight(_ run: RunRecord) -> Bool {
        guard let state = run.state, state.error == nil else { return false }
        return explanations(of: run).contains { $0.state == state.value }
    }

    /// Whether the caller wants to repeat a command more often than it does alone, while nobody else has acted.
    func isPolling(_ caller: Racer, with next: WireCommand, after events: [RunEvent]) -> Bool {
        func isSame(_ event: RunEvent) -> Bool { event.caller == caller && event.command?.signature == next.signature }
        let count: Int = events.reversed().prefix { $0.caller == caller }.count(where: isSame)
        return count > 0 && runs.values.allSatisfy { $0.events.count(where: isSame) <= count }
    }

    /// How long a caller may be silent before the other one goes on. This chooses an order, and never a verdict.
    func longestSilence(at place: CodePlace) -> Duration {
        if silences.contains(place) {
            return .milliseconds(100) + (runs.values.compactMap { $0.pauses[place] }.max() ?? .zero) * 2
        }
        return .milliseconds(1200) + (runs.values.flatMap(\.pauses.values).max() ?? .zero) * 3
    }

    /// A caller that fails only when it releases its lock has not given up. If it counted as absent, the loss of one of
    /// two equal updates would look right.
    private func hasDoneItsWork(_ caller: Racer, in run: RunRecord) -> Bool {
        let leases: Set<ServerKey> = leases
        func work(in run: RunRecord) -> [[String?]] {
            run.commands(of: caller)
                .filter { $0.server != .lockNode && ($0.keys.isEmpty || !$0.keys.isSubset(of: leases)) }
                .map { [$0.command?.signature, $0.answer?.status] }
        }
        let done: [[String?]] = work(in: run)
        return !done.isEmpty && runs[[caller]].map(work) == done
    }
}
