import HoldfastAgents
import HoldfastLocks
import HoldfastWorkflows

/// The observers of an election. A candidate asks for a lock.
extension BridgeSession {
    func leader(_ fields: Fields) async throws -> JSONValue {
        Self.json(of: try await election(fields).leader())
    }

    /// Waits for a leader other than the one that the client knows. The client asks for each change, so no events pile
    /// up while it is busy.
    func nextLeader(_ fields: Fields) async throws -> JSONValue {
        let known: Int64? = try fields.optionalInteger("term")
        for await leader in try await election(fields).changes() {
            guard let known else { return Self.json(of: leader) }
            // A node that answers late may still report an earlier term.
            let isNews: Bool = leader.map { $0.term.rawValue > known } ?? (known != 0)
            if isNews { return Self.json(of: leader) }
        }
        throw CancellationError()
    }

    private func election(_ fields: Fields) async throws -> Election {
        let name: LockName = try LockName(try fields.text("name"))
        if fields.flag("in_workflow") { throw WorkflowRefusal.election.error(for: name) }
        return Election(name, on: try await servers.locks())
    }

    private static func json(of leader: Leader?) -> JSONValue {
        guard let leader else { return .null }
        return ["candidate": .string(leader.candidate), "term": .integer(leader.term.rawValue)]
    }
}
