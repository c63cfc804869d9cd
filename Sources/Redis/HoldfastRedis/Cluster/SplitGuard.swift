import HoldfastRuntime
import Synchronization

/// Says whether a connection may send a partition's commands. All connections of a client share one.
///
/// The rule: a recent ``SplitSurvey`` must have found the partition whole on this very server, and must have begun
/// after the server last turned a command away. Otherwise a key that is on another shard would pass for absent, and a
/// worker would drop a job, a run would forget its journal, or a fence would begin at zero.
///
/// While no command needs a survey, the guard rests. Then no survey counts, so the next such command waits for a new
/// one. Only commands that are ``RedisCommand/splitTolerant`` pass a guard that rests.
///
/// The guard misses a split in two cases. In the first, a move begins and loses its mark `MIGRATING` between two
/// surveys, and the client sends the partition nothing in between. In the second, the other shard has not answered
/// since the move began, because it is down with all its replicas or its ACL forbids the question.
final class SplitGuard: Sendable {
    enum Verdict: Equatable {
        case whole
        /// This shard has keys of the partition too.
        case split(RedisAddress)
        /// The next survey decides.
        case unknown
        /// The last survey found no split, but may be old.
        case resting
    }

    /// How long a survey counts from its beginning. A process that was paused for longer waits for the next one.
    static let validity: Duration = .seconds(2)

    private struct Survey {
        let began: Instant
        let owners: [Int: RedisAddress]
        let holders: [Int: RedisAddress]
    }

    private struct State {
        var topology: SplitSurvey.Topology = SplitSurvey.Topology()
        var survey: Survey?
        /// Whether anybody has needed a survey since the last attempt to rest.
        var isNeeded: Bool = false
        var isResting: Bool = false
        /// By slot.
        var turnedAway: [Int: Instant] = [:]
        var waiting: IdentityMap<@Sendable () -> Void> = .init()
    }

    /// Signalled when the next survey should not wait for its time.
    let demand: WakeUp = WakeUp()
    private let state: Mutex<State> = Mutex(State())

    var topology: SplitSurvey.Topology { state.withLock { $0.topology } }

    func update(_ topology: SplitSurvey.Topology) {
        let former: SplitSurvey.Topology = state.withLock { exchange(&$0.topology, with: topology) }
        if former.owners != topology.owners { demandSurvey() }
    }

    func turnedAway(_ slot: Int, at now: Instant) {
        state.withLock { $0.turnedAway[slot] = now }
        demandSurvey()
    }

    /// Keeps the surveys going, so that a busy client never waits for one.
    func keepAwake() { state.withLock { $0.isNeeded = true } }

    /// Begins to rest, unless a survey was needed since the last call or a partition is split.
    /// - Returns: Whether the guard rests now.
    func rest() -> Bool {
        state.withLock { state in
            let wasNeeded: Bool = exchange(&state.isNeeded, with: false)
            if !wasNeeded, state.survey?.holders.isEmpty == true { state.isResting = true }
            return state.isResting
        }
    }

    func verdict(_ slot: Int, on server: RedisAddress, at now: Instant) -> Verdict {
        state.withLock { state in
            guard let survey = state.survey, survey.owners[slot] == server else { return .unknown }
            if let holder = survey.holders[slot] { return .split(holder) }
            let isOutdated: Bool = state.turnedAway[slot].map { $0 >= survey.began } ?? false
            if isOutdated { return .unknown }
            if state.isResting { return .resting }
            return survey.began.duration(to: now) < Self.validity ? .whole : .unknown
        }
    }

    /// Asks for a survey, and calls `onSurvey` once, on any thread, when the next one has ended.
    func wait(_ waiter: ObjectIdentifier, onSurvey: @escaping @Sendable () -> Void) {
        state.withLock { $0.waiting[waiter] = onSurvey }
        demandSurvey()
    }

    private func demandSurvey() {
        keepAwake()
        demand.signal()
    }

    func record(_ holders: [Int: RedisAddress], in topology: SplitSurvey.Topology, began: Instant) {
        let survey: Survey = Survey(began: began, owners: topology.owners.mapValues(\.address), holders: holders)
        let waiting: IdentityMap<@Sendable () -> Void> = state.withLock { state in
            state.survey = survey
            state.isResting = false
            return exchange(&state.waiting, with: .init())
        }
        for onSurvey in waiting.values { onSurvey() }
    }
}
