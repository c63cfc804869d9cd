import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// Is called when its time is over.
protocol Expiring: AnyObject, Sendable {
    func timeIsUp(at place: RoundDeadlines.Place)
}

/// Time limits of a cluster, such as those of its rounds, with one timer for all of them.
///
/// Nearly every round ends long before its limit, so adding and removing a limit must cost next to nothing. A separate
/// timer for each round would cost more than the round's decisions.
final class RoundDeadlines: Sendable {
    /// A place in the list. It is used again after its limit was struck out.
    typealias Place = Int

    private struct State {
        var limits: [(at: Instant, what: any Expiring)?] = []
        var free: [Place] = []
        /// When the timer fires; nil when there is none.
        var next: Instant?
        /// How many timers were set. Only the last one counts, because it was set for an earlier limit.
        var timers = 0
    }

    private let state = Mutex(State())
    private let strand: any Strand
    private let runtime: any Runtime

    init(strand: any Strand, runtime: any Runtime) {
        self.strand = strand
        self.runtime = runtime
    }

    /// How many limits there are.
    var count: Int { state.withLock { $0.limits.count - $0.free.count } }

    /// Calls `what` on the strand when `delay` has passed, unless the limit is struck out before.
    func add(_ what: any Expiring, after delay: Duration) -> Place {
        let limit = runtime.now.advanced(by: delay)
        let (place, timer) = state.withLock { state -> (Place, Int?) in
            let place = state.free.popLast() ?? state.limits.count
            if place == state.limits.count { state.limits.append(nil) }
            state.limits[place] = (limit, what)
            return (place, Self.timer(for: limit, &state))
        }
        if let timer { look(after: delay, timer) }
        return place
    }

    /// Calls `what` again, `delay` from now. Does nothing if the limit was struck out meanwhile.
    func postpone(_ what: any Expiring, at place: Place, by delay: Duration) {
        let limit = runtime.now.advanced(by: delay)
        let timer = state.withLock { state -> Int? in
            guard state.limits[place]?.what === what else { return nil }
            state.limits[place]?.at = limit
            return Self.timer(for: limit, &state)
        }
        if let timer { look(after: delay, timer) }
    }

    /// Removes a limit.
    /// - Precondition: The place comes from ``add(_:after:)``, and is struck out once.
    func strike(_ place: Place) {
        // The object may be freed here, which must not happen under the lock.
        let struck = state.withLock { state in
            defer { state.free.append(place) }
            return state.limits[place].take()
        }
        precondition(struck != nil, "a round's limit is struck out once")
    }

    /// The timer to set for a limit; nil if an earlier timer will set the next one.
    private static func timer(for limit: Instant, _ state: inout State) -> Int? {
        if let next = state.next, next <= limit { return nil }
        return setTimer(limit, &state)
    }

    private static func setTimer(_ next: Instant, _ state: inout State) -> Int {
        state.next = next
        state.timers += 1
        return state.timers
    }

    private func look(after delay: Duration, _ timer: Int) {
        _ = strand.schedule(after: delay) { [weak self] in self?.look(timer) }
    }

    /// Calls everything whose time is over. Each strikes out its own limit, or postpones it.
    private func look(_ timer: Int) {
        let now = runtime.now
        let (late, next) = state.withLock { state -> ([(Place, any Expiring)], (at: Instant, timer: Int)?) in
            guard state.timers == timer else { return ([], nil) }
            state.next = nil
            var late: [(Place, any Expiring)] = []
            var next: Instant?
            for case let (place, (limit, what)?) in state.limits.enumerated() {
                if limit <= now {
                    late.append((place, what))
                } else {
                    next = min(next ?? limit, limit)
                }
            }
            return (late, next.map { ($0, Self.setTimer($0, &state)) })
        }
        for (place, what) in late { what.timeIsUp(at: place) }
        if let next { look(after: now.duration(to: next.at), next.timer) }
    }
}
