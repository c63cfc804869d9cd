package import HoldfastRuntime

extension WakeUp {
    /// Waits for a signal, at most `limit` if there is one. The strand's timer needs no task, so a wait stays cheap.
    /// - Returns: Whether there was a signal.
    @discardableResult
    package func wait(atMost limit: Duration?, _ strand: any Strand) async -> Bool {
        guard let limit else { return await wait() }
        var timer: (any StrandTimer)?
        let isSignalled = await wait { end in timer = strand.schedule(after: limit, end) }
        timer?.cancel()
        return isSignalled
    }
}
