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
    static let use: RedisScript = RedisScript(
        ofRuns: "agent.checkpoints.use", parameters: "id thread token",
        contract: """
            Records that a run uses a thread's checkpoints.

            - ARGV: prefix; id; the thread; the token of the run's execution.
            - Returns: nothing.
            Atomic: a run that was erased leaves no record, and an earlier execution does not lower the token.
            """,
        ArchiveGate.lua + RunLua.prelude + """
            if call('EXISTS', run($arg.id)) == 0 then return missing('run', $arg.id) end
            local used = decode(field($runKey.checkpointsUsed, $arg.id))
            if tonumber(used[$arg.thread] or 0) < tonumber($arg.token) then used[$arg.thread] = $arg.token end
            call('HSET', $runKey.checkpointsUsed, $arg.id, cjson.encode(used))
            """)

    static let schedule: RedisScript = RedisScript(
        ofRuns: "agent.checkpoints.schedule", parameters: "id",
        contract: """
            Notes when an ended run will be gone.

            - ARGV: prefix; id.
            - Returns: the run's threads, and the seconds for which it is kept, or -1. Nothing if it has no threads.
            """,
        RunLua.prelude + """
            local used, life = field($runKey.checkpointsUsed, $arg.id), call('TTL', run($arg.id))
            if used == '' or live($arg.id) then return {} end
            -- Redis rounds the time to seconds, and the checkpoints must not go before the run.
            if life ~= -1 then life = math.max(life, 0) + 1 end
            call('ZADD', $runKey.checkpointsDue, life == -1 and '+inf' or int(SEC + life + 1), $arg.id)
            return { used, life }
            """)

    static let due: RedisScript = RedisScript(
        ofRuns: "agent.checkpoints.due",
        contract: """
            Finds runs that are gone, and whose checkpoints may be left.

            - ARGV: prefix.
            - Returns: up to ten ids.
            """,
        RunLua.prelude + """
            local key, gone = $runKey.checkpointsDue, {}
            for _, id in ipairs(call('ZRANGEBYSCORE', key, '-inf', SEC, 'LIMIT', 0, 10)) do
              -- Somebody has resumed the run, and its next end notes another time.
              if call('EXISTS', run(id)) == 1 then call('ZADD', key, '+inf', id) else gone[#gone + 1] = id end
            end
            return gone
            """)

    static let expire: RedisScript = RedisScript(
        ofRuns: "map.expire", parameters: "map token seconds",
        contract: """
            Lets a map expire, unless a later run has used it.

            - ARGV: prefix; the map; the run's token, or '' for any; the seconds, or 0 to delete the map now.
            - Returns: whether the map had entries, and whether it has some now.
            Atomic: the first write of a later run either comes before, or takes the expiry back.
            """,
        StoredMap.lua + """
            local fence, before = redis.call('GET', keys.fence), redis.call('EXISTS', keys.values)
            if $arg.token == '' or fence and tonumber(fence) <= tonumber($arg.token) then
              for _, key in pairs(keys) do redis.call('EXPIRE', key, $arg.seconds) end
              changed($arg.seconds == '0')
            end
            return { before, redis.call('EXISTS', keys.values) }
            """)

    static let unlist: RedisScript = RedisScript(
        ofRuns: "map.unlist", parameters: "map key",
        contract: """
            Deletes one entry of a map.

            - ARGV: prefix; the map; the entry's key.
            - Returns: nothing.
            """,
        StoredMap.lua + """
            redis.call('HDEL', keys.values, $arg.key)
            redis.call('ZREM', keys.order, $arg.key)
            changed(false)
            """)

    static let export: RedisScript = RedisScript(
        ofRuns: "map.export", parameters: "map token",
        contract: """
            Reads a map, unless a later run has used it.

            - ARGV: prefix; the map; the run's token.
            - Returns: keys and values in turn.
            """,
        StoredMap.lua + """
            if tonumber(redis.call('GET', keys.fence) or 0) > tonumber($arg.token) then return {} end
            return redis.call('HGETALL', keys.values)
            """)
}
