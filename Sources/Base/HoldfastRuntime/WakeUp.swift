import Synchronization

/// Wakes one waiting task. A signal that comes while no task waits is kept, once, for the next wait.
package final class WakeUp: Sendable {
    private struct State {
        var isSignalled = false
        /// The number of the latest wait: what ends an earlier one must not end this one.
        var wait = 0
        /// Whether the latest wait has ended without a signal.
        var isOver = false
        var waiter: CheckedContinuation<Void, Never>?
    }

    private let state = Mutex(State())

    package init() {}

    package func signal() {
        resume { $0.isSignalled = true }
    }

    /// Forgets a signal that no task has waited for.
    package func reset() { state.withLock { $0.isSignalled = false } }

    /// Waits for a signal, and uses it up. A cancelled task stops waiting at once.
    /// - Parameter startTimer: Sets a time limit, if there is one. It receives the function that ends this wait.
    /// - Returns: Whether there was a signal.
    /// - Precondition: No other task waits.
    @discardableResult
    package func wait(startTimer: (_ end: @escaping @Sendable () -> Void) -> Void = { _ in }) async -> Bool {
        let wait = state.withLock { state in
            state.wait += 1
            state.isOver = false
            return state.wait
        }
        startTimer { self.end(wait) }
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let isReady = state.withLock { state in
                    if state.isSignalled || state.isOver { return true }
                    precondition(state.waiter == nil, "a wake-up wakes one task")
                    state.waiter = continuation
                    return false
                }
                if isReady { continuation.resume() }
            }
        } onCancel: {
            end(wait)
        }
        return state.withLock { state in
            defer { state.isSignalled = false }
            return state.isSignalled
        }
    }

    /// Waits for a signal until `deadline`, or without a limit if it is nil.
    package func wait(until deadline: Instant?, _ runtime: any Runtime) async {
        guard let deadline else {
            await wait()
            return
        }
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await self.wait() }
            group.addTask { try? await runtime.sleep(until: deadline) }
            await group.next()
            group.cancelAll()
        }
    }

    private func end(_ wait: Int) {
        resume { if $0.wait == wait { $0.isOver = true } }
    }

    private func resume(after change: (inout State) -> Void) {
        let waiter = state.withLock { state -> CheckedContinuation<Void, Never>? in
            change(&state)
            return state.isSignalled || state.isOver ? state.waiter.take() : nil
        }
        waiter?.resume()
    }
}
