enum RoundAction<Verdict: Sendable>: Sendable {
    case wait
    /// Send this request to these nodes.
    case send(RoundRequest, to: NodeSet)
    case done(Verdict)
}

/// The decisions of a round, as a value: replies and time limits go in, actions come out.
protocol RoundMachine: Sendable {
    associatedtype Verdict: Sendable
    mutating func receive(_ reply: NodeReply, phase: Int, from node: Int) -> RoundAction<Verdict>
    mutating func expire() -> RoundAction<Verdict>
    /// The round takes longer than usual. Called when its hedge delay has passed, and again after each further delay
    /// while the machine ``mayHedge``.
    mutating func hedge() -> RoundAction<Verdict>
    var mayHedge: Bool { get }
    /// The nodes that had not answered at the last hedge.
    var stragglers: NodeSet { get }

    /// Whether its rounds count as rounds of acquisitions.
    static var isForAcquisition: Bool { get }

    /// Hands a reply to the round of such a machine.
    ///
    /// This is a requirement, although there is one implementation, so that the compiler specialises it for each
    /// machine. Code that is only reached through ``ReplyReceiver`` stays generic at run time, which cost a quarter of
    /// a client's processor time.
    static func receive(_ reply: NodeReply, phase: Int, from node: Int, in round: Round<Self>)
}

extension RoundMachine {
    mutating func hedge() -> RoundAction<Verdict> { .wait }

    var mayHedge: Bool { false }

    static var isForAcquisition: Bool { false }

    var stragglers: NodeSet { [] }

    static func receive(_ reply: NodeReply, phase: Int, from node: Int, in round: Round<Self>) {
        round.handle(reply, phase, node)
    }
}
