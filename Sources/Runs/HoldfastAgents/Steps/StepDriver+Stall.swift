import HoldfastRedis
import HoldfastRuntime

/// Shows a replay that waits for its code as a wait.
extension StepDriver {
    /// After so long, a check gives up, and a cancellation no longer waits for the code.
    private static let longestStall: Duration = .seconds(60)

    /// - Parameter step: Describes the step that the code has not asked for.
    mutating func reportStall(before step: String, _ length: Duration) async throws(Halt) {
        let reason: String =
            "the replay has waited for \(length.components.seconds) s, because the code has not asked for \(step). "
            + "It is busy or waits outside of a step, as in asyncio.sleep, or it no longer has that step"
        if isCheck {
            if length >= Self.longestStall { throw .changed(.wrongState(reason)) }
            return
        }
        // The run goes on without this notice, and the next look makes up for one that has failed.
        let key: RedisArgument = RedisArgument(executor.store.stallKey(of: executor.run))
        _ = try? await executor.store.send(RedisCommand("SET", key, RedisArgument(reason), "PX", 3000))
        guard length >= Self.longestStall else { return }
        executor.apply((try? await executor.journal.poll()) ?? [])
        guard let cancellation = executor.state.calls.cancellation, knowsUndos else { return }
        leftOut.append("any steps that clean up after \(step), which the code has not reached")
        throw .cancelled(cancellation)
    }
}

extension AgentRuns {
    /// Says why the replay of a running run gets no further; nil if it does.
    package func stall(of run: String) async throws(RunError) -> String? {
        let part: RunStore = try await store.holding(run)
        return try await part.send(RedisCommand("GET", RedisArgument(part.stallKey(of: run)))).text
    }
}

extension RunStore {
    fileprivate func stallKey(of run: String) -> String { key(.stall, run) }
}
