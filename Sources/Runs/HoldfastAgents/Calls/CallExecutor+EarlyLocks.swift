import HoldfastLocks
import HoldfastRuntime
import Synchronization

/// A call's start and its free locks do not depend on each other, so they share a round trip, and on one server a sync.
extension CallExecutor {
    /// Like ``commitStarts(_:_:)``. Meanwhile a single call takes its locks if they are free.
    mutating func commitStartsAndLock(
        _ attempts: [AgentLoop.PlannedCall], _ orders: [CallOrder]
    ) async throws(RunError) -> Bool {
        guard attempts.count == 1, let tryLocks = earlyLocks(of: attempts[0], orders[attempts[0].context.index]) else {
            return try await commitStarts(attempts, orders)
        }
        async let taking = tryLocks()
        let isWritten = try await commitStarts(attempts, orders)
        let lease = await taking
        attempts[0].context.access?.findings.withLock { $0.taken = lease }
        if !isWritten { await releaseEarlyLocks(of: attempts) }
        return isWritten
    }

    /// Frees them if the attempts do not begin after all.
    func releaseEarlyLocks(of attempts: [AgentLoop.PlannedCall]) async {
        for context in attempts.map(\.context) where context.access?.findings.withLock({ $0.taken.take() }) != nil {
            await host.locks.release(state.calls.place(context.index))
        }
    }

    /// Takes the locks of an unchecked call from another process, if they are free. Otherwise the call waits for them
    /// itself. Nil for other calls, and for one whose look-up may need the locks.
    private func earlyLocks(of attempt: AgentLoop.PlannedCall, _ order: CallOrder) -> (
        @Sendable () async -> KeptLease?
    )? {
        let context: ToolContext = attempt.context
        guard context.access != nil, context.keptLease == nil, order.tool.effect != .pure,
            order.tool.rules.mayOutliveAttempt, order.lookUp == nil, let cluster = order.tool.lockNodes ?? host.nodes,
            cluster.hasMajority, let names = names(of: context.index, order), !names.locked.isEmpty, !names.needsCheck
        else { return nil }
        return { [locks = host.locks, place = state.calls.place(context.index)] in
            try? await locks.acquire(names.locked, for: place) { () async throws(LockError) -> KeptLease in
                try await KeptLease(
                    names.locked.sorted(), on: cluster, as: context.idempotencyKey, wait: .none, makesClaims: false,
                    defersRelease: true)
            }
        }
    }
}
