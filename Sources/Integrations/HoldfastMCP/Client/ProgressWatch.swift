import HoldfastAgents
import HoldfastRuntime
import Synchronization

/// Ends the calls for which a server reports no progress.
final class ProgressWatch: Sendable {
    private struct State {
        var lastToken: Int64 = 0
        /// For each open call, the time of its start or of its last report.
        var heard: [Int64: Instant] = [:]
    }

    private let runtime: any Runtime
    private let state: Mutex<State> = Mutex(State())

    init(_ runtime: any Runtime) { self.runtime = runtime }

    /// - Parameter parameters: Those of a `notifications/progress`.
    func receive(_ parameters: JSONValue) {
        guard let token = parameters["progressToken"]?.integer else { return }
        state.withLock { if $0.heard[token] != nil { $0.heard[token] = runtime.now } }
    }

    /// Runs a call, and cancels it after `silence` without a report.
    /// - Parameter call: Gets the token that the server's reports will have.
    func run(
        silence: Duration, _ call: @escaping @Sendable (JSONValue) async throws(MCPError) -> JSONValue
    ) async throws(MCPError) -> JSONValue {
        let token: Int64 = state.withLock { state in
            state.lastToken += 1
            state.heard[state.lastToken] = runtime.now
            return state.lastToken
        }
        defer { state.withLock { $0.heard[token] = nil } }
        let result: Result<JSONValue, MCPError> = await withTaskGroup(of: Result<JSONValue, MCPError>?.self) { group in
            group.addTask {
                do throws(MCPError) { return .success(try await call(.integer(token))) } catch {
                    return .failure(error)
                }
            }
            group.addTask { [self] in
                while let end = state.withLock({ $0.heard[token]?.advanced(by: silence) }), runtime.now < end {
                    do { try await runtime.sleep(until: end) } catch { return nil }
                }
                return .failure(MCPError(.timedOut, "no answer and no progress within \(silence)", mayHaveActed: true))
            }
            defer { group.cancelAll() }
            for await case let first? in group { return first }
            preconditionFailure("a call has a result")
        }
        return try result.get()
    }
}
