extension Lua {
    /// `settle(job, free)` handles the dependents of a job that will never finish, and returns how many were enqueued,
    /// how many still wait, and the entries that ``JobScripts/wake`` must work off because they are many. With `free`
    /// it treats the job as finished, like RQ's `cancel(enqueue_dependents=True)`. Without it the dependents stay
    /// deferred, as in RQ. Needs wake and push.
    static let settle = """
        local function settle(job, free)
          local waiting = P .. ':job:' .. job .. ':dependents'
          local function deferred()
            local count = 0
            for _, child in ipairs(call('SMEMBERS', waiting) or {}) do
              if field(P .. ':job:' .. child, 'status') == 'deferred' then count = count + 1 end
            end
            return count
          end
          local all = call('SCARD', waiting) or 0
          local isMany = all * 10 > \(maximumWaking)
          local before = isMany and all or deferred()
          if not free then
            for _, entry in ipairs(call('HKEYS', P .. ':hf:wakes:' .. job) or {}) do
              before = before + (call('SCARD', P .. ':hf:wake:' .. entry) or 0)
            end
            return 0, before, {}
          end
          abandoned[job] = true
          local entries = overrule(job)
          local entry = isMany and aside(job, 'finished') or wake(job, 'finished')
          if entry then
            entries[#entries + 1] = entry
            return 0, 0, entries
          end
          local after = deferred()
          return before - after, after, entries
        end
        local function forsake(job)
          -- Python allows more dependencies. Their entries do no harm, because only deferred jobs are woken.
          local set = P .. ':job::' .. job .. ':dependencies'
          for _, parent in ipairs(call('SRANDMEMBER', set, \(NewJob.maximumDependencies)) or {}) do
            call('SREM', P .. ':job:' .. parent .. ':dependents', job)
          end
        end

        """

    /// `cancelJob(job, frees)` does what ``JobScripts/cancel`` says. The pieces that it needs are inside it, so their
    /// names do not collide with those of a script, and they cost nothing unless it is called.
    package static let cancel: String =
        "local function cancelJob(job, frees)\n" + lenient + push + wake + leave + settle + """
            local hash = P .. ':job:' .. job
            if redis.call('HEXISTS', hash, 'data') == 0 then return { 'missing' } end
            local status, queue = actual(job), field(hash, 'origin')
            -- Python may have scheduled an ended job again.
            local ended = (status == 'finished' or status == 'failed')
              and not lenient('ZSCORE', P .. ':scheduled:' .. queue, job)
            if ended or status == 'stopped' or status == 'canceled' then
              return { status }
            end
            if #running(job) > 0 then return { 'started' } end
            leave(queue, job)
            forsake(job)
            redis.call('HSET', hash, 'status', 'canceled')
            redis.call('PERSIST', hash)
            redis.call('ZADD', P .. ':canceled:' .. queue, SEC, job)
            local enqueued, waiting, entries = settle(job, frees)
            return { 'canceled', enqueued, waiting, entries }
            end

            """

    /// `disown(job)` removes a deleted job from its group, and frees its unique key.
    static let disown = """
        local function disown(job)
          local hash = P .. ':job:' .. job
          local group, key = field(hash, 'group_id'), field(hash, 'hf_unique')
          if group ~= '' then call('SREM', P .. ':group:' .. group, job) end
          if key ~= '' and call('HGET', P .. ':hf:unique', key) == job then
            call('HDEL', P .. ':hf:unique', key)
          end
        end

        """

    /// `requeue(job, front)` enqueues a failed or stopped job again, by RQ's rules: the job leaves the registry of
    /// failed jobs, and its times are cleared. Its count of crashes starts again at zero. Returns `requeued`, `doubled`
    /// if another job with its unique key is live, or the status that forbids it. Needs push and standing.
    static let requeue = """
        local function requeue(job, front)
          local hash = P .. ':job:' .. job
          local status, queue = actual(job), field(hash, 'origin')
          if status ~= 'failed' and status ~= 'stopped' then return status end
          local key = field(hash, 'hf_unique')
          if key ~= '' then
            if liveHolder(key) then return 'doubled' end
            call('HSET', P .. ':hf:unique', key, job)
          end
          call('ZREM', P .. ':failed:' .. queue, job)
          call('HSET', hash, 'started_at', '', 'ended_at', '')
          call('HDEL', hash, 'hf_crashes')
          for _, key in ipairs({ hash, hash .. ':dependents', P .. ':job::' .. job .. ':dependencies' }) do
            call('PERSIST', key)
          end
          push(queue, job, front)
          startTTL(hash)
          return 'requeued'
        end

        """
}
