import HoldfastRedis

/// Checkpoints go with the last run that has used them. On a cluster they are in another partition than that run, so
/// their fence tells whether a later run has used them since.
///
/// | key | content |
/// |---|---|
/// | `P:hf:checkpoints:used` | for each run, its threads with its fencing token; this outlives the run |
/// | `P:hf:checkpoints:due` | the ended runs among these, by the time at which they are gone |
/// | `P:hf:checkpoints:namespaces` | the namespaces that users have chosen |
enum CheckpointScripts {
    /// Records that a run uses a thread's checkpoints.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; id; the thread; the token of the run's execution.
    /// - Returns: nothing.
    /// Atomic: a run that was erased leaves no record, and an earlier execution does not lower the token.
    static let use: RedisScript = RedisScript(
        ofRuns: "agent.checkpoints.use",
        ArchiveGate.lua + RunLua.prelude + """
            if call('EXISTS', run(ARGV[2])) == 0 then return missing('run', ARGV[2]) end
            local used = decode(field(P .. ':hf:checkpoints:used', ARGV[2]))
            if tonumber(used[ARGV[3]] or 0) < tonumber(ARGV[4]) then used[ARGV[3]] = ARGV[4] end
            call('HSET', P .. ':hf:checkpoints:used', ARGV[2], cjson.encode(used))
            """)

    /// Notes when an ended run will be gone.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; id.
    /// - Returns: the run's threads, and the seconds for which it is kept, or -1. Nothing if it has no threads.
    static let schedule: RedisScript = RedisScript(
        ofRuns: "agent.checkpoints.schedule",
        RunLua.prelude + """
            local used, life = field(P .. ':hf:checkpoints:used', ARGV[2]), call('TTL', run(ARGV[2]))
            if used == '' or live(ARGV[2]) then return {} end
            -- Redis rounds the time to seconds, and the checkpoints must not go before the run.
            if life ~= -1 then life = math.max(life, 0) + 1 end
            call('ZADD', P .. ':hf:checkpoints:due', life == -1 and '+inf' or int(SEC + life + 1), ARGV[2])
            return { used, life }
            """)

    /// Finds runs that are gone, and whose checkpoints may be left.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix.
    /// - Returns: up to ten ids.
    static let due: RedisScript = RedisScript(
        ofRuns: "agent.checkpoints.due",
        RunLua.prelude + """
            local key, gone = P .. ':hf:checkpoints:due', {}
            for _, id in ipairs(call('ZRANGEBYSCORE', key, '-inf', SEC, 'LIMIT', 0, 10)) do
              -- Somebody has resumed the run, and its next end notes another time.
              if call('EXISTS', run(id)) == 1 then call('ZADD', key, '+inf', id) else gone[#gone + 1] = id end
            end
            return gone
            """)

    /// Lets a map expire, unless a later run has used it.
    ///
    /// - KEYS: none; see ``StoredMap/lua``.
    /// - ARGV: prefix; the map; the run's token, or '' for any; the seconds, or 0 to delete the map now.
    /// - Returns: whether the map had entries, and whether it has some now.
    /// Atomic: the first write of a later run either comes before, or takes the expiry back.
    static let expire: RedisScript = RedisScript(
        ofRuns: "map.expire",
        StoredMap.lua + """
            local fence, before = redis.call('GET', keys.fence), redis.call('EXISTS', keys.values)
            if ARGV[3] == '' or fence and tonumber(fence) <= tonumber(ARGV[3]) then
              for _, key in pairs(keys) do redis.call('EXPIRE', key, ARGV[4]) end
              changed(ARGV[4] == '0')
            end
            return { before, redis.call('EXISTS', keys.values) }
            """)

    /// Deletes one entry of a map.
    ///
    /// - KEYS: none; see ``StoredMap/lua``.
    /// - ARGV: prefix; the map; the entry's key.
    /// - Returns: nothing.
    static let unlist: RedisScript = RedisScript(
        ofRuns: "map.unlist",
        StoredMap.lua + """
            redis.call('HDEL', keys.values, ARGV[3])
            redis.call('ZREM', keys.order, ARGV[3])
            changed(false)
            """)

    /// Reads a map, unless a later run has used it.
    ///
    /// - KEYS: none; see ``StoredMap/lua``.
    /// - ARGV: prefix; the map; the run's token.
    /// - Returns: keys and values in turn.
    static let export: RedisScript = RedisScript(
        ofRuns: "map.export",
        StoredMap.lua + """
            if tonumber(redis.call('GET', keys.fence) or 0) > tonumber(ARGV[3]) then return {} end
            return redis.call('HGETALL', keys.values)
            """)
}
