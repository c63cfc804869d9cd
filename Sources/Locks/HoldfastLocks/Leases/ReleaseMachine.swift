import HoldfastValues

/// The decisions of a release. It is done when a majority is free for the next holder: nodes that have answered, and
/// nodes that never had the lock. The verdict says whether it came to that.
struct ReleaseMachine: RoundMachine {
    private let asked: Int
    /// How many answers are needed; none or less when enough nodes never had the lock.
    let needed: Int
    private var answered = 0
    private var silent = 0

    /// - Parameter asked: How many nodes may have the lock.
    init(_ quorum: Quorum, asked: Int) {
        self.asked = asked
        needed = quorum.majority - (quorum.nodes - asked)
    }

    mutating func receive(_ reply: NodeReply, phase: Int, from node: Int) -> RoundAction<Bool> {
        if case .answer = reply { answered += 1 } else { silent += 1 }
        return answered >= needed || answered + silent == asked ? .done(answered >= needed) : .wait
    }

    mutating func expire() -> RoundAction<Bool> { .done(false) }
}
