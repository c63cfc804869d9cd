import HoldfastRedis

extension JobScripts {
    /// Deletes a batch of the jobs that wait in a queue.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; queue; how many at most.
    /// - Returns: `{entries, deleted}`: how many entries were removed from the list, and how many records were deleted.
    ///   The record stays if the job runs or has ended, which happens when a job has two entries.
    ///
    /// Atomic, so a job is either taken by a worker or deleted, never both.
    static let empty = RedisScript(
        name: "empty",
        Lua.prelude + Lua.lenient + Lua.strayed + Lua.waits + Lua.disown + """
            local entries, deleted = 0, 0
            while entries < tonumber(ARGV[3]) do
              local job = redis.call('LPOP', P .. ':queue:' .. ARGV[2])
              if not job then break end
              entries = entries + 1
              local hash = P .. ':job:' .. job
              local status = redis.call('HGET', hash, 'status')
              if runs(job, ARGV[2]) then
                if status == 'queued' then redis.call('HSET', hash, 'status', 'started') end
              elseif waits(ARGV[2], job, status) and redis.call('EXISTS', hash) == 1 then
                revive(job, ARGV[2], status)
                disown(job)
                redis.call('UNLINK', hash, P .. ':results:' .. job, hash .. ':dependents',
                  P .. ':job::' .. job .. ':dependencies')
                deleted = deleted + 1
              end
            end
            return { entries, deleted }
            """)

    /// Reads how many jobs of a queue are in each state, and how long the next one has waited.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; the queues.
    /// - Returns: `{time, suspended, queue, queue, …}`: the server's time (Unix seconds), 1 under `rq suspend`, and
    ///   each queue as `{queued, started, finished, failed, deferred, scheduled, canceled, paused, since}`. `since` is
    ///   the `enqueued_at` of its first job, '' if unknown.
    ///
    /// Reads only. Atomic, so the numbers of a queue are consistent.
    static let measure = RedisScript(
        name: "measure",
        Lua.prelude + """
            local out = { STAMP, redis.call('EXISTS', P .. ':suspended') }
            for at = 2, #ARGV do
              local queue = ARGV[at]
              local entry = { redis.call('LLEN', P .. ':queue:' .. queue) }
              for _, registry in ipairs({ 'wip', 'finished', 'failed', 'deferred', 'scheduled', 'canceled' }) do
                entry[#entry + 1] = redis.call('ZCARD', P .. ':' .. registry .. ':' .. queue)
              end
              entry[#entry + 1] = redis.call('EXISTS', P .. ':paused:' .. queue)
              local head = redis.call('LINDEX', P .. ':queue:' .. queue, 0)
              entry[#entry + 1] = head and field(P .. ':job:' .. head, 'enqueued_at') or ''
              out[#out + 1] = entry
            end
            return out
            """)
}
