import HoldfastAgents
import HoldfastRuntime

/// A tree of agents and workflows, and what goes wrong while it runs.
struct SearchPlan: Sendable, CustomStringConvertible {
    /// An agent or a workflow. It wants each intent to happen once, turn by turn.
    struct Node: Sendable {
        var name: String
        var isWorkflow: Bool
        var turns: [[Intent]]
    }

    struct Intent: Sendable {
        enum Kind: Sendable {
            case local
            case job
            /// A job that stays in its queue until nothing else happens.
            case slowJob
            /// Work elsewhere that is polled, as a Celery task is.
            case task
            case child(Node)
        }

        var name: String
        var kind: Kind
        var effect: ToolEffect
        var needsApproval: Bool
        /// What happens at its first deliveries. Later ones succeed.
        var faults: [Fault]
        /// What happens in the middle of its first delivery.
        var incident: Incident?
        var lookUp: LookUpKind?
    }

    enum LookUpKind { case timed, fencing }

    enum Fault: CaseIterable {
        case refusal, errorBefore, errorAfter, crashBefore, crashAfter
        /// The request lands after its attempt has failed, after its worker has died, or when its worker wakes up.
        case errorAndLate, crashAndLate, pause

        var isLate: Bool { self == .errorAndLate || self == .crashAndLate || self == .pause }
    }

    enum Incident: Sendable, Hashable {
        case cancel, message, shutdown
        /// The store's next replies are lost with their connection, or with their worker.
        case lostReply, crashInWrite
        /// Two more runs start in the root's thread.
        case followUps(AgentRuns.ThreadPolicy, AgentRuns.ThreadPolicy)
    }

    let seed: UInt64
    var root: Node
    /// The root's limit, in answers of models.
    var answers: Int?
    /// Whether the root is cancelled when it first waits for a person or a slow job, while no worker is there.
    var cancelsWhenIdle: Bool
    var isResumed: Bool

    init(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var count = 0
        self.seed = seed
        root = Self.node(depth: 0, &count, &random)
        answers = Self.chance(4, &random) ? Int.random(in: 2...4, using: &random) : nil
        (cancelsWhenIdle, isResumed) = (Self.chance(4, &random), Self.chance(2, &random))
        if seed % 2 == 1 { Self.addLookUps(&root, &random) }
    }

    private static func addLookUps(_ node: inout Node, _ random: inout SeededGenerator) {
        for turn in node.turns.indices {
            for index in node.turns[turn].indices {
                var intent = node.turns[turn][index]
                if var child = intent.child {
                    addLookUps(&child, &random)
                    intent.kind = .child(child)
                } else if case .unprotected = intent.effect {
                    intent.lookUp = chance(4, &random) ? .fencing : .timed
                    let count = chance(3, &random) ? 2 : 1
                    intent.faults = Array(Fault.allCases.shuffled(using: &random).prefix(count))
                }
                node.turns[turn][index] = intent
            }
        }
    }

    private static func chance(_ odds: Int, _ random: inout SeededGenerator) -> Bool {
        Int.random(in: 0..<odds, using: &random) == 0
    }

    private static func node(depth: Int, _ count: inout Int, _ random: inout SeededGenerator) -> Node {
        var node = Node(name: "n\(count)", isWorkflow: chance(4, &random), turns: [])
        for _ in 0..<Int.random(in: 1...2, using: &random) {
            node.turns.append((0..<Int.random(in: 1...2, using: &random)).map { _ in intent(depth, &count, &random) })
        }
        return node
    }

    private static func intent(_ depth: Int, _ count: inout Int, _ random: inout SeededGenerator) -> Intent {
        func pick<Value>(_ values: [Value]) -> Value { values[Int.random(in: values.indices, using: &random)] }
        count += 1
        let asks = ToolEffect.unprotected(onUnknown: .askHuman)
        var intent = Intent(
            name: "e\(count)", kind: pick([.local, .local, .local, .job, .job, .slowJob, .task]),
            effect: pick([.pure, .idempotent, .fenced(resources: []), asks, asks, .unprotected(onUnknown: .fail)]),
            needsApproval: chance(5, &random), faults: [])
        if depth < 2, count < 6, chance(3, &random) {
            (intent.kind, intent.effect) = (.child(node(depth: depth + 1, &count, &random)), asks)
            return intent
        }
        let faults = Fault.allCases.filter { !$0.isLate }
        while intent.faults.count < 3, chance(3, &random) { intent.faults.append(pick(faults)) }
        let policies: [AgentRuns.ThreadPolicy] = [.queue, .interrupt, .replace]
        let incidents: [Incident] = [
            .cancel, .message, .shutdown, .lostReply, .crashInWrite, .followUps(pick(policies), pick(policies)),
        ]
        if chance(4, &random) { intent.incident = pick(incidents) }
        return intent
    }

    var description: String {
        "seed \(seed), answers \(answers ?? 0), cancels when idle \(cancelsWhenIdle), resumed \(isResumed)\n"
            + root.lines.joined(separator: "\n")
    }
}

extension SearchPlan.Node {
    var intents: [SearchPlan.Intent] { turns.flatMap(\.self) }

    /// This node and all below it.
    var family: [Self] { [self] + intents.compactMap(\.child).flatMap(\.family) }

    fileprivate var lines: [String] {
        ["\(isWorkflow ? "workflow" : "agent") \(name)"]
            + turns.enumerated().flatMap { turn, intents in
                intents.flatMap { intent in
                    let head = "  \(turn + 1). \(intent.name)\(intent.needsApproval ? " with approval" : "")"
                    if let child = intent.child { return [head] + child.lines.map { "    " + $0 } }
                    let rules = "\(intent.kind) \(intent.effect)\(intent.lookUp.map { " \($0) look-up" } ?? "")"
                    return ["\(head) \(rules) \(intent.faults) \(intent.incident as Any)"]
                }
            }
    }
}

extension SearchPlan.Intent {
    var child: SearchPlan.Node? { if case .child(let node) = kind { node } else { nil } }
}
