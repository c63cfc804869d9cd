/// A background task with an owner. The owner keeps this object and ends the task with ``end()``.
public final class OwnedTask: Sendable {
    private let task: Task<Void, Never>

    init(_ task: Task<Void, Never>) { self.task = task }

    /// Asks the task to stop, and returns immediately.
    public func cancel() { task.cancel() }

    /// Asks the task to stop, and waits until it has stopped.
    public func end() async {
        task.cancel()
        await task.value
    }

    deinit { task.cancel() }
}

extension Runtime {
    /// Runs `body` to its end even if the caller is cancelled. Use it for work that must not be interrupted halfway.
    public func shielded<Value: Sendable>(
        _ body: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        // Waiting for another task's value does not pass a cancellation on to it.
        try await Task(operation: body).value
    }

    /// Starts a task that outlives the caller's scope, for a service that an object owns. It runs on `executor` if one
    /// is given.
    public func own(
        on executor: (any TaskExecutor)? = nil, _ body: @escaping @Sendable () async -> Void
    ) -> OwnedTask {
        OwnedTask(Task(executorPreference: executor, operation: body))
    }
}
