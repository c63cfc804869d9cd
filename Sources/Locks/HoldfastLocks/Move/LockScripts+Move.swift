import HoldfastRedis

/// The steps of a ``LockMove`` at the old and the new lock nodes. `docs/model/move.pml` checks them.
extension LockScripts {
    enum Retire: String, ScriptParameter { case run, cluster, nodes, index, maximumTTL, advice }

    /// Takes a node out of its cluster for good. Releases still work, and the high-water mark stays.
    ///
    /// Clients before 0.7.0 do not know the fields of a retirement. So the node also gets a cluster id that no other
    /// node has. They refuse such a node, and print that id, which therefore holds the advice. A single node would be
    /// its own majority, so it gets another size as well.
    ///
    /// KEYS: node.
    /// ARGV: run id, the cluster's id, its size, the node's index, the maximum TTL in ms, what clients should do.
    /// Returns: 1 retired, now or before; 0 it belongs to another cluster, or is another incarnation.
    /// Atomic: the node grants and renews nothing afterwards, and no client admits it again.
    static let retire: RedisScript = RedisScript(
        name: "retire", needsRunID: true, names: names(with: Retire.self) + keysOfNode,
        """
        if string.match(redis.call('INFO', 'server'), 'run_id:(%x+)') ~= $arg.run then return 0 end
        local node = redis.call('HMGET', $key.node, $list(node: $nodeField.cluster, $nodeField.vote, $
          $nodeField.retired))
        if ($node.retired or $node.cluster or $arg.cluster) ~= $arg.cluster then return 0 end
        local vote = $node.vote or $vote.format(0, 0, 0)
        if not $node.retired then redis.call('HSET', $key.node, $nodeField.lastVoter, $vote.voter) end
        redis.call('HSET', $key.node, $nodeField.vote, $vote.withoutVoter, $nodeField.retired, $arg.cluster,
            $nodeField.advice, $arg.advice, $nodeField.index, $arg.index, $nodeField.maximumTTL, $arg.maximumTTL,
            $nodeField.cluster, $arg.cluster .. '/' .. $arg.index .. ' (' .. $arg.advice .. ')',
            $nodeField.nodes, $arg.nodes == '1' and 0 or $arg.nodes)
        redis.call('HDEL', $key.node, $nodeField.durable, $nodeField.prepared)
        return 1
        """)

    /// Makes a node that is retired, or has never voted, a voter of the new cluster. It never votes there below the
    /// floor, as it would between the two phases of an initialisation.
    ///
    /// KEYS: node.
    /// ARGV: those of ``admit``.
    /// Returns: 1 it votes; 0 it belongs to a cluster, or is another incarnation.
    /// Atomic: of two moves only one gets the node.
    static let join: RedisScript = RedisScript(
        name: "join", needsRunID: true, names: names(with: Admit.self) + keysOfNode,
        """
        if string.match(redis.call('INFO', 'server'), 'run_id:(%x+)') ~= $arg.run then return 0 end
        local node = redis.call('HMGET', $key.node, $list(node: $nodeField.vote, $nodeField.retired))
        if $node.vote and not $node.retired then return 0 end
        local stored = $node.vote
        \(writeAdmission)
        redis.call('DEL', $key.epoch)
        return 1
        """)
}
