import HoldfastRedis

/// The steps with which a server takes the place of its predecessor; see ``Succession``.
extension LockScripts {
    static let membership: [RedisScript] = [awaitReturn, claimPlace, recordMember, beginWait]

    enum ChangeMembers: String, ScriptParameter { case run, expected, members }

    private static let changeNames: LuaNames = names(with: ChangeMembers.self) + keysOfNode

    static let awaitReturn: RedisScript = .init(
        name: "members.return", needsRunID: true, names: changeNames,
        contract: """
            Notes on a superseded server when its place's address was first seen to lead to it.

            KEYS: node.
            ARGV: run id, the membership that the client has read.
            Returns: 1 noted; 0 the server was restarted, retired or changed since it was read, or it was noted before.
            Atomic: the uptime is that of the server that keeps the note.
            """,
        """
        \(checkUnchanged)
        if redis.call('HGET', $key.node, $nodeField.blankRun) == $arg.run then return 0 end
        redis.call('HSET', $key.node, $nodeField.blankRun, $arg.run,
            $nodeField.blankSince, string.match(server, 'uptime_in_seconds:(%d+)'))
        return 1
        """)

    enum ClaimPlace: String, ScriptParameter { case run, expected, members, isSuperseded }

    static let claimPlace: RedisScript = .init(
        name: "members.claim", needsRunID: true, names: names(with: ClaimPlace.self) + keysOfNode,
        contract: """
            Gives a server a new identity. If it has voted until now, it no longer does, and counts as one that forgot.

            KEYS: node.
            ARGV: run id, the membership that the client has read, the membership with the new identity, 1 if another
            server has had the place since: its own data are then incomplete, whatever it has synced.
            Returns: 1 claimed; 0 the server was restarted, retired or changed since it was read.
            Atomic: of two clients that have read the same, only one chooses the identity.
            """,
        """
        \(checkUnchanged)
        local vote = redis.call('HGET', $key.node, $nodeField.vote)
        local hasVoted = vote and $vote.voter == $arg.run
        if hasVoted or $arg.isSuperseded == '1' then redis.call('HDEL', $key.node, $nodeField.durable) end
        if hasVoted then
            redis.call('HSET', $key.node, $nodeField.vote, $vote.withoutVoter, $nodeField.blankRun, $arg.run,
                $nodeField.blankSince, string.match(server, 'uptime_in_seconds:(%d+)'))
        end
        redis.call('SET', $key.members, $arg.members)
        redis.call('HSET', $key.node, $nodeField.claim, $arg.run, $nodeField.recorded, '0')
        return 1
        """)

    static let recordMember: RedisScript = .init(
        name: "members.record", needsRunID: true, names: changeNames,
        contract: """
            Records the identities of other places' servers.

            KEYS: node.
            ARGV: run id, the membership that the client has read, the membership with these identities.
            Returns: 1 recorded; 0 the node was restarted, retired or changed since it was read.
            Atomic: afterwards the node grants and renews nothing for a view with an earlier server of that place.
            """,
        """
        \(checkUnchanged)
        redis.call('SET', $key.members, $arg.members)
        return 1
        """)

    enum BeginWait: String, ScriptParameter { case run, expected, waited }

    static let beginWait: RedisScript = .init(
        name: "members.wait", needsRunID: true, names: names(with: BeginWait.self) + keysOfNode,
        contract: """
            Notes that a majority has recorded the server's identity, and begins its wait for the predecessor's leases.

            KEYS: node.
            ARGV: run id, the membership that the client has read, the seconds of the wait that are over already.
            Returns: 1 noted; 0 the server was restarted, retired or changed since it was read, or it was noted before.
            Atomic: the uptime is that of the server with this identity. The beginning of a wait never becomes earlier.
            """,
        """
        \(checkUnchanged)
        local node = redis.call('HMGET', $key.node, $list(node: $nodeField.recorded, $nodeField.blankRun, $
          $nodeField.blankSince))
        if $node.recorded ~= '0' then return 0 end
        local since = string.match(server, 'uptime_in_seconds:(%d+)') - $arg.waited
        since = math.max(since, $node.blankRun == $arg.run and tonumber($node.blankSince) or 0)
        redis.call('HSET', $key.node, $nodeField.recorded, '1', $nodeField.blankRun, $arg.run, $
          $nodeField.blankSince, since)
        return 1
        """)

    /// Lua: ends the script unless the server is the incarnation that the client has read, with the same membership.
    private static let checkUnchanged: LuaFragment = .init(
        defines: "server", names: changeNames,
        """
        local server = redis.call('INFO', 'server')
        if string.match(server, 'run_id:(%x+)') ~= $arg.run then return 0 end
        if (redis.call('GET', $key.members) or '') ~= $arg.expected then return 0 end
        if redis.call('HEXISTS', $key.node, $nodeField.retired) == 1 then return 0 end
        """)

    /// Lua: ends the script if `voter`, a run id with a ``VoterView``, names another cluster, or a server that the node
    /// knows to be superseded. A store is its only node, and need not look. A standing request of 0.7.0 names no
    /// cluster.
    static func checkView(of voter: String) -> LuaFragment {
        LuaFragment(
            needs: "vote ownCluster", defines: "cluster members", names: names,
            """
            local cluster, members
            if not ($vote.isOfStore) then
                cluster, members = string.match(\(voter), ' @(%S*)'), redis.call('GET', $key.members)
            end
            if cluster and cluster ~= ownCluster then return {$reply.mayNotVote, 0} end
            if members and members ~= string.match(\(voter), ' %d.*') then
                for entry, place, latest in string.gmatch(members, '( (%d+)=)(%d+)') do
                    local used = string.match(\(voter), entry .. '(%d+)')
                    if not used or used < latest then return {$reply.superseded, place + 0} end
                end
            end
            """)
    }
}
