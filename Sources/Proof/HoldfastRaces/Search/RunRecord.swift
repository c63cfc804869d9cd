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
    /// The place in `events` of each step's command, by the number of steps before it.
    var eventOfStep: [Int: Int] = [:]
    var ledger: KeyLedger = .init()
    /// What `observe` has asked the servers.
    var observation: Observation = .init()
    /// The fault that has really happened. A planned one may have found nothing to strike.
    var fault: RaceFault?
    var hasLostReply: Bool = false
    /// Whether the leases of a crashed caller still last.
    var isRepeatedEarly: Bool = false
    /// The servers for which a client has stopped waiting while its command was held.
    var timeouts: Set<ServerRole> = []
    /// Whether a renewal of a lease has passed without being a step.
    var hasRenewal: Bool = false
    /// The verbs of the renewals for which a caller has waited, if the run has probed that.
    var awaitedRenewals: Set<String> = []

    /// Such a run proves nothing. The clients of a Redlock are meant to give up on a slow node, so they do not count.
    var hasClientTimedOut: Bool { timeouts.contains { !$0.isNode } }

    func commands(of caller: Racer) -> [RunEvent] { events.filter { $0.caller == caller && $0.command != nil } }

    func command(ofStep step: Int) -> RunEvent? { eventOfStep[step].flatMap { events.dropFirst($0).first } }

    /// Nil if the caller has not run, has crashed or has not ended.
    func result(of caller: Racer) -> PartResult? { events.last { $0.caller == caller && $0.result != nil }?.result }

    func error(of caller: Racer) -> String? { result(of: caller)?.error }

    /// The caller's commands but those whose transaction has not committed.
    func committed(by caller: Racer) -> [RunEvent] {
        var open: [Int?: [RunEvent]] = [:]
        var committed: [RunEvent] = []
        for event in commands(of: caller) {
            switch event.answer?.transaction {
            case .open?, nil: open[event.connection, default: []].append(event)
            case .rolledBack?: open[event.connection] = nil
            case .committed?: committed += (open.removeValue(forKey: event.connection) ?? []) + [event]
            }
        }
        return committed
    }

    /// The data and locks that one caller has written and the other one has named.
    var conflicts: Set<Datum> {
        Racer.allCases.reduce(into: []) { found, caller in
            let written = Set(commands(of: caller).flatMap(\.written))
            found.formUnion(written.intersection(commands(of: caller.other).flatMap(\.data)))
        }
    }

    /// Whether a command of one caller has come between two of the other.
    var isInterleaved: Bool {
        let callers: [Racer] = events.filter { $0.command != nil }.map(\.caller)
        return zip(callers, callers.dropFirst()).count { $0 != $1 } > 1
    }
}
