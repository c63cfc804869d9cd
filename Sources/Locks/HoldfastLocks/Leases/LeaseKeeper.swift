import HoldfastRuntime
import Synchronization

/// Keeps a lease while a task runs under it: renews the lease, and cancels the task when the lease is lost.
///
/// Most locks are released long before their first renewal. So the task that renews is started only when it has
/// something to do; until then there is just a time limit.
final class LeaseKeeper: Expiring {
    private struct State {
        /// Nil when the task has ended.
        var body: Body?
        /// Nil until the time limit has ended.
        var renewal: OwnedTask?
    }

    /// The task that runs under the lease.
    private struct Body: @unchecked Sendable {
        // @unchecked: any thread may cancel a task that has not ended. It is forgotten, under the lock, before it ends.
        let task: UnsafeCurrentTask
    }

    private let state = Mutex(State())
    private let renewer: LeaseRenewer
    private let deadlines: RoundDeadlines
    private let runtime: any Runtime

    init(_ renewer: LeaseRenewer, _ deadlines: RoundDeadlines, _ runtime: any Runtime) {
        self.renewer = renewer
        self.deadlines = deadlines
        self.runtime = runtime
    }

    /// Runs `body` under the lease. The current task is cancelled when the lease is lost, so it should be a task for
    /// `body` alone.
    func run<Value>(_ body: () async -> Value) async -> Value {
        withUnsafeCurrentTask { task in state.withLock { $0.body = task.map(Body.init) } }
        let limit = deadlines.add(self, after: runtime.now.duration(to: renewer.due))
        let value = await body()
        let renewal = state.withLock { state in
            state.body = nil
            return state.renewal.take()
        }
        if let renewal { await renewal.end() } else { deadlines.strike(limit) }
        return value
    }

    func timeIsUp(at limit: RoundDeadlines.Place) {
        let isNeeded = state.withLock { state in
            // Otherwise `run` strikes the limit out.
            guard state.body != nil else { return false }
            state.renewal = runtime.own {
                await self.renewer.run()
                self.state.withLock { $0.body?.task.cancel() }
            }
            return true
        }
        if isNeeded { deadlines.strike(limit) }
    }
}
