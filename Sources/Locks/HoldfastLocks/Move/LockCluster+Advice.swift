import HoldfastRedis
import HoldfastRuntime

extension LockCluster {
    /// Adds what to do about nodes that will never vote for this client, as after a move of the locks. A node that has
    /// just refused for the first time is still being checked, so this waits for that.
    func explain(_ error: LockError) async -> LockError {
        guard case .unavailable(let name, var outcomes) = error, nodeAdmitter != nil else { return error }
        let deadline = runtime.now.advanced(by: configuration.nodeTimeout)
        for node in nodes where outcomes[node.index] == .notAdmitted {
            while node.current == .unknown, node.connectionError == nil, runtime.now < deadline {
                guard (try? await runtime.sleep(for: .milliseconds(2))) != nil else { return error }
            }
            switch node.current {
            case .retired, .foreign, .superseded:
                let reason = standings[node.index].reason
                outcomes[node.index] = .failed(RedisError(.server, .answered, reason, server: node.client.server))
            case .unknown, .voting, .waiting: break
            }
        }
        return .unavailable(name: name, nodes: outcomes)
    }
}
