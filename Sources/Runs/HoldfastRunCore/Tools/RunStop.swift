package import HoldfastRuntime
import Synchronization

/// Tells the parts of one execution that its run was cancelled, before they would next read the journal.
package final class RunStop: Sendable {
    private let listeners: Mutex<[WakeUp]?>
    private let own: WakeUp = WakeUp()

    package init() { listeners = Mutex([own]) }

    package var isRequested: Bool { listeners.withLock { $0 == nil } }

    package func request() { for listener in listeners.withLock({ $0.take() }) ?? [] { listener.signal() } }

    /// Signals `listener` at the request, or now if that has come.
    package func notify(_ listener: WakeUp) {
        if listeners.withLock({ $0?.append(listener) == nil }) { listener.signal() }
    }

    /// Returns at the request, or when the task is cancelled. Only one task may wait.
    package func wait() async { if !isRequested { await own.wait() } }
}
