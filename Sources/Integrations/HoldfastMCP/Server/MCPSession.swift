import HoldfastAgents
import HoldfastRuntime
import Synchronization

/// A client over HTTP, its locks and its open calls.
final class MCPSession: Sendable {
    private struct State {
        var used: Instant
        /// Each call ends early when its signal is given.
        var calls: [JSONValue: OneShot<Void>] = [:]
        var open = 0
    }

    let caller: String
    private let tools: HoldfastTools
    private let server: MCPServer
    private let runtime: any Runtime
    private let state: Mutex<State>

    init(caller: String, version: String, tools: HoldfastTools, runtime: any Runtime) throws(ToolSet.Mistake) {
        self.caller = caller
        self.tools = tools
        self.runtime = runtime
        server = try MCPServer(
            name: "holdfast", version: version, instructions: HoldfastTools.instructions, tools: tools.all,
            runtime: runtime)
        state = Mutex(State(used: runtime.now))
    }

    /// - Returns: nil for a message that needs no answer.
    func answer(_ message: RPCMessage, check: MCPServer.Check?) async -> RPCMessage? {
        switch message {
        case .request(let id, _, _): return await call(id, message, check)
        case .notification("notifications/cancelled", let parameters):
            if let id = parameters["requestId"] { state.withLock { $0.calls[id] }?.resolve(()) }
            return nil
        case .notification, .response: return nil
        }
    }

    private func call(_ id: JSONValue, _ message: RPCMessage, _ check: MCPServer.Check?) async -> RPCMessage {
        let cancellation = OneShot<Void>()
        let isFree = state.withLock { state in
            guard state.open < MCPServer.openCalls else { return false }
            state.open += 1
            // Clients without a session may use the same ids at the same time. They cancel by closing the connection.
            if state.calls[id] == nil { state.calls[id] = cancellation }
            return true
        }
        guard isFree else {
            let text = "\(MCPServer.openCalls) calls are open: wait for one of them"
            return .response(id: id, .failure(RPCError(.internalError, text)))
        }
        let answer = await server.answer(message, until: cancellation, check: check)
        state.withLock { state in
            state.open -= 1
            state.used = runtime.now
            if state.calls[id] === cancellation { state.calls[id] = nil }
        }
        return answer ?? .response(id: id, .failure(RPCError(.internalError, "the call was cancelled")))
    }

    func isIdle(for silence: Duration, at now: Instant) -> Bool {
        let isSilent = state.withLock { $0.open == 0 && $0.used.duration(to: now) > silence }
        return isSilent && !tools.holdsLocks
    }

    /// Releases the client's locks.
    func close() async { await tools.close() }
}
