import HoldfastRuntime

extension Runtime {
    /// Runs `body`, and cancels it when the time has passed. Returns when `body` has returned.
    /// - Throws: `timedOut` in place of `cancelled` if the time was the reason.
    func within<Value: Sendable>(
        _ limit: Duration, _ body: @escaping @Sendable () async throws(MCPError) -> Value
    ) async throws(MCPError) -> Value {
        let raced = await race(until: now.advanced(by: limit)) { () async -> Result<Value, MCPError> in
            do throws(MCPError) { return .success(try await body()) } catch { return .failure(error) }
        }
        if raced.isLate, case .failure(let error) = raced.value, error.kind == .cancelled {
            throw MCPError(.timedOut, "no answer within \(limit)", mayHaveActed: error.mayHaveActed)
        }
        return try raced.value.get()
    }
}
