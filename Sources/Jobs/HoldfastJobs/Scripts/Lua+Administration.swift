package import HoldfastRedis

extension Lua {
    /// `settle(job, free)` handles the dependents of a job that will never finish, and returns how many were enqueued,
    /// how many still wait, and the entries that ``JobScripts/wake`` must work off because they are many. With `free`
    /// it treats the job as finished, like RQ's `cancel(enqueue_dependents=True)`. Without it the dependents stay
    /// deferred. `pass(job)` notes that the job counts as finished even when its record is gone.
    static let settle: LuaFragment = LuaFragment(
        needs: "P abandoned aside call field overrule wake", defines: "pass settle forsake", names: names,
        """
        local function pass(job)
          if call('EXISTS', $key.readers(job)) == 1 then call('SET', $key.passed(job), '') end
        end
        local function settle(job, free)
          local waiting = $key.dependents(job)
          local function deferred()
            local count = 0
            for _, child in ipairs(call('SMEMBERS', waiting) or {}) do
              if field($key.job(child), $field.status) == $status.deferred then count = count + 1 end
            end
            return count
          end
          local all = call('SCARD', waiting) or 0
          local isMany = all * 10 > \(maximumWaking)
          local before = isMany and all or deferred()
          if not free then
            for _, entry in ipairs(call('HKEYS', $key.jobWakes(job)) or {}) do
              before = before + (call('SCARD', $key.wake(entry)) or 0)
            end
            return 0, before, {}
          end
          abandoned[job] = true
          pass(job)
          local entries = overrule(job)
          local entry = isMany and aside(job, $status.finished) or wake(job, $status.finished)
          if entry then
            entries[#entries + 1] = entry
            return 0, 0, entries
          end
          local after = deferred()
          return before - after, after, entries
        end
        local function forsake(job)
          -- Python allows more dependencies. Their entries do no harm, because only deferred jobs are woken.
          local set = $key.dependencies(job)
          for _, parent in ipairs(call('SRANDMEMBER', set, \(NewJob.maximumDependencies)) or {}) do
            call('SREM', $key.dependents(parent), job)
          end
        end

        """)

    /// `cancelJob(job, frees)` does what ``JobScripts/cancel`` says. The pieces that it needs are inside it, so their
    /// names do not collide with those of a script, and they cost nothing unless it is called.
    package static let cancel: LuaFragment = LuaFragment(
        needs: "ISO NOW P SEC STAMP call field int ring",
        defines: "cancelJob hash status queue ended enqueued waiting entries keep", names: names,
        """
        local function cancelJob(job, frees)
        \(LuaText([lenient, push, wake, leave, running, settle, span, retain]))\
        local hash = $key.job(job)
        if redis.call('HEXISTS', hash, $field.data) == 0 then return { $reply.missing } end
        local status, queue = actual(job), field(hash, $field.origin)
        -- Python may have scheduled an ended job again.
        local ended = (status == $status.finished or status == $status.failed)
          and not lenient('ZSCORE', $key.scheduled(queue), job)
        if ended or status == $status.stopped or status == $status.canceled then
          return { status }
        end
        if #running(job) > 0 then return { $reply.started } end
        leave(queue, job)
        forsake(job)
        redis.call('HSET', hash, $field.status, $status.canceled)
        local enqueued, waiting, entries = settle(job, frees)
        local keep = $failureKeep(hash)
        if keep ~= 0 then redis.call('ZADD', $key.canceled(queue), SEC, job) end
        if keep > 0 then redis.call('ZADD', $key.expiring(queue), int(SEC + keep + 1), job) end
        retain(job, keep, false)
        if keep == 0 then redis.call('UNLINK', $key.results(job)) end
        return { $reply.canceled, enqueued, waiting, entries }
        end

        """)

    /// `disown(job)` removes a deleted job from its group, and frees its unique key.
    static let disown: LuaFragment = LuaFragment(
        needs: "P call field", defines: "disown", names: names,
        """
        local function disown(job)
          local hash = $key.job(job)
          local group, key = field(hash, $field.group), field(hash, $field.uniqueKey)
          if group ~= '' then call('SREM', $key.group(group), job) end
          if key ~= '' and call('HGET', $key.unique, key) == job then
            call('HDEL', $key.unique, key)
          end
        end

        """)

    /// `requeue(job, front)` enqueues a failed or stopped job again, by RQ's rules: the job leaves the registry of
    /// failed jobs, and its times are cleared. Its count of crashes starts again at zero. Returns `requeued`, `doubled`
    /// if another job with its unique key is live, or the status that forbids it.
    static let requeue: LuaFragment = LuaFragment(
        needs: "P actual call field liveHolder push startTTL", defines: "requeue", names: names,
        """
        local function requeue(job, front)
          local hash = $key.job(job)
          local status, queue = actual(job), field(hash, $field.origin)
          if status ~= $status.failed and status ~= $status.stopped then return status end
          local key = field(hash, $field.uniqueKey)
          if key ~= '' then
            if liveHolder(key) then return $reply.doubled end
            call('HSET', $key.unique, key, job)
          end
          call('ZREM', $key.failed(queue), job)
          call('HSET', hash, $field.startedAt, '', $field.endedAt, '')
          call('HDEL', hash, $field.crashes)
          for _, key in ipairs({ hash, hash .. $tail.dependents, $key.dependencies(job) }) do
            call('PERSIST', key)
          end
          push(queue, job, front)
          startTTL(hash)
          return $reply.requeued
        end

        """)
}
