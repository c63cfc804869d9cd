import HoldfastRuntime
import Synchronization

/// Background tasks with one owner. Each is forgotten when it ends.
final class OwnedTasks: Sendable {
    private struct State {
        var last = 0
        /// Nil for a moment, while a task starts.
        var tasks: [Int: OwnedTask?] = [:]
        var isEnded = false
    }

    private let limit: Int
    private let runtime: any Runtime
    private let state = Mutex(State())

    /// - Parameter limit: The most tasks at once.
    init(limit: Int, runtime: any Runtime) {
        self.limit = limit
        self.runtime = runtime
    }

    /// - Returns: Whether the task was started. It is not if there are too many, or after the end.
    func start(_ body: @escaping @Sendable () async -> Void) -> Bool {
        let free = state.withLock { state -> Int? in
            guard !state.isEnded, state.tasks.count < limit else { return nil }
            state.last += 1
            state.tasks[state.last] = .some(nil)
            return state.last
        }
        guard let number = free else { return false }
        let task = runtime.own { [self] in
            await body()
            state.withLock { _ = $0.tasks.removeValue(forKey: number) }
        }
        let isLate = state.withLock { state in
            // It may have ended already.
            if state.tasks[number] != nil { state.tasks[number] = .some(task) }
            return state.isEnded
        }
        if isLate { task.cancel() }
        return true
    }

    /// Cancels all tasks and waits for their ends.
    func end() async {
        let tasks = state.withLock { state in
            state.isEnded = true
            return state.tasks.values.compactMap { $0 }
        }
        for task in tasks { task.cancel() }
        for task in tasks { await task.end() }
    }
}
