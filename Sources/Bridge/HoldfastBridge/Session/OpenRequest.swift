import HoldfastLocks
import HoldfastRuntime
import HoldfastWorkflows
import Synchronization

/// A request that has no reply yet.
final class OpenRequest: Sendable {
    private struct State {
        var task: OwnedTask?
        var lease: Lease?
        var worker: ClientWorker?
        var longestPause: Duration?
        var isExpired: Bool = false
        var isStopped: Bool = false
        var isAbandoned: Bool = false
    }

    let id: Int64
    let fields: Fields
    private let stopping: OneShot<Void> = OneShot()
    private let givingUp: OneShot<Void> = OneShot()
    private let state: Mutex<State> = Mutex(State())

    init(id: Int64, _ fields: Fields) { (self.id, self.fields) = (id, fields) }

    /// The lease of a lock that this request holds.
    var lease: Lease? { state.withLock { $0.lease } }
    /// Set for a request `serve`.
    var worker: ClientWorker? {
        get { state.withLock { $0.worker } }
        set { state.withLock { $0.worker = newValue } }
    }
    /// Whether it was cancelled because the client was paused for too long.
    var isExpired: Bool { state.withLock { $0.isExpired } }

    func start(on executor: any TaskExecutor, _ runtime: any Runtime, _ body: @escaping @Sendable () async -> Void) {
        state.withLock { $0.task = runtime.own(on: executor, body) }
    }

    /// From now on the request holds something that a client loses if it is paused for `span`.
    func hold(for span: Duration, _ lease: Lease? = nil) {
        state.withLock { ($0.longestPause, $0.lease) = (span, lease) }
    }

    func clientIsPaused(for span: Duration) {
        let expires: Bool = state.withLock { state in
            if let longest = state.longestPause, span >= longest { state.isExpired = true }
            return state.isExpired
        }
        if expires { cancel() }
    }

    var isStopped: Bool { state.withLock { $0.isStopped } }

    func stop() {
        state.withLock { $0.isStopped = true }
        stopping.resolve(())
        givingUp.resolve(())
    }

    /// Returns when the client asks for an orderly end, or the task is cancelled.
    func stopped() async { await stopping.value { stopping.resolve(()) } }

    /// Returns after ``stop()`` or ``cancel()``. The loss of a lease, which cancels only the waiting task, does not end
    /// the wait.
    func givenUp() async { await givingUp.value() }

    func cancel() {
        state.withLock { $0.task }?.cancel()
        givingUp.resolve(())
    }

    /// Whether the client has gone without asking for the request's end, as a process does that is killed.
    var isAbandoned: Bool { state.withLock { $0.isAbandoned } }

    func abandon() {
        state.withLock { $0.isAbandoned = !$0.isStopped }
        cancel()
    }

    func end() async { await state.withLock { $0.task }?.end() }
}
