import HoldfastRedis

extension LockScripts {
    /// What a revoked holder's owner value begins with. The rest stays, so lists still show its label.
    static let revokedMark: String = "revoked:"

    enum Revoke: String, ScriptParameter { case level }

    static let revoke: RedisScript = RedisScript(
        name: "revoke", names: names(with: Revoke.self) + keysOfLock,
        contract: """
            Makes the renewals of some holders fail, and keeps their holds until they end: it renames their owner
            values. It also raises the counter above their tokens, so that a node without their holds does not take them
            again.

            KEYS: L, C, node.
            ARGV: a level above the holders' tokens, their owner values, run id.
            Returns: 0 the node renews none of them any more; {0, 0} another writer has the lock, and the counter is
            below the level; {-1, 0} this incarnation may not vote.
            Atomic: the lock is never free between the old owner value and the new one, and keeps its end.
            """,
        """
        \(checkVoter)
        \(readToken)
        \(noteRaise)
        local token, owner = tonumber($arg.level), redis.pcall('GET', $key.lock)
        local counter = redis.call('GET', $key.counter) or '0'
        local isOfOthers = type(owner) == 'string'
        if token >= $tokenLimit then return {$reply.refused, 0} end
        for place = $#arg.rest, #ARGV - 1 do
            local holder, revoked = ARGV[place], $revoked(ARGV[place])
            if owner == holder then
                local left = math.max(redis.call('PTTL', $key.lock), 1)
                local held = readToken($key.lock, owner, counter)
                \(raiseHigh)
                redis.call('SET', $key.lock, revoked, 'PX', left)
                noteRaise($key.lock, $key.counter, token, revoked, held, left)
                return 0
            elseif owner == revoked then
                return 0
            elseif type(owner) == 'table' then
                local ends = redis.call('ZSCORE', $key.lock, holder)
                if ends then
                    redis.call('ZADD', $key.lock, ends, revoked)
                    redis.call('ZREM', $key.lock, holder)
                end
            end
        end
        if tonumber(counter) >= token then return 0 end
        -- A larger counter would end the lease of that other writer.
        if isOfOthers then return {$reply.refused, 0} end
        \(raiseHigh)
        redis.call('SET', $key.counter, $arg.level)
        return 0
        """)
}
