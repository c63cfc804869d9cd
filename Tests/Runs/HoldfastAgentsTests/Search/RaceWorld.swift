import HoldfastRedis
import HoldfastRuntime

@testable import HoldfastAgents
@testable import HoldfastJobs
@testable import HoldfastRunCore

/// Runs that race for two names, and the service behind the names. A seed decides all of it but the timing.
final class RaceWorld: Sendable, CustomStringConvertible {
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

    struct Facts {
        var random: SeededGenerator
        var writes: Seen = ["a": 0, "b": 0]
        var deliveries: [String: Int] = [:]
        /// The key of each racer's effect.
        var effects: [String: String] = [:]
        /// Requests that land only when a person looks for them.
        var late: [String: (key: String, seen: Seen)] = [:]
        var violations: [SearchViolation] = []
    }

    let seed: UInt64
    let racers: [Racer]
    let keys: RQKeys
    let facts: Kept<Facts>

    init(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        func chance(_ odds: Int) -> Bool { Int.random(in: 0..<odds, using: &random) == 0 }
        racers = (1...(chance(2) ? 3 : 4)).map { number in
            let count = chance(2) ? 0 : chance(2) ? 1 : 2
            let faults = (0..<count).compactMap { _ in Racer.Fault.allCases.randomElement(using: &random) }
            return Racer(
                id: "r\(number)", written: chance(3) ? "b" : "a", needsOther: chance(3), isWorkflow: chance(3),
                isJob: chance(4), needsApproval: chance(4),
                effect: chance(2) ? .idempotent : .unprotected(onUnknown: .askHuman), faults: faults)
        }
        self.seed = seed
        keys = try RQKeys(prefix: "s" + LiveRuntime().randomHex(bytes: 6))
        facts = Kept(Facts(random: random))
    }

    var description: String { (["seed \(seed)"] + racers.map { "\($0)" }).joined(separator: "\n") }

    func lockName(_ name: String) -> NameTemplate { "\(keys.prefix)/\(name)" }

    func chance(_ odds: Int) -> Bool {
        var number = 0
        facts.change { number = Int.random(in: 0..<odds, using: &$0.random) }
        return number == 0
    }

    func violate(_ rule: SearchRule, _ text: String) {
        facts.change { $0.violations.append(SearchViolation(rule: rule, description: "\(rule): \(text)")) }
    }

    /// The service gets a request that rests on `seen`.
    func deliver(_ racer: Racer, _ seen: Seen, key: String, on machine: SearchMachine) async throws -> JSONValue {
        try await machine.checkLife()
        var fault: Racer.Fault?
        facts.change { facts in
            fault = racer.faults.dropFirst(facts.deliveries[racer.id] ?? 0).first
            facts.deliveries[racer.id, default: 0] += 1
            if fault == .late, !racer.effect.isKeyed { facts.late[racer.id] = (key, seen) }
        }
        if fault == .refusal { throw Refused() }
        if fault == .errorBefore || fault == .late { throw Unexpected("no connection") }
        if fault == .crashBefore { try await machine.die() }
        guard machine.whileAlive({ apply(racer, seen, key) }), fault != .crashAfter else { try await machine.die() }
        if fault == .lostReply { machine.loseReplies(andDie: chance(2)) }
        if fault == .errorAfter { throw Unexpected("no answer") }
        return "done"
    }

    private func apply(_ racer: Racer, _ seen: Seen, _ key: String) {
        var before: (effect: String?, writes: Seen) = (nil, [:])
        facts.change { facts in
            before = (facts.effects[racer.id], facts.writes)
            if before.effect == nil { facts.writes[racer.written, default: 0] += 1 }
            facts.effects[racer.id] = key
        }
        if let effect = before.effect {
            if effect != key || !racer.effect.isKeyed { violate(.once, "\(racer.id) wrote twice") }
        } else if racer.names.contains(where: { seen[$0] != before.writes[$0] }) {
            violate(.fresh, "\(racer.id) had read \(seen), and wrote at \(before.writes)")
        }
    }

    /// Answers as a person does who looks at the service first.
    func verdict(on approval: RunApproval) -> RunDecision.Verdict {
        var late: (key: String, seen: Seen)?
        facts.change { late = $0.late.removeValue(forKey: approval.run) }
        if let late, let racer = racers.first(where: { $0.id == approval.run }) { apply(racer, late.seen, late.key) }
        return facts.value.effects[approval.run] == nil ? .approve(arguments: nil) : .settle(result: "done")
    }
}
