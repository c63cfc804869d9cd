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

    /// A paused process has lost its leases, but has not ended.
    func watch(for process: WorkerProcess) -> ProcessWatch {
        processes[process.machine.hostName] = process
        return ProcessWatch(own: process.machine.hostName) { [self] name in
            guard let other = processes[name] else { return false }
            return other.machine.isDead && (!other.isPaused || world.mutant == .lapseCountsAsEnd)
        }
    }

    func lookUp(of intent: SearchPlan.Intent, on machine: Machine) -> LookUp? {
        guard let kind = intent.lookUp else { return nil }
        let span = world.mutant == .hastyLookUp ? .zero : Self.landsWithin
        return LookUp(landsWithin: kind == .fencing ? nil : span, fences: kind == .fencing) { [self] _, context in
            world.reach("look-up")
            if world.oneIn(8) { throw Unexpected("no answer") }
            if world.oneIn(12) { try await machine.die() }
            land(intent, dueBy: machine.wallTime)
            if kind == .fencing {
                late.removeAll { $0.intent.name == intent.name }
                fences[context.idempotencyKey] = max(fences[context.idempotencyKey] ?? 0, context.attempt)
            }
            world.tell("\(machine.hostName) looks \(intent.name) up, and finds \(count(intent))")
            return count(intent) > 0 ? .found("done") : .notFound
        }
    }

    func sendLate(_ intent: SearchPlan.Intent, key: String, from process: WorkerProcess) {
        let due = process.isPaused ? nil : process.machine.wallTime.advanced(by: Self.landsWithin)
        late.append(LateRequest(intent: intent, key: key, due: due))
    }

    /// Lands the late requests of an intent. Without a time these are all, because each would land in the end.
    func land(_ intent: SearchPlan.Intent, dueBy time: WallTime? = nil) {
        func isDue(_ request: LateRequest) -> Bool {
            guard request.intent.name == intent.name else { return false }
            return time.map { now in request.due.map { $0 <= now } == true } ?? true
        }
        let landed = late.filter(isDue)
        late.removeAll(where: isDue)
        for request in landed {
            world.reach("late request")
            apply(intent, request.key)
        }
    }
}
