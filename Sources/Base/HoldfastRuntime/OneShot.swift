public import Synchronization

/// A value that arrives once, for one waiting task. The first value counts, and later ones are ignored.
///
/// Every reply of Redis passes through one, so other modules may specialise its code.
@usableFromInline
package final class OneShot<Value: Sendable>: Sendable {
    @usableFromInline
    enum State: Sendable {
        case empty
        case waiting(CheckedContinuation<Value, Never>)
        case resolved(Value)
    }

    @usableFromInline let state: Mutex<State>

    @inlinable
    package init() { state = Mutex(.empty) }

    /// - Returns: whether this is the value that the waiting task gets.
    @inlinable @discardableResult
    package func resolve(_ value: Value) -> Bool {
        let (isFirst, waiter) = state.withLock { state -> (Bool, CheckedContinuation<Value, Never>?) in
            if case .resolved = state { return (false, nil) }
            defer { state = .resolved(value) }
            if case .waiting(let waiter) = state { return (true, waiter) }
            return (true, nil)
        }
        waiter?.resume(returning: value)
        return isFirst
    }

    /// Waits for the value.
    /// - Parameter onCancel: Called when the waiting task is cancelled. The wait ends only when there is a value, so
    ///   resolve it here to end the wait at once.
    /// - Precondition: No other task waits.
    @inlinable
    package func value(onCancel: @Sendable () -> Void = {}) async -> Value {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let known: Value? = state.withLock { state in
                    switch state {
                    case .empty:
                        state = .waiting(continuation)
                        return nil
                    case .resolved(let value): return value
                    case .waiting: preconditionFailure("one task waits for a one-shot value")
                    }
                }
                if let known { continuation.resume(returning: known) }
            }
        } onCancel: {
            onCancel()
        }
    }
}
