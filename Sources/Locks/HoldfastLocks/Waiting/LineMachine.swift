import HoldfastValues

/// The decisions of a round in which a waiter asks all nodes for a rank, or whether its turn has come.
struct LineMachine: RoundMachine {
    enum Verdict: Sendable, Equatable {
        /// A majority agrees. After a draw, `rank` is a rank that a node has kept, or else the largest proposal.
        case agreed(rank: Int64)
        /// `isInTheWay` says that the waiter keeps others from a free name while it waits for another one.
        case refused(LockError, isInTheWay: Bool)
    }

    private let quorum: Quorum
    private let name: String
    private var outcomes: [NodeOutcome]
    private var agreeing: Int = 0
    private var refusing: Int = 0
    private var failing: Int = 0
    private var inTheWay: Int = 0
    private var largest: Int64 = 0
    private var kept: Int64?

    /// - Parameter name: The lock as errors name it.
    init(_ quorum: Quorum, name: String) {
        self.quorum = quorum
        self.name = name
        outcomes = Array(repeating: .pending, count: quorum.nodes)
    }

    mutating func receive(_ reply: NodeReply, phase: Int, from node: Int) -> RoundAction<Verdict> {
        switch reply {
        case .answer(let code, let rank) where code == .done || code == .restored:
            if code == .restored { kept = max(kept ?? rank, rank) } else { largest = max(largest, rank) }
            agreeing += 1
            outcomes[node] = .notAsked
        case .answer(.blocksOthers, let left):
            inTheWay += 1
            refusing += 1
            outcomes[node] = NodeReply.answer(code: .refused, value: left).refusal
        default:
            outcomes[node] = reply.refusal
            if outcomes[node].isByOthers { refusing += 1 } else { failing += 1 }
        }
        if agreeing >= quorum.majority { return .done(.agreed(rank: kept ?? largest)) }
        // A waiter must know whether it reaches a majority. If not, its ticket would only keep others out.
        let isRefused = refusing + failing > quorum.tolerated && agreeing + refusing >= quorum.majority
        return isRefused || failing > quorum.tolerated ? refusal : .wait
    }

    mutating func expire() -> RoundAction<Verdict> {
        outcomes = outcomes.map { $0 == .pending ? .noAnswer : $0 }
        return refusal
    }

    private var refusal: RoundAction<Verdict> {
        .done(.refused(LockCluster.judge(outcomes, name, quorum), isInTheWay: inTheWay > 0 && inTheWay == refusing))
    }
}
