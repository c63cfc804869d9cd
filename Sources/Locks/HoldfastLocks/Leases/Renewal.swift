import HoldfastValues

/// The decisions of one round that renews a lease, as a value. Only a node that held the lease all the time counts. A
/// node that lost the lease and gets it back counts from the next round on, because another client may have had the
/// lock there in between.
struct Renewal: Sendable {
    enum Answer: Sendable {
        case renewed
        /// The node had lost the lease, and has it again.
        case repaired
        case refused(NodeOutcome)
    }

    enum Action: Sendable, Equatable {
        case wait
        case renewed
        /// There is no majority. `definite` means that nodes gave the lock up; otherwise they did not answer.
        case failed(definite: Bool)
    }

    private let quorum: Quorum
    private(set) var isDecided = false
    private var renewed = 0
    private var repaired = 0
    private var refused = 0
    private var lost = 0

    init(_ quorum: Quorum) { self.quorum = quorum }

    mutating func receive(_ answer: Answer) -> Action {
        defer { assertInvariants() }
        switch answer {
        case .renewed: renewed += 1
        case .repaired:
            refused += 1
            repaired += 1
        case .refused(.lostHold):
            refused += 1
            lost += 1
        case .refused: refused += 1
        }
        guard !isDecided else { return .wait }
        if renewed >= quorum.majority {
            isDecided = true
            return .renewed
        }
        if refused > quorum.tolerated {
            isDecided = true
            return .failed(definite: lost > quorum.tolerated)
        }
        return .wait
    }

    /// The round takes longer than usual. If the repaired nodes complete a majority, the round ends now: the next one
    /// counts them, and need not wait for silent nodes.
    mutating func hedge() -> Action { repaired + renewed >= quorum.majority ? expire() : .wait }

    mutating func expire() -> Action {
        if isDecided { return .wait }
        isDecided = true
        return .failed(definite: false)
    }

    private func assertInvariants() {
        assert(renewed + refused <= quorum.nodes, "each node answers a round once")
        assert(repaired + lost <= refused, "a node that had lost the lease does not count as renewed")
        assert(isDecided || renewed < quorum.majority && refused <= quorum.tolerated, "the answers decide at once")
    }
}

/// Translates between nodes and a ``Renewal``.
struct RenewalMachine: RoundMachine {
    enum Verdict: Sendable, Equatable {
        case renewed
        case failed(definite: Bool)
    }

    private var renewal: Renewal
    /// The nodes that have answered that they have the lease, also after the verdict.
    private(set) var holding: NodeSet = []
    private(set) var isRevoked: Bool = false

    init(_ quorum: Quorum) { renewal = Renewal(quorum) }

    mutating func receive(_ reply: NodeReply, phase: Int, from node: Int) -> RoundAction<Verdict> {
        let answer: Renewal.Answer
        switch reply {
        case .answer(.done, _): answer = .renewed
        case .answer(.restored, _): answer = .repaired
        case .answer(.refused, _): answer = .refused(.lostHold)
        default: answer = .refused(reply.refusal)
        }
        switch reply {
        case .answer(.done, _), .answer(.restored, _): holding.insert(node)
        case .answer(.revoked, _):
            // One node is enough. A holder that went on could restore its lease where the operator has ended it.
            isRevoked = true
            return renewal.expire() == .wait ? .wait : .done(.failed(definite: true))
        default: break
        }
        return step(renewal.receive(answer))
    }

    mutating func expire() -> RoundAction<Verdict> { step(renewal.expire()) }

    mutating func hedge() -> RoundAction<Verdict> { step(renewal.hedge()) }

    var mayHedge: Bool { !renewal.isDecided }

    private func step(_ action: Renewal.Action) -> RoundAction<Verdict> {
        switch action {
        case .wait: .wait
        case .renewed: .done(.renewed)
        case .failed(let definite): .done(.failed(definite: definite))
        }
    }
}
