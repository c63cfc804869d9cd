/// Derives the runs that every search makes from what each caller does alone.
struct Planner {
    let baseline: Baseline
    let nodeCount: Int

    private var majority: Int { nodeCount / 2 + 1 }

    /// The plans that hold a caller before each of its commands.
    var singleSwitches: [Interleaving] { plans { caller, _, step in [Interleaving(caller, step)] } }

    /// The plans in which the callers divide the lock nodes between them.
    var splitVotes: [Interleaving] {
        [majority - 1, majority].flatMap { partialAcquisitions(reach: $0, fault: nil) }
    }

    func plans(for fault: RaceFault) -> [Interleaving] {
        let betweenSteps = plans { caller, run, step in
            let plan = Interleaving(caller, step, fault: fault)
            let count = run.schedule.taken.count
            switch fault {
            case .expiry: return held(by: caller, in: run, before: step).isEmpty ? [] : [plan]
            case .restart, .earlyExpiry:
                return held(by: caller, in: run, before: step).contains(where: \.server.isNode) ? [plan] : []
            case .minority: return run.events.contains { $0.server?.isNode == true } ? [plan] : []
            case .crash: return [plan]
            // A caller can also die when it has done all, and has not answered.
            case .retry: return step + 1 == count ? [plan, Interleaving(caller, count, fault: fault)] : [plan]
            case .keyExpiry:
                guard let next = run.command(ofStep: step), !expiring(at: next, in: run).isEmpty else { return [] }
                return [Interleaving(caller, count, fault: fault, moment: step), plan]
            }
        }
        // The loss of one node matters to a lease that has a bare majority.
        return (fault.needsNodes ? partialAcquisitions(reach: majority, fault: fault) : []) + betweenSteps
    }

    /// If the second caller has got in while the first one was acquiring, the first one may get in too. These plans
    /// switch back before each piece of the second caller's work.
    func switchesBack(after run: RunRecord, of plan: Interleaving) -> [Interleaving] {
        guard plan.reach != nil, plan.steps.count == plan.lead + 1 else { return [] }
        let leases = baseline.leases(in: run)
        return run.schedule.branches.filter { steps in
            !steps.dropFirst(plan.lead).dropLast().contains(plan.first) && steps.last == plan.first
                && run.command(ofStep: steps.count - 1)?.isWork(beside: leases) == true
        }
        .map { Interleaving(steps: $0, fault: plan.fault, reach: plan.reach) }
    }

    /// The serial runs that show what the expiry of a Redis key may rightly lead to.
    var serialExpiries: [(order: [Racer], expiry: RaceRun.SerialExpiry)] {
        Baseline.orders.flatMap { order -> [(order: [Racer], expiry: RaceRun.SerialExpiry)] in
            guard let run = baseline.runs[order] else { return [] }
            let keys = Set(run.events.flatMap { expiring(at: $0, in: run) })
            return run.ledger.named.enumerated().filter { keys.contains($1) || run.ledger.left[$1] == true }
                .flatMap { place, _ in (0...order.count).map { (order, .init(place: place, endedCallers: $0)) } }
        }
    }

    private func expiring(at event: RunEvent, in run: RunRecord) -> Set<ServerKey> {
        event.server == .redis ? event.change.expiring.subtracting(baseline.leases(in: run)) : []
    }

    private func partialAcquisitions(reach: Int, fault: RaceFault?) -> [Interleaving] {
        plans { caller, run, step in
            guard (1..<nodeCount).contains(reach), let event = run.command(ofStep: step), event.server?.isNode == true,
                event.answers.count > 1, !event.change.created.isEmpty
            else { return [] }
            return [Interleaving(caller, step + 1, fault: fault, reach: reach)]
        }
    }

    private func held(by caller: Racer, in run: RunRecord, before step: Int) -> Set<ServerKey> {
        let held = (0..<step).compactMap(run.command).reduce(Set<ServerKey>()) { held, event in
            held.union(event.change.created).subtracting(event.change.removed)
        }
        return held.intersection(run.ledger.released(by: caller))
    }

    private func plans(_ before: (Racer, RunRecord, _ step: Int) -> [Interleaving]) -> [Interleaving] {
        Racer.allCases.flatMap { caller -> [Interleaving] in
            guard let run = baseline.runs[[caller]] else { return [] }
            return run.schedule.taken.indices.dropFirst().flatMap { before(caller, run, $0) }
        }
    }
}
