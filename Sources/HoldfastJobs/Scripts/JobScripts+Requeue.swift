import HoldfastRedis

extension JobScripts {
    /// Enqueues failed or stopped jobs again.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; 1 for the front of the queue, else 0; the jobs.
    /// - Returns: for each job `requeued`, `missing`, `doubled` (another job with its unique key is live), or the
    ///   status that forbids it.
    ///
    /// Atomic, so two operators who do this at the same time enqueue the job once.
    static let requeue = RedisScript(
        name: "requeue",
        Lua.prelude + Lua.lenient + Lua.push + Lua.standing + Lua.requeue + """
            local out = {}
            for at = 3, #ARGV do
              local known = redis.call('HEXISTS', P .. ':job:' .. ARGV[at], 'data') == 1
              out[#out + 1] = known and requeue(ARGV[at], ARGV[2] == '1') or 'missing'
            end
            return out
            """)

    /// Enqueues failed jobs of a queue again, oldest first: a batch of those that had failed before a given time.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; queue; how many entries to look at; how many to skip first; the time (as in a job's `ended_at`),
    ///   or '' for now.
    /// - Returns: `{time, requeued, vanished, passed, doubled}`: the time that was used. `vanished` counts entries
    ///   without a record, which are removed. `passed` counts jobs that failed after that time or are not failed, and
    ///   those in `doubled`, which lists the jobs that stay because another job with their unique key is live.
    ///
    /// Without the time, a job that fails again immediately would be requeued again by every batch.
    static let requeueFailed = RedisScript(
        name: "requeueFailed",
        Lua.prelude + Lua.lenient + Lua.push + Lua.standing + Lua.requeue + """
            local key, count, skip = P .. ':failed:' .. ARGV[2], tonumber(ARGV[3]), tonumber(ARGV[4])
            local before = ARGV[5] == '' and ISO or ARGV[5]
            local requeued, vanished, passed, doubled = 0, 0, 0, {}
            for _, job in ipairs(redis.call('ZRANGE', key, skip, skip + count - 1)) do
              local hash = P .. ':job:' .. job
              local verdict = redis.call('HEXISTS', hash, 'data') == 0 and 'missing'
                or field(hash, 'ended_at') <= before and requeue(job, false)
              if verdict == 'missing' then
                redis.call('ZREM', key, job)
                vanished = vanished + 1
              elseif verdict == 'requeued' then
                redis.call('ZREM', key, job)
                requeued = requeued + 1
              else
                passed = passed + 1
                if verdict == 'doubled' then doubled[#doubled + 1] = job end
              end
            end
            return { before, requeued, vanished, passed, doubled }
            """)
}
