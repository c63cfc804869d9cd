import HoldfastRedis

extension JobScripts {
    enum Empty: String, ScriptParameter { case queue, most }

    static let empty = RedisScript(
        name: "empty", names: Lua.names(with: Empty.self),
        contract: """
            Deletes a batch of the jobs that wait in a queue.

            - ARGV: prefix; queue; how many at most.
            - Returns: `{entries, deleted}`: how many entries were removed from the list, and how many records were
              deleted. The record stays if the job runs or has ended, which happens when a job has two entries.

            Atomic, so a job is either taken by a worker or deleted, never both.
            """,
        [Lua.prelude, Lua.lenient, Lua.strayed, Lua.waits, Lua.disown] + """
            local entries, deleted = 0, 0
            while entries < tonumber($arg.most) do
              local job = redis.call('LPOP', $key.queue($arg.queue))
              if not job then break end
              entries = entries + 1
              local hash = $key.job(job)
              local status = redis.call('HGET', hash, $field.status)
              if runs(job, $arg.queue) then
                if status == $status.queued then redis.call('HSET', hash, $field.status, $status.started) end
              elseif waits($arg.queue, job, status) and redis.call('EXISTS', hash) == 1 then
                revive(job, $arg.queue, status)
                disown(job)
                redis.call('UNLINK', hash, $key.results(job), hash .. $tail.dependents,
                  $key.dependencies(job))
                deleted = deleted + 1
              end
            end
            return { entries, deleted }
            """)

    static let measure = RedisScript(
        name: "measure", names: Lua.names,
        contract: """
            Reads how many jobs of a queue are in each state, and how long the next one has waited.

            - ARGV: prefix; the queues.
            - Returns: `{time, suspended, queue, queue, …}`: the server's time (Unix seconds), 1 under `rq suspend`, and
              each queue as `{queued, started, finished, failed, deferred, scheduled, canceled, paused, since}`. `since`
              is the `enqueued_at` of its first job, '' if unknown.

            Reads only. Atomic, so the numbers of a queue are consistent.
            """,
        [Lua.prelude] + """
            local out = { STAMP, redis.call('EXISTS', $key.suspended) }
            for at = $#arg.rest, #ARGV do
              local queue = ARGV[at]
              local entry = { redis.call('LLEN', $key.queue(queue)) }
              for _, registry in ipairs({ $registry.wip, $registry.finished, $registry.failed, $registry.deferred, $
                $registry.scheduled, $registry.canceled }) do
                entry[#entry + 1] = redis.call('ZCARD', $key.registry(registry, queue))
              end
              entry[#entry + 1] = redis.call('EXISTS', $key.paused(queue))
              local head = redis.call('LINDEX', $key.queue(queue), 0)
              entry[#entry + 1] = head and field($key.job(head), $field.enqueuedAt) or ''
              out[#out + 1] = entry
            end
            return out
            """)
}
