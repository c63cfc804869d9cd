public import HoldfastRuntime

extension ProcessIdentity {
    /// Asks the process to end, and kills it after `grace`. Returns when it has ended. A stopped process is resumed, so
    /// that it can end. Cancelling the caller has no effect, because this is clean-up.
    public func terminate(grace: Duration, runtime: any Runtime = LiveRuntime()) async {
        signal(.terminate)
        signal(.resume)
        await awaitEnd(within: grace, runtime, force: { signal(.kill) }, wait: { _ = try? await waitForEnd() })
    }
}

/// Calls `force` if `wait` has not returned after `grace`. The caller's cancellation reaches neither.
func awaitEnd<End: Sendable>(
    within grace: Duration, _ runtime: any Runtime, force: @escaping @Sendable () -> Void,
    wait: @escaping @Sendable () async -> End
) async -> End {
    await Task {  // tidy:allow seam because clean-up is shielded from the caller's cancellation
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                try? await runtime.sleep(for: grace)
                if !Task.isCancelled { force() }
            }
            defer { group.cancelAll() }
            return await wait()
        }
    }.value
}
