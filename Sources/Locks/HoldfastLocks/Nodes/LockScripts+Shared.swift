import HoldfastRedis

/// Readers share a lock. L is then a sorted set of owner values, each with the time in ms, on the node's clock, at
/// which its hold ends. The key expires with the last reader. Until then a writer finds the key, and is refused.
///
/// A waiting writer keeps later readers out with its ticket.
///
/// The first reader after a writer raises the counter to the next odd number, and the readers that follow share it. The
/// next writer's number is larger.
extension LockScripts {
    static let shared = [grantShared, confirmShared, extendShared, verifyShared, releaseShared]

    static let grantShared = RedisScript(
        name: "grant.shared", names: names(with: Grant.self) + keysOfLock,
        contract: """
            Lets a reader in if no writer holds the lock or waits before it.

            KEYS: L, C, node.
            ARGV: owner value, TTL in ms, ticket if the reader has one, run id.
            Returns: the node's counter, now odd and at its floor at least; {0, ms left or -1} a writer holds it; {-4,
            ms left} a writer waits; {-1, 0} this incarnation may not vote; {-2, maximum} the TTL exceeds the cluster's
            maximum.
            Atomic: no writer can be granted the lock between the check and the entry, and the counter fits to both.
            """,
        """
        \(checkVote)
        if $arg.ttl + 0 > maximum then return {$reply.ttlTooLong, maximum} end
        local place, lock = 1, $key.lock
        \(checkTurn(of: "$arg.ticket", owner: "$arg.owner", in: names(with: Grant.self), isReader: true))
        local kind = redis.call('TYPE', $lock(place)).ok
        if kind ~= 'none' and kind ~= $readersType then return {$reply.refused, redis.call('PTTL', $lock(place))} end
        \(now)
        \(dropReaders)
        redis.call('ZADD', $lock(place), now + tonumber($arg.ttl), $arg.owner)
        \(expireWithTheLast)
        local count = tonumber(redis.call('GET', $key.counter) or 0)
        local token = math.max(count, floor)
        if token % 2 == 0 then token = token + 1 end
        if token > count then redis.call('SET', $key.counter, string.format('%.0f', token)) end
        \(raiseHigh)
        return token
        """)

    static let confirmShared = RedisScript(
        name: "confirm.shared", names: names(with: Confirm.self) + keysOfLock,
        contract: """
            Raises the counter to the token that a reader chose, if the reader still has its hold.

            KEYS: L, C, node.
            ARGV: owner value, token, run id.
            Returns: the token, which the node stores, unless a later reader has raised the counter further; {0, 0} the
            reader's hold has ended; {-1, 0} this incarnation may not vote.
            Atomic: while the reader has its hold, no writer can be granted the lock. Without the check a writer could
            have been granted it in between.
            """,
        """
        \(checkVote)
        \(now)
        local ends = redis.pcall('ZSCORE', $key.lock, $arg.owner)
        if type(ends) ~= 'string' or tonumber(ends) <= now then return {$reply.refused, 0} end
        local token = tonumber($arg.token)
        if tonumber(redis.call('GET', $key.counter) or 0) < token then redis.call('SET', $key.counter, $arg.token) end
        \(raiseHigh)
        return token
        """)

    static let extendShared = RedisScript(
        name: "extend.shared", names: extendSharedNames,
        contract: """
            Renews a reader's hold, or restores it at a node that lost it, if no writer got the lock there. A waiting
            writer keeps only new readers out.

            While a reader has its hold, no writer gets the lock. So the hold is renewed whatever the counter says;
            later readers may have raised the counter, if another node was ahead. The counter decides only if a writer
            may have had the lock meanwhile. That is so when the reader's hold is gone, and when its own grant, arriving
            late, may have restored it. A grant can be late only at a node whose answer the reader has not seen.

            KEYS: L, C, node.
            ARGV: owner value, token, TTL in ms, the indices of the nodes where the grant may have arrived late (each
            between spaces; '' for none), run id.
            Returns: 0 renewed; {2, 0} let in again: it counts from the next round on only; {0, ms left or -1} a writer
            holds the lock, or was granted it in between; {-7, 0} it was revoked; {-1, 0} this incarnation may not vote.
            Atomic: no writer can be granted the lock between the check and the renewal.
            """,
        """
        \(checkVote)
        \(extendSharedStep)
        """)

    static let verifyShared: RedisScript = .init(
        name: "verify.shared", names: extendSharedNames,
        contract: """
            Tells whether `extendShared` would renew a reader's hold. It changes nothing, so it may run beside the
            reader's renewals and its release.

            KEYS: L, C, node.
            ARGV: those of `extendShared`.
            Returns: 0 it would; {0, 0} it would not; {-1, 0} this incarnation may not vote.
            Atomic: the hold and the counter are of the same moment.
            """,
        """
        \(checkVote)
        \(now)
        local ends = redis.pcall('ZSCORE', $key.lock, $arg.owner)
        if type(ends) ~= 'string' or tonumber(ends) <= now then return {$reply.refused, 0} end
        if $hasAnsweredGrant or tonumber(redis.call('GET', $key.counter) or 0) <= tonumber($arg.token) then
            return $renewed
        end
        return {$reply.refused, 0}
        """)

    static let extendSharedNames: LuaNames =
        names(with: Extend.self) + keysOfLock
        + .macros([
            "arg.doubtfulNodes": "ARGV[$#arg.rest]",
            "hasAnsweredGrant": "($arg.doubtfulNodes == '' or not string.find($arg.doubtfulNodes, "
                + "' ' .. redis.call('HGET', $key.node, $nodeField.index) .. ' ', 1, true))",
        ])

    /// Lua: the step of ``extendShared``.
    static let extendSharedStep: LuaFragment = LuaFragment(
        needs: "floor high vote", defines: "place kind token isKept isSure", names: extendSharedNames,
        """
        local place = 1
        local kind = redis.call('TYPE', $lock(place)).ok
        if kind ~= 'none' and kind ~= $readersType then return {$reply.refused, redis.call('PTTL', $lock(place))} end
        local token = tonumber($arg.token)
        \(now)
        \(dropReaders)
        if redis.call('ZSCORE', $lock(place), $revoked($arg.owner)) then return {$reply.revoked, 0} end
        local isKept = redis.call('ZSCORE', $lock(place), $arg.owner)
        local isSure = isKept and $hasAnsweredGrant
        if not isSure and tonumber(redis.call('GET', $key.counter) or 0) > token then $
          return {$reply.refused, $unknownTime} end
        if not isKept and floor > token then return {$reply.refused, $unknownTime} end
        if not isKept then \(checkTombstone(of: "$arg.owner", in: extendSharedNames)) end
        redis.call('ZADD', $lock(place), now + tonumber($arg.ttl), $arg.owner)
        \(expireWithTheLast)
        if isKept then return $renewed end
        redis.call('SET', $key.counter, $arg.token)
        \(raiseHigh)
        return {$reply.restored, 0}
        """)

    enum ReleaseOne: String, ScriptParameter { case owner, channel }

    static let releaseShared = RedisScript(
        name: "release.shared", names: names(with: ReleaseOne.self) + keysOfLock,
        contract: """
            Ends a reader's hold. If it was the last one, this is announced, and the first in line is woken.

            KEYS: L.
            ARGV: owner value, channel.
            Returns: how many were ended.
            Atomic: no reader comes in between the removal and the check whether it was the last one.
            """,
        """
        if redis.pcall('ZREM', $key.lock, $arg.owner) ~= 1 then return 0 end
        local place = 1
        \(now)
        \(dropReaders)
        -- Before a hand-over, which puts a writer's string in the place of the readers.
        \(expireWithTheLast)
        if $hasNoReaders($lock(place)) then
            local lock = $lock(place)
            \(announce(on: "$arg.channel", in: names(with: ReleaseOne.self)))
        end
        return 1
        """)

    /// Lua: `now`, the node's time in ms.
    static let now: LuaFragment = LuaFragment(
        defines: "time now",
        """
        local time = redis.call('TIME')
        local now = time[1] * 1000 + math.floor(time[2] / 1000)
        """)

    /// Lua: removes readers from KEYS[place] when their time is over.
    static let dropReaders: LuaFragment = LuaFragment(
        needs: "now place", names: names,
        "redis.call('ZREMRANGEBYSCORE', $lock(place), '-inf', now)")

    /// Lua: lets KEYS[place] expire with its last reader.
    static let expireWithTheLast: LuaFragment = LuaFragment(
        needs: "place", defines: "last", names: names,
        """
        local last = redis.call('ZRANGE', $lock(place), -1, -1, 'WITHSCORES')
        if last[2] then redis.call('PEXPIREAT', $lock(place), last[2]) end
        """)
}
