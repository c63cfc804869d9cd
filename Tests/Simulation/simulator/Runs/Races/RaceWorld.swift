@testable import HoldfastAgents
@testable import HoldfastRunCore

/// Runs that race for two names, and the service behind the names.
final class RaceWorld: @unchecked Sendable {
    /// A run that wants to write one name once.
    struct Racer: Sendable {
        enum Fault: CaseIterable { case refusal, errorBefore, errorAfter, crashBefore, crashAfter, lostReply, late }

        let id: String
        let written: String
        /// Whether its write needs the other name unchanged.
        let needsOther: Bool
        let isWorkflow: Bool
        let isJob: Bool
        let needsApproval: Bool
        let effect: ToolEffect
        /// What happens at its first deliveries. Later ones succeed.
        let faults: [Fault]

        var names: [String] { needsOther ? ["a", "b"] : [written] }
    }

    /// The numbers of writes that a run has seen.
    typealias Seen = [String: Int]

    let racers: [Racer]
    private(set) var writes: Seen = ["a": 0, "b": 0]
    /// The key of each racer's effect.
    private(set) var effects: [String: String] = [:]
    private var deliveries: [String: Int] = [:]
    /// Requests that land only when a person looks for them.
    private var late: [String: (key: String, seen: Seen)] = [:]

    init() {
        racers = (1...world.draw(3...4)).map { number in
            let faults = (0..<world.pick([0, 0, 1, 2])).map { _ in world.pick(Racer.Fault.allCases) }
            return Racer(
                id: "r\(number)", written: world.oneIn(3) ? "b" : "a", needsOther: world.oneIn(3),
                isWorkflow: world.oneIn(3), isJob: world.oneIn(4), needsApproval: world.oneIn(4),
                effect: world.oneIn(2) ? .idempotent : .unprotected(onUnknown: .askHuman), faults: faults)
        }
    }

    /// The service gets a request that rests on `seen`.
    func deliver(_ racer: Racer, _ seen: Seen, key: String, on process: WorkerProcess) async throws -> JSONValue {
        let fault = racer.faults.dropFirst(deliveries[racer.id] ?? 0).first
        deliveries[racer.id, default: 0] += 1
        world.tell("\(process.machine.hostName) writes for \(racer.id) under \(key)\(fault.map { ": \($0)" } ?? "")")
        if fault == .late, !racer.effect.isKeyed { late[racer.id] = (key, seen) }
        if fault == .refusal { throw Refused() }
        if fault == .errorBefore || fault == .late { throw Unexpected("no connection") }
        if fault == .crashBefore { try await process.machine.die() }
        apply(racer, seen, key)
        if fault == .crashAfter { try await process.machine.die() }
        if fault == .lostReply { process.loseReplies(andDie: world.oneIn(2)) }
        if fault == .errorAfter { throw Unexpected("no answer") }
        return "done"
    }

    private func apply(_ racer: Racer, _ seen: Seen, _ key: String) {
        if let earlier = effects.updateValue(key, forKey: racer.id) {
            if earlier != key || !racer.effect.isKeyed { world.violate(.once, "\(racer.id) wrote twice") }
            return
        }
        if racer.names.contains(where: { seen[$0] != writes[$0] }) {
            world.violate(.fresh, "\(racer.id) had read \(seen), and wrote at \(writes)")
        }
        writes[racer.written, default: 0] += 1
    }

    /// Answers as a person does who looks at the service first.
    func verdict(on approval: RunApproval) -> RunDecision.Verdict {
        if approval.question.reason != .permission { world.reach("unknown outcome") }
        if let late = late.removeValue(forKey: approval.run), let racer = racers.first(where: { $0.id == approval.run })
        {
            apply(racer, late.seen, late.key)
        }
        return effects[approval.run] == nil ? .approve(arguments: nil) : .settle(result: "done")
    }
}
