import HoldfastRedis

/// The steps of a ``LockMove`` at the old and the new lock nodes. `docs/model/move.pml` checks them.
extension LockScripts {
    enum Invite: String, ScriptParameter { case invitation }

    static let invite: RedisScript = .init(
        name: "invite", needsRunID: true, names: names(with: Invite.self) + keysOfNode,
        contract: """
            Leaves an `Invitation` on a new node. It changes nothing else, so the node may be one of the old ones.

            KEYS: node.
            ARGV: the invitation.
            Returns: the server's run id.
            Atomic: the invitations of two moves are both kept.
            """,
        """
        local earlier = redis.call('HGET', $key.node, $nodeField.invitations) or ''
        redis.call('HSET', $key.node, $nodeField.invitations, earlier .. ' ' .. $arg.invitation)
        return string.match(redis.call('INFO', 'server'), 'run_id:(%x+)')
        """)

    enum Retire: String, ScriptParameter { case run, cluster, nodes, index, maximumTTL, advice }

    static let retire: RedisScript = .init(
        name: "retire", needsRunID: true, names: names(with: Retire.self) + keysOfNode,
        contract: """
            Takes a node out of its cluster for good. Releases still work, and the high-water mark stays.

            Its cluster id becomes empty, so it is neither blank nor in any cluster. A single node also gets the size 0,
            because a store with the size 1 is its own lock node.

            KEYS: node.
            ARGV: run id, the cluster's id, its size, the node's index, the maximum TTL in ms, what clients should do.
            Returns: 1 retired, now or before; 0 it belongs to another cluster, or is another incarnation.
            Atomic: the node grants and renews nothing afterwards, and no client admits it again.
            """,
        """
        if string.match(redis.call('INFO', 'server'), 'run_id:(%x+)') ~= $arg.run then return 0 end
        local node = redis.call('HMGET', $key.node, $list(node: $nodeField.cluster, $nodeField.vote, $
          $nodeField.retired))
        if ($node.retired or $node.cluster or $arg.cluster) ~= $arg.cluster then return 0 end
        local vote = $node.vote or $vote.format(0, 0, 0)
        if not $node.retired then redis.call('HSET', $key.node, $nodeField.lastVoter, $vote.voter) end
        redis.call('HSET', $key.node, $nodeField.vote, $vote.withoutVoter, $nodeField.retired, $arg.cluster,
            $nodeField.advice, $arg.advice, $nodeField.index, $arg.index, $nodeField.maximumTTL, $arg.maximumTTL,
            $nodeField.cluster, '', $nodeField.nodes, $arg.nodes == '1' and 0 or $arg.nodes)
        redis.call('HDEL', $key.node, $nodeField.durable, $nodeField.prepared)
        return 1
        """)

    enum NameSuccessor: String, ScriptParameter { case field, value, successor }

    static let nameSuccessor: RedisScript = .init(
        name: "successor", names: names(with: NameSuccessor.self) + keysOfNode,
        contract: """
            Records the `Successor`, unless another one is recorded.

            KEYS: node, or a store's choice.
            ARGV: a field of that hash, the value that it must have, the successor, the ids of those that it may
            replace.
            Returns: 1 recorded; 0 the field has another value, or another successor is recorded.
            Atomic: of two moves only one gets its successor recorded.
            """,
        """
        if redis.call('HGET', $key.node, $arg.field) ~= $arg.value then return 0 end
        local earlier = redis.call('HGET', $key.node, $nodeField.successor)
        local isFree = not earlier
        for place = $#arg.rest, #ARGV do isFree = isFree or string.match(earlier, '^%S*') == ARGV[place] end
        if not isFree then return 0 end
        redis.call('HSET', $key.node, $nodeField.successor, $arg.successor)
        return 1
        """)

    static let join: RedisScript = .init(
        name: "join", needsRunID: true, names: names(with: Admit.self) + keysOfNode,
        contract: """
            Makes an invited node that is retired, or has never voted, a voter of the new cluster. It never votes there
            below the floor, as it would between the two phases of an initialisation. A retired node without an
            invitation becomes blank, so that clients admit it like any other replacement.

            KEYS: node.
            ARGV: those of `admit`.
            Returns: 1 it votes; 2 it has no invitation; 0 it belongs to a cluster, or is another incarnation.
            Atomic: of two moves only one gets the node, and an invitation is used once.
            """,
        """
        if string.match(redis.call('INFO', 'server'), 'run_id:(%x+)') ~= $arg.run then return 0 end
        local node = redis.call('HMGET', $key.node, $list(node: $nodeField.vote, $nodeField.retired, $
          $nodeField.invitations))
        if $node.vote and not $node.retired then return 0 end
        local invitation = table.concat({$arg.cluster, $arg.nodes, $arg.index, $arg.run}, '/')
        if not string.find($node.invitations or '', invitation, 1, true) then
            if $node.retired then redis.call('DEL', $key.node, $key.members, $key.epoch, $key.addresses) end
            return 2
        end
        local stored = $node.vote
        \(writeAdmission)
        redis.call('DEL', $key.epoch, $key.addresses)
        return 1
        """)
}
