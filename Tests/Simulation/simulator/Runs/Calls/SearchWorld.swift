import HoldfastRedis
import HoldfastRuntime

@testable import HoldfastAgents
@testable import HoldfastRunCore
@testable import HoldfastRunStore

/// What is outside the product while one plan runs: the ledger of effects, and the people.
final class SearchWorld: @unchecked Sendable {
    static let root: String = "root"

    let plan: SearchPlan = .init(seed: world.seed)
    /// People's way to the store, which never fails.
    let runs: AgentRuns
    /// The keys under which each intent has had an effect.
    var effects: [String: [String]] = [:]
    var late: [LateRequest] = []
    /// By idempotency key: the last attempt that a look-up has told the other side to refuse.
    var fences: [String: Int] = [:]
    var processes: [String: WorkerProcess] = [:]
    /// The outcomes of polled work, by its id.
    var tasks: [String: Result<JSONValue, ToolError>] = [:]
    /// The calls whose arguments a person has changed.
    var edits: Set<String> = []
    var messages: [String] = []
    /// All that people have written and a model has read.
    var read: Set<String> = []
    /// The runs of the root's thread in the order of their acceptance.
    var thread: [(id: String, policy: AgentRuns.ThreadPolicy)] = [(SearchWorld.root, .reject)]
    var hasFollowUps: Bool = false
    /// Set when the tree was cancelled while nothing of it was under way.
    var isFrozen: Bool = false
    /// The number of people's requests that are on their way.
    private(set) var requestCount: Int = 0
    private var deliveries: [String: Int] = [:]

    init(_ runs: AgentRuns) { self.runs = runs }

    /// The number of effects of an intent, or of all intents below it.
    func count(_ intent: SearchPlan.Intent) -> Int {
        intent.child.map { $0.intents.map(count).reduce(0, +) } ?? effects[intent.name]?.count ?? 0
    }

    /// The other side of a tool gets a request.
    func deliver(
        _ intent: SearchPlan.Intent, key: String, on process: WorkerProcess, step: (node: String, number: Int)? = nil
    ) async throws -> JSONValue {
        let machine = process.machine
        if isFrozen { world.violate(.cancel, "\(intent.name) began after the cancellation") }
        let delivery = deliveries[intent.name] ?? 0
        deliveries[intent.name] = delivery + 1
        let fault = intent.faults.dropFirst(delivery).first
        world.tell("\(machine.hostName) sends \(intent.name) under \(key)\(fault.map { ": \($0)" } ?? "")")
        land(intent)
        if fault?.isLate == true {
            process.isPaused = fault == .pause
            sendLate(intent, key: key, from: process)
            if fault == .errorAndLate { throw Unexpected("no answer") }
            try await machine.die()
        }
        if fault == .refusal { throw Refused() }
        if fault == .errorBefore { throw Unexpected("no connection") }
        if fault == .crashBefore { try await machine.die() }
        apply(intent, key)
        if delivery == 0, let incident = intent.incident { try await cause(incident, on: process, step) }
        if fault == .errorAfter { throw Unexpected("no answer") }
        if fault == .crashAfter { try await machine.die() }
        return "done"
    }

    func apply(_ intent: SearchPlan.Intent, _ key: String) {
        let known = effects[intent.name] ?? []
        if intent.effect == .pure || intent.effect.isKeyed && known.contains(key) { return }
        effects[intent.name] = known + [key]
        if !known.isEmpty { world.violate(.once, "\(intent.name) happened under \(known + [key])") }
    }

    private func cause(
        _ incident: SearchPlan.Incident, on process: WorkerProcess, _ step: (node: String, number: Int)?
    ) async throws {
        if incident == .shutdown { return process.shutdown(in: step) }
        if incident == .lostReply || incident == .crashInWrite {
            return process.loseReplies(andDie: incident == .crashInWrite)
        }
        // A person's request does not end with the worker.
        requestCount += 1
        let person = Machine("person") { [self] machine in
            world.tell("a person acts: \(incident)")
            try await act(incident, AgentRuns(try machine.client(of: "store")))
            requestCount -= 1
        }
        try await process.machine.shielded { try await process.machine.wait(every: .milliseconds(2)) { person.isDead } }
    }

    private func act(_ incident: SearchPlan.Incident, _ runs: AgentRuns) async throws {
        switch incident {
        case .cancel: try await runs.cancel(Self.root)
        case .message:
            let text = "message \(runs.client.runtime.randomHex(bytes: 4))"
            if (try? await runs.say(text, to: Self.root)) != nil { messages.append(text) }
        case .followUps(let first, let second) where !hasFollowUps:
            hasFollowUps = true
            for (id, policy) in [("second", first), ("third", second)] {
                thread.append((id, policy))
                try await runs.start("listener", id, id: id, thread: "t", policy: policy)
            }
        default: break
        }
    }

    /// Answers as a person does who waits for late requests, and then looks at the ledger.
    func answer(_ approval: RunApproval) async throws {
        let intents = plan.root.family.flatMap(\.intents)
        guard let intent = intents.first(where: { $0.name == approval.question.tool }) else { return }
        land(intent)
        var verdict = RunDecision.Verdict.approve(arguments: nil)
        if approval.question.reason == .permission {
            if intent.child == nil, world.oneIn(3) { verdict = .approve(arguments: ["amount": 2]) }
        } else {
            world.reach("unknown outcome")
            if intent.child == nil, count(intent) > 0 { verdict = .settle(result: "done") }
        }
        if world.oneIn(5) { verdict = .deny(reason: "no") }
        world.tell("a person answers \(approval.id) about \(intent.name): \(verdict)")
        do { try await runs.decide(approval.id, asked: approval.asked, RunDecision(verdict, by: "eve")) } catch {
            guard case .wrongState = error else { throw error }
            return
        }
        if verdict == .approve(arguments: ["amount": 2]) { edits.insert(intent.name) }
    }
}
