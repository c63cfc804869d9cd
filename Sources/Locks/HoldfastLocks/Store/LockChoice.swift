package import HoldfastRedis

/// The lock nodes that a store works with. Processes with different lock nodes would not exclude each other, so the
/// store records the first choice, and every process checks it.
package enum LockChoice: Sendable, Hashable {
    /// The store is its own lock node.
    case store
    case nodes(id: String, servers: String)
    /// A move has begun, and nobody grants locks.
    case moving

    init(_ name: String, servers: String?) {
        switch ChoiceWord(rawValue: name) {
        case .store: self = .store
        case .moving: self = .moving
        case nil: self = .nodes(id: name, servers: servers ?? "")
        }
    }

    /// - Returns: nil if nobody has chosen yet.
    package static func read(from store: RedisClient, prefix: String = "holdfast:") async throws(RedisError)
        -> LockChoice?
    {
        let key: RedisArgument = LockKeys(prefix: store.configuration.key(prefix)).choice
        let command = RedisCommand("HMGET", key, ChoiceField.nodes.argument, ChoiceField.servers.argument).idempotent
        var fields: [RedisReply] = try await store.send(command.splitTolerant).array ?? []
        // Idle clients read this too, and only a choice that seems absent may be on another shard.
        if fields.first?.text == nil, store.configuration.partition != nil {
            fields = try await store.send(command).array ?? []
        }
        return fields.first?.text.map { LockChoice($0, servers: fields.last?.text) }
    }

    /// The message for a process that would use other lock nodes.
    package var refusal: String {
        switch self {
        case .store:
            "the store is its own lock node, so locks on other nodes would exclude nobody: leave HOLDFAST_NODES out, "
                + "or move the locks with 'holdfast cluster move'"
        case .nodes(_, let servers):
            "the store works with the lock cluster that was set up on \(servers), so other locks would exclude nobody: "
                + "name its nodes in HOLDFAST_NODES, or move the locks with 'holdfast cluster move'"
        case .moving: "the store's locks are being moved; if 'holdfast cluster move' was interrupted, run it again"
        }
    }
}
