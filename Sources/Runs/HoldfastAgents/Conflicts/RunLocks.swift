import HoldfastLocks
import HoldfastRuntime
import Synchronization

/// The locks that a worker holds for a run: those of calls that write, and the run's turn.
///
/// After a conflict the run keeps the locks while it reads again and decides. Without that, each of many runs that want
/// one name would lose again and again. Safety never depends on the turn.
final class RunLocks: Sendable {
    private struct Holding {
        let lease: KeptLease
        /// Set from the first conflict on. Further conflicts do not make the turn longer.
        var turnEnd: (time: Instant, step: Int)?
    }

    private struct State {
        var calls: [CallPlace: Holding] = [:]
        /// The names for which calls wait in line.
        var wanted: [CallPlace: Set<LockName>] = [:]
        var turn: (holding: Holding, timer: OwnedTask)?

        /// Whether a call that wants these names would wait for these locks of its own run.
        static func sharesNames(_ names: Set<LockName>, with holding: Holding) -> Bool {
            !names.isDisjoint(with: holding.lease.lease.names)
        }
    }

    /// A run that has not written after so many answers or positions has moved on to other work.
    private static let stepsOfTurn: Int = 6

    private let runtime: any Runtime
    private let state: Mutex<State> = Mutex(State())

    init(_ runtime: any Runtime) { self.runtime = runtime }

    var hasTurn: Bool { state.withLock { $0.turn != nil } }

    /// Gets locks for a call. The turn belongs to the run, so a call never waits for the turn of another branch.
    /// - Parameter wait: Waits in line for the locks.
    func acquire(
        _ names: Set<LockName>, for place: CallPlace, _ wait: () async throws(LockError) -> KeptLease
    ) async throws(LockError) -> KeptLease {
        let isInTurn = state.withLock { state in
            state.wanted[place] = names
            return state.turn.map { State.sharesNames(names, with: $0.holding) } ?? false
        }
        defer { state.withLock { $0.wanted[place] = nil } }
        if isInTurn, let lease = await borrowTurn(names, for: place) { return lease }
        let lease = try await wait()
        state.withLock { $0.calls[place] = Holding(lease: lease) }
        return lease
    }

    /// Gives the turn's locks to a call that needs these names. If it needs others, the turn ends, because a run must
    /// not wait for locks while it holds some.
    func borrowTurn(_ names: Set<LockName>, for place: CallPlace) async -> KeptLease? {
        guard let holding = state.withLock({ $0.turn.take() })?.holding else { return nil }
        guard holding.lease.lease.isValid, names.isSubset(of: holding.lease.lease.names) else {
            await holding.lease.release()
            return nil
        }
        state.withLock { $0.calls[place] = holding }
        return holding.lease
    }

    /// Keeps a call's locks as the run's turn. Does nothing if it has none. If another call of the run waits for them,
    /// that one gets them, and keeps the turn after its own conflict.
    func keepTurn(after place: CallPlace, for span: Duration) async {
        guard var holding = state.withLock({ $0.calls.removeValue(forKey: place) }) else { return }
        let end: (time: Instant, step: Int) =
            holding.turnEnd ?? (runtime.now.advanced(by: span), place.step + Self.stepsOfTurn)
        holding.turnEnd = end
        let freed: Holding? = state.withLock { [holding] state in
            if state.wanted.values.contains(where: { State.sharesNames($0, with: holding) }) { return holding }
            let timer: OwnedTask = runtime.own { [weak self, runtime] in
                if (try? await runtime.sleep(until: end.time)) != nil { await self?.endTurn() }
            }
            return exchange(&state.turn, with: (holding, timer))?.holding
        }
        await freed?.lease.release()
    }

    func release(_ place: CallPlace) async {
        await state.withLock { $0.calls.removeValue(forKey: place) }?.lease.release()
    }

    /// - Parameter step: If given, the turn ends only if it is over at this position.
    func endTurn(before step: Int = .max) async {
        let over: Holding? = state.withLock { state in
            state.turn?.holding.turnEnd?.step ?? .max < step ? state.turn.take()?.holding : nil
        }
        await over?.lease.release()
    }

    func releaseAll() async {
        await endTurn()
        for holding in state.withLock({ exchange(&$0.calls, with: [:]) }).values { await holding.lease.release() }
    }
}
