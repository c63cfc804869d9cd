import HoldfastRuntime
import Synchronization

/// The executions that a worker, or a caller that executes its own run, keeps while their runs wait. At a bound, those
/// that have waited longest are released.
final class KeptExecutions: Sendable {
    private struct Entry {
        let execution: KeptExecution
        /// That of the activation which has added the entry.
        let owner: String
        /// Set once the execution is idle.
        var idle: (number: Int, bytes: Int)?
    }

    private struct State {
        var entries: [String: Entry] = [:]
        var lastNumber: Int = 0
        var idleCount: Int = 0
        var idleBytes: Int = 0

        mutating func remove(_ run: String) -> KeptExecution? {
            guard let entry = entries.removeValue(forKey: run) else { return nil }
            if let idle = entry.idle { (idleCount, idleBytes) = (idleCount - 1, idleBytes - idle.bytes) }
            return entry.execution
        }
    }

    /// Blocking code in Python needs a thread for each.
    private static let mostExecutions: Int = 1000
    private static let mostBytes: Int = 128 << 20

    let lane: Lane
    private let state: Mutex<State> = Mutex(State())

    init(lane: String) { self.lane = Lane(lane) }

    /// Gives the caller a run's execution, which it must resume or release.
    func take(_ run: String) -> KeptExecution? { state.withLock { $0.remove(run) } }

    /// Keeps an execution if it is idle after `body`, which starts or resumes it. It has its entry before that, because
    /// the run's next job may begin before this one has ended.
    func keeping<Exit>(
        _ execution: KeptExecution, for owner: LeaseHolder, _ body: () async throws(RunError) -> Exit
    ) async throws(RunError) -> Exit {
        let (run, name): (String, String) = (execution.run, owner.activation.execution)
        let displaced: KeptExecution? = state.withLock { state in
            defer { state.entries[run] = Entry(execution: execution, owner: name) }
            return state.remove(run)
        }
        await displaced?.release()
        let result: Result<Exit, RunError>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        for surplus in settle(execution, of: name) { await surplus.release() }
        return try result.get()
    }

    /// - Returns: whether there was an execution.
    @discardableResult
    func releaseAll() async -> Bool {
        let all: [KeptExecution] = state.withLock { exchange(&$0, with: State()) }.entries.values.map(\.execution)
        _ = await all.concurrentMap { await $0.release() }
        return !all.isEmpty
    }

    /// - Returns: the executions beyond the bounds.
    private func settle(_ execution: KeptExecution, of owner: String) -> [KeptExecution] {
        state.withLock { state in
            guard let entry = state.entries[execution.run], entry.execution === execution, entry.owner == owner else {
                return []
            }
            guard let bytes = execution.idleBytes, bytes <= Self.mostBytes else {
                return state.remove(execution.run).map { [$0] } ?? []
            }
            state.lastNumber += 1
            state.entries[execution.run]?.idle = (state.lastNumber, bytes)
            (state.idleCount, state.idleBytes) = (state.idleCount + 1, state.idleBytes + bytes)
            var surplus: [KeptExecution] = []
            while state.idleCount > Self.mostExecutions || state.idleBytes > Self.mostBytes,
                let oldest = state.entries.min(by: { $0.value.idle?.number ?? .max < $1.value.idle?.number ?? .max }),
                let removed = state.remove(oldest.key)
            {
                surplus.append(removed)
            }
            return surplus
        }
    }
}
