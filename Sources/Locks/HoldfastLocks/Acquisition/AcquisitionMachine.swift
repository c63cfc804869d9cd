/// Translates between nodes and an ``Acquisition``: replies to answers, actions to requests.
struct AcquisitionMachine: RoundMachine {
    enum Verdict: Sendable {
        /// `holders` are the nodes that may have granted it.
        case issued(FencingToken, rounds: Int, holders: NodeSet, Acquisition.Tempo)
        case failed([NodeOutcome])
    }

    private var acquisition: Acquisition
    private let grant: RoundRequest
    private let requests: OwnerRequests

    init(_ acquisition: Acquisition, _ requests: OwnerRequests, grant: RoundRequest) {
        self.acquisition = acquisition
        self.requests = requests
        self.grant = grant
    }

    mutating func receive(_ reply: NodeReply, phase: Int, from node: Int) -> RoundAction<Verdict> {
        let answer: Acquisition.Answer
        switch reply {
        case .answer(.done, let token) where phase == 0: answer = .granted(FencingToken(rawValue: token))
        case .answer(.done, _): answer = .confirmed
        case .answer(.refused, _) where phase == 1: answer = .refused(.lostHold)
        default: answer = .refused(reply.refusal)
        }
        let action = acquisition.receive(answer, from: node)
        return step(after: action)
    }

    mutating func expire() -> RoundAction<Verdict> {
        let action = acquisition.expire()
        return step(after: action)
    }

    mutating func hedge() -> RoundAction<Verdict> {
        let action = acquisition.hedge()
        return step(after: action)
    }

    var mayHedge: Bool { acquisition.mayHedge }

    static var isForAcquisition: Bool { true }

    func storing(_ token: FencingToken) -> NodeSet { acquisition.storing(token) }

    var stragglers: NodeSet { acquisition.stragglers }

    func doubtful(for token: FencingToken) -> NodeSet { acquisition.doubtful(for: token) }

    // The action must be computed before this call: as its argument it would change the state behind `self`'s copy.
    private func step(after action: Acquisition.Action) -> RoundAction<Verdict> {
        switch action {
        case .wait: .wait
        case .ask(let nodes): .send(grant, to: nodes)
        case .confirm(let token, let nodes): .send(requests.confirm(token), to: nodes)
        case .issued(let token):
            .done(.issued(token, rounds: acquisition.rounds, holders: acquisition.asked, acquisition.tempo))
        case .failed: .done(.failed(acquisition.report))
        }
    }
}
