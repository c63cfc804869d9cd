import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

extension LockCluster {
    /// Takes a lock from a holder that hangs but goes on renewing it.
    ///
    /// The holder's next renewal fails. The lock is free only when its present lease has ended, so two clients never
    /// believe at the same time that they hold it. Repeating the call does no harm.
    /// - Parameter owner: The ``HeldLock/owner`` to revoke; nil for the present writer, or for all present readers.
    /// - Returns: The revoked holds; ``HeldLock/remaining`` says when each ends. Empty if there was no such holder.
    /// - Throws: ``LockError/unavailable(name:nodes:)`` if too few nodes confirm it. The holder may then keep the lock.
    public func revoke(_ name: LockName, owner: String? = nil) async throws(LockError) -> [HeldLock] {
        try await awaitStore(for: name.text, ttl: .zero, wait: .none, isDurable: false)
        var wanted: Set<String>? = owner.map { [HeldLock.withoutRevokedMark($0)] }
        var outcomes: [NodeOutcome] = []
        // A node may be taken for a moment by another client's attempt.
        for _ in 0..<3 {
            let holds: [HeldLock] = try await holds(of: name, by: wanted)
            guard let largest = holds.flatMap(\.holdings).map({ $0.counter ?? FencingToken(rawValue: 0) }).max() else {
                return []
            }
            let owners: Set<String> = Set(holds.map { HeldLock.withoutRevokedMark($0.owner) })
            wanted = owners
            outcomes = await revoke(name, of: owners, above: largest)
            // The nodes that are left are no majority.
            if outcomes.count(where: { $0 == .lostHold }) > quorum.tolerated {
                return await holders(of: name, withWaiters: false).locks.filter {
                    $0.isRevoked && owners.contains(HeldLock.withoutRevokedMark($0.owner))
                }
            }
        }
        throw .unavailable(name: name.text, nodes: outcomes)
    }

    /// The holds of the owners that may have a majority, revoked or not.
    private func holds(of name: LockName, by wanted: Set<String>?) async throws(LockError) -> [HeldLock] {
        let seen: HeldLocks = await holders(of: name, withWaiters: false)
        guard seen.sawMajority else { throw report(for: name.text) }
        let silent: Int = seen.nodes.count { $0.failure != nil }
        return Dictionary(grouping: seen.locks) { HeldLock.withoutRevokedMark($0.owner) }
            .filter { owner, holds in
                wanted?.contains(owner) != false && holds.flatMap(\.holdings).count + silent >= quorum.majority
            }
            .values.flatMap(\.self)
    }

    /// - Returns: ``NodeOutcome/lostHold`` for each node that renews none of the owners any more.
    private func revoke(_ name: LockName, of owners: Set<String>, above token: FencingToken) async -> [NodeOutcome] {
        let arguments: [RedisArgument] = [RedisArgument(token.next.rawValue)] + owners.map { RedisArgument($0) }
        let results = await NodeClients(all: nodes.map(\.client)).onAll { [keys] _, client throws(RedisError) in
            try await client.run(
                LockScripts.revoke, keys: [keys.owner(name), keys.counter(name), keys.node],
                arguments: arguments + [RedisArgument(try client.serverInfo().runID)])
        }
        return zip(nodes, results).map { node, result in
            // A superseded server does not know that its vote no longer counts.
            if node.current == .superseded { return .notAdmitted }
            return switch result {
            case .success(let reply) where reply.integer != nil: .lostHold
            case .success(let reply):
                reply.array?.first?.integer == LockReply.mayNotVote.rawValue ? .notAdmitted : .held(remaining: nil)
            case .failure(let error): NodeReply.error(error).refusal
            }
        }
    }
}

extension HeldLock {
    /// Whether an operator has revoked it. It is listed until its lease ends.
    public var isRevoked: Bool { owner.hasPrefix(LockScripts.revokedMark) }

    fileprivate static func withoutRevokedMark(_ owner: String) -> String {
        owner.hasPrefix(LockScripts.revokedMark) ? String(owner.dropFirst(LockScripts.revokedMark.count)) : owner
    }
}
