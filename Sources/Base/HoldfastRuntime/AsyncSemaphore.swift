import Synchronization

/// Lets a number of tasks through at a time. The others wait in the order in which they came.
package final class AsyncSemaphore: Sendable {
    private struct State {
        var permits: Int
        var waiters: [(ticket: UInt64, continuation: CheckedContinuation<Bool, Never>)] = []
    }

    private let state: Mutex<State>
    private let tickets: Atomic<UInt64> = Atomic(0)

    package init(permits: Int = 1) { state = Mutex(State(permits: permits)) }

    /// Waits for a permit, also if the task is cancelled. ``signal()`` gives it back.
    package func wait() async { _ = await wait(ticket: 0, isCancellable: false) }

    /// Waits for a permit.
    /// - Returns: false if the task was cancelled first. Then it has no permit.
    package func waitUnlessCancelled() async -> Bool {
        let ticket: UInt64 = tickets.add(1, ordering: .relaxed).newValue
        return await withTaskCancellationHandler {
            await wait(ticket: ticket, isCancellable: true)
        } onCancel: {
            let waiter: CheckedContinuation<Bool, Never>? = state.withLock { state in
                state.waiters.firstIndex { $0.ticket == ticket }.map { state.waiters.remove(at: $0).continuation }
            }
            waiter?.resume(returning: false)
        }
    }

    package func signal() {
        let next: CheckedContinuation<Bool, Never>? = state.withLock { state in
            if !state.waiters.isEmpty { return state.waiters.removeFirst().continuation }
            state.permits += 1
            return nil
        }
        next?.resume(returning: true)
    }

    /// Runs `body` with a permit, also if the task is cancelled.
    package func withPermit<Value, Failure>(
        _ body: () async throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        await wait()
        defer { signal() }
        return try await body()
    }

    private func wait(ticket: UInt64, isCancellable: Bool) async -> Bool {
        await withCheckedContinuation { continuation in
            let answer: Bool? = state.withLock { state in
                if isCancellable, Task.isCancelled { return false }
                if state.permits == 0 {
                    state.waiters.append((ticket, continuation))
                    return nil
                }
                state.permits -= 1
                return true
            }
            if let answer { continuation.resume(returning: answer) }
        }
    }
}
