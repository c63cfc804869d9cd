import HoldfastRuntime
import HoldfastValues

/// Tokens that a holder reserves for the next holders in its process: those after its own, up to `last`.
///
/// A majority stores the last one, so no other client gets any of them. This is so only if the nodes that store it are
/// among those that were known to store the holder's token. At another node the holder's own late grant may have
/// replaced another client, who may have got one of these tokens.
struct TokenReservation: Sendable {
    let last: FencingToken
    /// Every token that was issued before this time is smaller.
    let began: Instant
}

/// The decisions of a reservation: it succeeds when a majority stores the last token.
struct ReservationMachine: RoundMachine {
    private let quorum: Quorum
    private let asked: Int
    private var storing = 0
    private var refused = 0

    static var isForAcquisition: Bool { true }

    /// - Parameter asked: How many nodes are asked.
    init(_ quorum: Quorum, asked: Int) {
        self.quorum = quorum
        self.asked = asked
    }

    mutating func receive(_ reply: NodeReply, phase: Int, from node: Int) -> RoundAction<Bool> {
        if case .answer(.done, _) = reply { storing += 1 } else { refused += 1 }
        if storing >= quorum.majority { return .done(true) }
        return asked - refused < quorum.majority ? .done(false) : .wait
    }

    mutating func expire() -> RoundAction<Bool> { .done(false) }
}
