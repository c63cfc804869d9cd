/// Something that a caller has done or met in a run.
struct RunEvent: Sendable {
    enum Kind: Sendable {
        case command(WireCommand, ServerRole)
        /// It gets a reply or a message that came while the other caller ran.
        case woke
        /// It waits for something that the proxy does not see.
        case fellSilent
        /// A fault has removed these Redis keys, or has struck these lock nodes.
        case fault(RaceFault, keys: Set<ServerKey>, nodes: [Int])
        /// Its next request has its effect, but gets no reply.
        case losesReply
        case ended(PartResult)
    }

    let caller: Racer
    let kind: Kind
    let source: String?
    var connection: Int?
    /// The answers by their nodes. A server that is no lock node counts as node 0.
    var answers: [Int: WireAnswer] = [:]
    /// Whether the server has made the command wait for another client.
    var wasBlocked: Bool = false
    var change: KeyLedger.Change = .init()

    init(_ caller: Racer, _ kind: Kind, source: String? = nil) {
        self.caller = caller
        self.kind = kind
        self.source = source
    }

    var command: WireCommand? { if case .command(let command, _) = kind { command } else { nil } }
    var server: ServerRole? { if case .command(_, let server) = kind { server } else { nil } }
    var result: PartResult? { if case .ended(let result) = kind { result } else { nil } }
    /// Nil if the event is no fault.
    var expired: Set<ServerKey>? { if case .fault(_, let keys, _) = kind { keys } else { nil } }
    var isCrash: Bool { if case .fault(let fault, _, _) = kind { fault.isCrash } else { false } }
    var answer: WireAnswer? { answers.min { $0.key < $1.key }?.value }

    var keys: [ServerKey] {
        guard case .command(let command, let server) = kind else { return [] }
        return command.keys.map { ServerKey(server: server, key: $0) }
    }

    var data: [Datum] { if case .command(let command, let server) = kind { command.data(on: server) } else { [] } }

    var written: [Datum] {
        guard let command, answer?.hasWritten == true else { return change.changed.map(Datum.key) }
        return keys.map(Datum.key) + command.targets.map(Datum.table)
    }

    /// Whether it is a command that does more than to take, check or release these locks.
    func isWork(beside locks: Set<ServerKey>) -> Bool {
        guard let command, server != .lockNode else { return false }
        return command.keys.isEmpty || !keys.allSatisfy(locks.contains)
    }
}
