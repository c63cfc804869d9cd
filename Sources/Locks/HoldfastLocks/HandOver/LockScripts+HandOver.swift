import HoldfastRedis

/// The steps of a node for a ``StandingRequest``. The node keeps the request under the ticket's text without its first
/// letter, which begins with the cluster's prefix. Like the ticket, it is left out of the append-only file.
extension LockScripts {
    enum Withdraw: String, ScriptParameter { case owner, channel, ticket }

    static let withdraw: RedisScript = RedisScript(
        name: "withdraw", names: names(with: Withdraw.self) + keysOfLock,
        contract: """
            Takes a standing request back, and frees the lock if the node has granted the request.

            KEYS: L.
            ARGV: owner value, channel, ticket.
            Returns: how many locks were freed.
            Atomic: afterwards the node neither holds the lock for this owner nor grants it.
            """,
        """
        local lock = $key.lock
        redis.set_repl(redis.REPL_NONE)
        if redis.call('LINDEX', $key.standing($arg.ticket), $($#request.owner - 1)) == $arg.owner then
            redis.call('DEL', $key.standing($arg.ticket))
        end
        redis.set_repl(redis.REPL_ALL)
        if redis.pcall('GET', lock) ~= $arg.owner then return 0 end
        redis.call('DEL', lock)
        \(announce(on: "$arg.channel", in: names(with: Withdraw.self)))
        return 1
        """)

    enum Standing: String, ScriptParameter { case owner, counter, ttl }

    /// Lua, a part of ``queue``: stores a ``StandingRecord``, if there are arguments for it. The run id follows them.
    static let storeStandingRequest: LuaFragment = LuaFragment(
        needs: "own", names: names + Standing.names("standing", from: Queue.allCases.count + 1),
        """
        if ARGV[$#standing.rest] then
            redis.call('DEL', $key.standing(own))
            redis.call('RPUSH', $key.standing(own), $standing.owner, $standing.counter, $standing.ttl, $nodeKey, $
              ARGV[$#standing.rest])
            redis.call('PEXPIRE', $key.standing(own), $standing.ttl)
        end
        """)

    /// Lua: reads the standing `request` of `ticket`, and the ms `left` of it.
    static let readStandingRequest: LuaFragment = LuaFragment(
        needs: "ticket", defines: "left request", names: names,
        """
        local left = redis.call('PTTL', $key.standing(ticket))
        local request = left > 0 and redis.call('LRANGE', $key.standing(ticket), '0', '-1')
        """)

    /// Lua: grants `lock` to the standing request of `ticket`, and adds the ``NodeGrant`` to `message`.
    ///
    /// This is the step of ``grant`` with the request's keys and arguments. The lease ends when the request would have
    /// ended.
    static let handOver: LuaFragment = LuaFragment(
        needs: "lock message ticket", names: names,
        """
        \(readStandingRequest)
        if $request.isFresh then
            local isDone, token = pcall(function(KEYS, ARGV)
                \(checkVote)
                local key, argument, names, mayHaveLine, semaphore = 0, 0, 1, false, nil
                \(grantStep)
            end, {lock, $request.counter, $request.node}, {$request.owner, string.format('%d', left), $request.run})
            if isDone and type(token) == 'number' then
                redis.call('DEL', $key.standing(ticket))
                message = $grantMessage
            end
        end
        """)
}
