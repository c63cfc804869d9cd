import HoldfastRedis

extension LockScripts {
    enum Permissions: String, ScriptParameter { case channel }

    static let permissions = RedisScript(
        name: "permissions", names: names(with: Permissions.self) + keysOfLock,
        contract: """
            Finds the commands of the lock scripts that this user may not call.

            KEYS: L, C, node.
            ARGV: a channel.
            Returns: the names of the forbidden commands, '?' where the server (before 7.0) cannot tell.
            Atomic: it changes nothing.
            """,
        """
        if not redis.acl_check_cmd then return {'?'} end
        local denied = {}
        local function try(name, ...)
            if not redis.acl_check_cmd(name, ...) then denied[#denied + 1] = name end
        end
        try('GET', $key.lock) try('PTTL', $key.lock) try('PEXPIRE', $key.lock, '1') try('SET', $key.lock, 'v', 'PX', $
          '1')
        try('DEL', $key.lock) try('TYPE', $key.lock) try('EXISTS', $key.lock) try('PEXPIREAT', $key.lock, '1')
        try('ZADD', $key.lock, '1', 'v') try('ZSCORE', $key.lock, 'v') try('ZREM', $key.lock, 'v') try('ZCARD', $
          $key.lock)
        try('ZRANGE', $key.lock, '0', '0') try('ZRANGEBYSCORE', $key.lock, '0', '1')
        try('ZREMRANGEBYSCORE', $key.lock, '0', '1') try('TIME')
        try('RPUSH', $key.lock, 'v') try('LRANGE', $key.lock, '0', '0') try('LINDEX', $key.lock, '0')
        try('GET', $key.counter) try('SET', $key.counter, '1') try('INCRBY', $key.counter, '2') try('DEL', $key.counter)
        try('HGET', $key.node, 'f') try('HMGET', $key.node, 'f') try('HSET', $key.node, 'f', 'v') try('DEL', $key.node)
        try('MGET', $key.node) try('HEXISTS', $key.node, 'f')
        try('SMEMBERS', $key.node) try('SADD', $key.node, 'v')
        try('PUBLISH', $arg.channel, '') try('INFO', 'server')
        return denied
        """)

    static let trialWrite = RedisScript(
        name: "trialWrite", names: .list("key", of: "KEYS", ["absent"]),
        contract: """
            Fails as the lock scripts would on a node that refuses writes.

            KEYS: one that does not exist.
            ARGV: none.
            Returns: nil.
            Atomic: it changes nothing, because of XX.
            """,
        "return redis.call('SET', $key.absent, 'v', 'XX', 'PX', 1)")

    enum Census: String, ScriptParameter { case cursor, pattern, count, ownerPrefix, counterPrefix }

    static let census = RedisScript(
        name: "census", names: names(with: Census.self) + scanStep,
        contract: """
            Counts the keys with the cluster's prefix, one step at a time, and finds keys that Holdfast has not written.

            KEYS: none; those that SCAN finds.
            ARGV: cursor, pattern, how many keys to look through, the beginnings of L's and of C's keys.
            Returns: {next cursor, locks, counters, {for each key of a wrong type, or with a wrong TTL: the key, then
            what is wrong with it}}.
            Atomic: it changes nothing, not even the time of a key's last use, because it reads no values.
            """,
        """
        local step = redis.call('SCAN', $arg.cursor, 'MATCH', $arg.pattern, 'COUNT', $arg.count)
        local locks, counters, odd = 0, 0, {}
        for _, key in ipairs($step.keys) do
            local isLock = string.sub(key, 1, #$arg.ownerPrefix) == $arg.ownerPrefix
            local isLine = isLock and string.find(key, '\\t', 1, true)
            if isLock and not isLine or string.sub(key, 1, #$arg.counterPrefix) == $arg.counterPrefix then
                local kind, fault = redis.call('TYPE', key).ok, nil
                if isLock then locks = locks + 1 else counters = counters + 1 end
                -- Readers of a shared lock are a sorted set.
                local fits = kind == 'string' or isLock and kind == $readersType
                if not fits and kind ~= 'none' then fault = 'a ' .. kind end
                if fits then
                    local left = redis.call('PTTL', key)
                    if isLock and left == -1 then fault = 'a lock that never expires' end
                    if not isLock and left >= 0 then fault = 'a counter that expires' end
                end
                if fault and #odd < 20 then
                    odd[#odd + 1] = key
                    odd[#odd + 1] = fault
                end
            end
        end
        return {$step.cursor, locks, counters, odd}
        """)
}
