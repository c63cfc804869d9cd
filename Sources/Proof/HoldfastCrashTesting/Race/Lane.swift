package import HoldfastRaces

/// One task in one run of a race: its command, and the requests that are held back.
struct Lane: Sendable {
    struct Held: Sendable {
        enum Subject: Sendable {
            /// The model has its answer ready.
            case model(Served)
            /// A read or an effect, which the service has not seen yet.
            case service(ServiceCall)
        }

        let exchange: Exchange
        let subject: Subject

        var step: RaceStep.Kind {
            guard case .service(let call) = subject else { return .model }
            return call.route.isEffect ? .write : .read
        }
    }

    enum State: Sendable, Equatable {
        /// The command waits for its turn. `isDelayed`: the last attempt did nothing.
        case due(Role, isDelayed: Bool = false)
        case running
        case over(Ending)
    }

    private var supervisor: Supervisor
    private(set) var state: State = .due(.start)
    var round: Supervisor.Round = Supervisor.Round()
    var held: [Held] = []
    var hasFinalAnswer: Bool = false
    /// Whether the last command has neither succeeded nor asked for a person.
    var hasFailed: Bool { state != .running && state != .due(.start) && !round.hasSuccess && !round.isWaiting }

    init(_ supervisor: Supervisor) { self.supervisor = supervisor }

    var ending: Ending? { if case .over(let ending) = state { ending } else { nil } }

    /// Whether the task can take a step.
    var isReady: Bool { state == .running ? !held.isEmpty : ending == nil }

    /// Whether the task works, or waits for something that the test does not see.
    var isSilent: Bool { state == .running && held.isEmpty }

    mutating func begin() { (state, round) = (.running, Supervisor.Round()) }

    /// Follows the end of the command.
    mutating func end() {
        switch supervisor.next(after: round) {
        case .run(let role, let isDelayed): state = .due(role, isDelayed: isDelayed)
        case .end(let ending): state = .over(ending)
        }
    }
}

/// Something that the test has let a task do.
package struct RaceStep: Sendable, Codable, Equatable {
    package enum Kind: String, Sendable, Codable {
        /// `waits`: the task stayed silent, and the other one went on.
        case start, read, model, write, approve, resume, waits
    }

    package let task: Racer
    package let kind: Kind
}
