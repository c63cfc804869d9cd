import HoldfastRedis
import HoldfastRuntime
import LockFaults
import Synchronization

@testable import HoldfastAgents
@testable import HoldfastJobs
@testable import HoldfastRunCore
@testable import HoldfastRunStore

/// What is outside the product while one plan runs: the ledger of effects, the people, and the workers' machines.
final class SearchWorld: Sendable {
    struct Facts {
        var random: SeededGenerator
        /// The keys under which each intent has had an effect.
        var effects: [String: [String]] = [:]
        var late: [LateRequest] = []
        var machines: [String: Kept<SearchMachine.State>] = [:]
        var deliveries: [String: Int] = [:]
        /// The outcomes of polled work, by its id.
        var tasks: [String: Result<JSONValue, ToolError>] = [:]
        /// The calls whose arguments a person has changed.
        var edits: Set<String> = []
        var messages: [String] = []
        /// All that people have written and a model has read.
        var read: Set<String> = []
        /// The runs of the root's thread in the order of their acceptance.
        var thread: [(id: String, policy: AgentRuns.ThreadPolicy)] = [(SearchWorld.root, .reject)]
        var hasFollowUps = false
        /// Set when the tree was cancelled while nothing of it was under way.
        var isFrozen = false
        var violations: [SearchViolation] = []
    }

    static let root = "root"

    let plan: SearchPlan
    let mutant: SearchMutant?
    let keys: RQKeys
    /// People's way to the store, which never fails.
    let runs: AgentRuns
    let facts: Kept<Facts>

    init(_ plan: SearchPlan, _ mutant: SearchMutant?, client: RedisClient) throws {
        (self.plan, self.mutant) = (plan, mutant)
        keys = try RQKeys(prefix: "s" + client.runtime.randomHex(bytes: 6))
        runs = AgentRuns(client, keys: keys)
        facts = Kept(Facts(random: SeededGenerator(seed: ~plan.seed)))
    }

    func with<Value>(_ body: (inout Facts) -> Value) -> Value {
        var value: Value?
        facts.change { value = .some(body(&$0)) }
        guard let value else { preconditionFailure("the body has run") }
        return value
    }

    func violate(_ rule: SearchRule, _ text: String) {
        with { $0.violations.append(SearchViolation(rule: rule, description: "\(rule): \(text)")) }
    }

    func chance(_ odds: Int) -> Bool { with { Int.random(in: 0..<odds, using: &$0.random) == 0 } }

    /// The number of effects of an intent, or of all intents below it.
    func count(_ intent: SearchPlan.Intent) -> Int {
        if let child = intent.child { return child.intents.map(count).reduce(0, +) }
        return with { $0.effects[intent.name]?.count ?? 0 }
    }

    /// The other side of a tool gets a request.
    func deliver(
        _ intent: SearchPlan.Intent, key: String, on machine: SearchMachine, step: (node: String, number: Int)? = nil
    ) async throws -> JSONValue {
        try await machine.checkLife()
        if with({ $0.isFrozen }) { violate(.cancel, "\(intent.name) began after the cancellation") }
        let delivery = with { facts in
            facts.deliveries[intent.name, default: 0] += 1
            return facts.deliveries[intent.name] ?? 0
        }
        let fault = delivery <= intent.faults.count ? intent.faults[delivery - 1] : nil
        land(intent)
        if fault?.isLate == true {
            if fault == .pause { machine.state.change { $0.isPaused = !$0.isDead || $0.isPaused } }
            guard machine.whileAlive({ sendLate(intent, key: key, isPaused: fault == .pause) }) else {
                try await machine.die()
            }
            if fault == .errorAndLate { throw Unexpected("no answer") }
            try await machine.die()
        }
        if fault == .refusal { throw Refused() }
        if fault == .errorBefore { throw Unexpected("no connection") }
        if fault == .crashBefore { try await machine.die() }
        guard machine.whileAlive({ apply(intent, key) }) else { try await machine.die() }
        if delivery == 1, let incident = intent.incident { try await cause(incident, on: machine, step) }
        if fault == .errorAfter { throw Unexpected("no answer") }
        if fault == .crashAfter { try await machine.die() }
        return "done"
    }

    func apply(_ intent: SearchPlan.Intent, _ key: String) {
        let keys = with { facts -> [String] in
            let known = facts.effects[intent.name] ?? []
            if intent.effect == .pure || intent.effect.isKeyed && known.contains(key) { return [] }
            facts.effects[intent.name] = known + [key]
            return known + [key]
        }
        if keys.count > 1 { violate(.once, "\(intent.name) happened under \(keys)") }
    }

    private func cause(
        _ incident: SearchPlan.Incident, on machine: SearchMachine, _ step: (node: String, number: Int)?
    ) async throws {
        // A person's request does not end with the worker.
        try await LiveRuntime().shielded { [self] in
            switch incident {
            case .cancel: try await runs.cancel(Self.root)
            case .message:
                let text = "message \(LiveRuntime().randomHex(bytes: 4))"
                if (try? await runs.say(text, to: Self.root)) != nil { with { $0.messages.append(text) } }
            case .shutdown: machine.shutdown(in: step, isSilent: mutant?.rule == .shutdown)
            case .lostReply, .crashInWrite: machine.loseReplies(andDie: incident == .crashInWrite)
            case .followUps(let first, let second):
                let isFirst = with { facts in
                    defer { facts.hasFollowUps = true }
                    return !facts.hasFollowUps
                }
                for (id, policy) in isFirst ? [("second", first), ("third", second)] : [] {
                    with { $0.thread.append((id, policy)) }
                    try await runs.start("listener", id, id: id, thread: "t", policy: policy)
                }
            }
        }
    }

    /// Answers as a person does who waits for late requests, and then looks at the ledger.
    func answer(_ approval: RunApproval) async throws {
        let intents = plan.root.family.flatMap(\.intents)
        guard let intent = intents.first(where: { $0.name == approval.question.tool }) else { return }
        land(intent)
        var verdict = RunDecision.Verdict.approve(arguments: nil)
        if approval.question.reason == .permission {
            if intent.child == nil, chance(3) { verdict = .approve(arguments: ["amount": 2]) }
        } else if intent.child == nil, count(intent) > 0 {
            verdict = .settle(result: "done")
        }
        if chance(5) { verdict = .deny(reason: "no") }
        do { try await runs.decide(approval.id, asked: approval.asked, RunDecision(verdict, by: "eve")) } catch {
            guard case .wrongState = error else { throw error }
            return
        }
        if verdict == .approve(arguments: ["amount": 2]) { with { _ = $0.edits.insert(intent.name) } }
    }
}

/// A function says with this that it did nothing.
struct Refused: Error {}
