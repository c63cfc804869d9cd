import HoldfastValues

/// The decisions of one attempt to acquire a lock, as a value: the nodes' answers go in, actions come out. ``Round``
/// sends the requests and measures the time.
///
/// In the first phase the nodes are asked for a grant. The token is the largest number in the first majority of grants.
/// If a majority granted exactly that number, it is issued at once, after one round trip. Otherwise the nodes with a
/// smaller number are asked to confirm the token, and it is issued when a majority stores it.
///
/// If several clients ask all nodes at the same time, each gets a part of the nodes, and all fail. So an attempt that
/// expects this asks one node first, the name's *home*. If the home refuses, the attempt fails; if it grants, the
/// client asks the other nodes. A home that cannot vote is skipped.
///
/// Nodes can be kept in *reserve*. Then only a majority is asked ("thrifty": Moraru et al., There Is More Consensus in
/// Egalitarian Parliaments, 2013), and the reserve when the majority does not suffice. An answer counts the same in
/// whatever order the nodes are asked.
struct Acquisition: Sendable {
    enum Answer: Sendable {
        case granted(FencingToken)
        case confirmed
        /// Any other answer: refused, unreachable or failed.
        case refused(NodeOutcome)
    }

    enum Action: Sendable, Equatable {
        case wait
        /// Ask these nodes for a grant, too.
        case ask(nodes: NodeSet)
        /// Ask these nodes to store the token.
        case confirm(FencingToken, nodes: NodeSet)
        case issued(FencingToken)
        case failed
    }

    private enum Phase { case granting, confirming(FencingToken), decided }

    /// The sums of the first phase's answers. They are updated with each answer, because most attempts need nothing
    /// else.
    private struct Tally {
        var granted = 0
        var refused = 0
        var largest = FencingToken(rawValue: 0)
        /// How many nodes granted the largest token.
        var largestCount = 0

        mutating func count(_ answer: Answer) {
            switch answer {
            case .granted(let token):
                granted += 1
                if token == largest { largestCount += 1 }
                if token > largest { (largest, largestCount) = (token, 1) }
            case .refused: refused += 1
            case .confirmed: break
            }
        }
    }

    private let quorum: Quorum
    private let home: Int?
    private var isHomeDecisive: Bool
    /// Nodes that have not been asked. They are asked when the others do not suffice.
    private var reserve: NodeSet
    private let initialReserve: NodeSet
    private var isHedged = false
    /// Whether nodes were asked since the last hedge delay passed.
    private var hasJustAsked = false
    /// The nodes that had not answered when the reserve was asked, if others had answered.
    private(set) var stragglers: NodeSet = []
    private var phase = Phase.granting
    private var isExpired = false
    private(set) var outcomes: [NodeOutcome?]
    private var tally = Tally()
    /// How many phases it took: one when the nodes' counters were equal.
    private(set) var rounds = 1

    /// - Parameters:
    ///   - home: The only node to ask at first; nil for none.
    ///   - reserve: Nodes to leave out at first. The home is not among them, and the others are a majority.
    init(_ quorum: Quorum, home: Int? = nil, reserve: NodeSet = []) {
        self.quorum = quorum
        self.home = home
        self.reserve = reserve
        initialReserve = reserve
        isHomeDecisive = home != nil
        outcomes = Array(repeating: nil, count: quorum.nodes)
    }

    mutating func receive(_ answer: Answer, from node: Int) -> Action {
        defer { assertInvariants() }
        if case .granting = phase {
            // A node has one vote.
            guard case nil = outcomes[node] else { return .wait }
            tally.count(answer)
        }
        switch answer {
        case .granted(let token): outcomes[node] = .granted(token)
        case .confirmed:
            guard case .confirming(let token) = phase else { return .wait }
            outcomes[node] = .confirmed(token)
        case .refused(let outcome): outcomes[node] = outcome
        }
        switch phase {
        case .decided: return .wait
        case .granting: return isHomeDecisive ? decideHome(answer) : decideGrants(latest: answer)
        case .confirming(let token): return decideConfirmations(token, latest: answer, from: node)
        }
    }

    /// The attempt takes longer than usual, so the reserve is asked, too (a hedged request: Dean and Barroso, The Tail
    /// at Scale, 2013). This does not happen while only the home is asked, because its refusal would decide; nor before
    /// the nodes that were asked after it have had as much time. Called each time the hedge delay has passed, while the
    /// attempt ``mayHedge``.
    mutating func hedge() -> Action {
        guard mayHedge, !isHomeDecisive else { return .wait }
        if hasJustAsked {
            hasJustAsked = false
            return .wait
        }
        isHedged = true
        let silent = NodeSet(asked.filter { outcomes[$0] == nil })
        if silent.count < asked.count { stragglers = silent }
        return askReserve() ?? .wait
    }

    /// Whether a hedge may still ask further nodes.
    var mayHedge: Bool {
        if case .decided = phase { return false }
        return !reserve.isEmpty
    }

    enum Tempo: Sendable, Equatable {
        /// Only the first-choice nodes granted the lock. So the attempt shows how long such attempts take, even if the
        /// reserve was asked in the end.
        case usual
        /// The attempt needed the reserve because it took too long.
        case hedged
        /// The attempt needed the reserve for another reason.
        case hindered
    }

    var tempo: Tempo {
        let didWithout = initialReserve.allSatisfy { node in
            switch outcomes[node] {
            case .granted, .confirmed: false
            default: true
            }
        }
        return didWithout ? .usual : isHedged ? .hedged : .hindered
    }

    /// The time is over. Nodes that have not answered may have granted the lock, but they do not count.
    mutating func expire() -> Action {
        if case .decided = phase { return .wait }
        phase = .decided
        isExpired = true
        return .failed
    }

    /// The outcome at each node, for errors.
    var report: [NodeOutcome] {
        outcomes.enumerated().map { node, outcome in
            // A home that was asked may have granted the lock, also when no other node was asked.
            outcome ?? (!asked.contains(node) ? .notAsked : isExpired ? .noAnswer : .pending)
        }
    }

    /// The nodes that have been asked or are about to be. No other node grants anything.
    var asked: NodeSet {
        if isHomeDecisive, let home { return [home] }
        return quorum.all.subtracting(reserve)
    }

    /// The nodes where the grant may still arrive, or arrived when the node's counter was already above the token. A
    /// later holder may have had the lock there before it.
    func doubtful(for token: FencingToken) -> NodeSet {
        NodeSet(
            asked.filter { node in
                switch outcomes[node] {
                case .granted(let count): count > token
                // The node has answered the grant, or never received it.
                case .confirmed, .lostHold, .held, .heldByReaders, .writerWaits, .notAdmitted, .notAsked: false
                case .unreachable(let error): error.outcome != .notSent
                case nil, .noAnswer, .pending, .failed: true
                }
            })
    }

    /// The nodes that have answered that they store the token.
    func storing(_ token: FencingToken) -> NodeSet {
        NodeSet(outcomes.indices.filter { outcomes[$0] == .granted(token) || outcomes[$0] == .confirmed(token) })
    }

    /// The nodes that granted a smaller number than the token, and so do not store it.
    private func below(_ token: FencingToken) -> NodeSet {
        NodeSet(
            outcomes.indices.filter { node in
                if case .granted(let less) = outcomes[node] { less < token } else { false }
            })
    }

    private var refusals: Int {
        outcomes.count { outcome in
            switch outcome {
            case nil, .granted, .confirmed: false
            default: true
            }
        }
    }

    private mutating func decideHome(_ answer: Answer) -> Action {
        switch answer {
        case .refused(.held), .refused(.writerWaits): return fail()
        default: break
        }
        isHomeDecisive = false
        // If the home cannot vote, there is no majority without the reserve.
        if case .refused = answer { reserve = [] }
        let action = decideGrants(latest: answer)
        guard action == .wait else { return action }
        hasJustAsked = true
        var others = asked
        if let home { others.remove(home) }
        return .ask(nodes: others)
    }

    private mutating func decideGrants(latest answer: Answer) -> Action {
        if tally.refused > quorum.tolerated { return fail() }
        guard tally.granted >= quorum.majority else {
            return needsReserve(after: answer) ? askReserve() ?? .wait : .wait
        }
        let token = tally.largest
        if tally.largestCount >= quorum.majority { return issue(token) }
        phase = .confirming(token)
        rounds = 2
        return .confirm(token, nodes: below(token))
    }

    private mutating func decideConfirmations(
        _ token: FencingToken, latest answer: Answer, from node: Int
    ) -> Action {
        if storing(token).count >= quorum.majority { return issue(token) }
        // A late grant with a larger number cannot be lowered. Like a refusal, it means that the node will never store
        // the token.
        let hopeless = refusals + outcomes.count { if case .granted(let other) = $0 { other > token } else { false } }
        if hopeless > quorum.tolerated { return fail() }
        if case .refused = answer, let action = askReserve() { return action }
        if case .granted(let late) = outcomes[node], late < token { return .confirm(token, nodes: [node]) }
        return .wait
    }

    /// If a node says that the lock is held, the reserve is asked only after all other answers have come. Their
    /// refusals may decide, and a grant that is released at once would only disturb the holder.
    private func needsReserve(after answer: Answer) -> Bool {
        if case .refused(let outcome) = answer, !outcome.isByOthers { return true }
        return tally.granted + tally.refused == quorum.nodes - reserve.count
    }

    /// Nil when no node is left to ask.
    private mutating func askReserve() -> Action? {
        if reserve.isEmpty { return nil }
        defer { reserve = [] }
        return .ask(nodes: reserve)
    }

    private func assertInvariants() {
        assert(reserve.subtracting(initialReserve).isEmpty, "no node returns to the reserve")
        switch phase {
        case .granting:
            assert(tally.granted + tally.refused == outcomes.count { $0 != nil }, "each node is counted once")
            assert(tally.granted < quorum.majority, "a majority of grants ends the first phase")
            assert(tally.refused <= quorum.tolerated, "an attempt fails when no majority is left")
        case .confirming(let token):
            assert(tally.granted >= quorum.majority && token == tally.largest, "the token is a majority's largest")
            assert(storing(token).count < quorum.majority, "a token that a majority stores is issued")
        case .decided: break
        }
    }

    private mutating func issue(_ token: FencingToken) -> Action {
        assert(storing(token).count >= quorum.majority, "a token is issued only when a majority stores it")
        assert(!isExpired, "an attempt issues nothing after its time is over")
        phase = .decided
        return .issued(token)
    }

    private mutating func fail() -> Action {
        phase = .decided
        return .failed
    }
}
