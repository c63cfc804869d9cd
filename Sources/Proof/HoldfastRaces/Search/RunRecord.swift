/// Something that a caller has done or met in a run.
struct RunEvent: Sendable {
    enum Kind: Sendable {
        case command(WireCommand, ServerRole)
        /// It gets a reply or a message that came while the other caller ran.
        case woke
        /// It waits for something that the proxy does not see.
        case fellSilent
        case expired([ServerKey])
        case ended(error: String?)
    }

    let caller: Racer
    let kind: Kind
    let source: String?
    var answer: WireAnswer?
    /// Whether the server has made the command wait for another client.
    var wasBlocked: Bool = false

    init(_ caller: Racer, _ kind: Kind, source: String? = nil) {
        self.caller = caller
        self.kind = kind
        self.source = source
    }

    var command: WireCommand? { if case .command(let command, _) = kind { command } else { nil } }
    var server: ServerRole? { if case .command(_, let server) = kind { server } else { nil } }
    var error: String? { if case .ended(let error) = kind { error } else { nil } }

    var keys: Set<ServerKey> {
        guard case .command(let command, let server) = kind else { return [] }
        return Set(command.keys.map { ServerKey(server: server, key: $0) })
    }
}

/// A place in a caller's code, known by the command before it.
struct CodePlace: Sendable, Hashable {
    let caller: Racer
    /// Nil before the first command.
    let signature: String?
}

/// The schedule, the events and the outcome of one run.
struct RunRecord: Sendable {
    var schedule: Schedule
    var events: [RunEvent] = []
    /// The result of `observe`; nil if the callers did not end in time.
    var state: PartResult?
    /// The longest time for which a caller has worked by itself at each place.
    var pauses: [CodePlace: Duration] = [:]
    /// The places at which a caller fell silent.
    var silences: Set<CodePlace> = []
    /// The steps until a polling caller first had to give way.
    var stepsUntilPolling: [Racer]?
    /// In a run of one caller: the keys with a time to live after each step.
    var expiringKeys: [Set<ServerKey>] = []
    /// Those of them that were gone at the end.
    var leases: Set<ServerKey> = []

    func commands(of caller: Racer) -> [RunEvent] { events.filter { $0.caller == caller && $0.command != nil } }

    func error(of caller: Racer) -> String? { events.first { $0.caller == caller && $0.error != nil }?.error }

    /// Whether a command of one caller has come between two of the other.
    var isInterleaved: Bool {
        let callers: [Racer] = events.filter { $0.command != nil }.map(\.caller)
        return zip(callers, callers.dropFirst()).count { $0 != $1 } > 1
    }
}
