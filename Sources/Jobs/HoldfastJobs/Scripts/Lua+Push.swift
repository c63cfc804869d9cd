import HoldfastRedis

extension Lua {
    /// `push(queue, job, front)` puts a job into its queue. A job with a limit waits for a place first, unless it has
    /// one. If the key of the queue has the wrong type, the job is scheduled, so that it is not lost and is tried
    /// again. Includes ``limits``.
    ///
    /// `startTTL(hash)` lets the record of a job expire after its `ttl`, unless Redis would refuse that number.
    static let push: LuaFragment = LuaFragment(
        needs: "ISO NOW P STAMP call field int lenient ring", defines: "pushes postpone startTTL push", names: names,
        [limits] + """
            local pushes = 0
            local function postpone(queue, job)
              call('HSET', $key.job(job), $field.status, $status.scheduled, $field.worker, '', $field.origin, queue)
              call('ZADD', $key.scheduled(queue), string.format('%.3f', NOW + 5), job)
            end
            local function startTTL(hash)
              local ttl = tonumber(field(hash, $field.ttl)) or 0
              if ttl > 0 and ttl < 1e10 then call('EXPIRE', hash, int(math.ceil(ttl))) end
            end
            local function push(queue, job, front)
              local known = limit(job)
              if known and not lenient('ZSCORE', $key.allowed(known[$#limit.limit]), job) then
                pushes = pushes + 1
                if not line(job, known, pushes, false) then return postpone(queue, job) end
                call('HSET', $key.job(job), $field.status, $status.rateLimited, $field.worker, '', $field.origin, queue)
                if front then call('HSET', $key.job(job), $field.front, '1') end
                fill(known[$#limit.limit])
                return
              end
              local list = $key.queue(queue)
              local length = lenient(front and 'LPUSH' or 'RPUSH', list, job)
              if not length then return postpone(queue, job) end
              if length == 1 then ring(queue) end
              call('SADD', $key.queues, list)
              call('HSET', $key.job(job), $field.status, $status.queued, $field.enqueuedAt, ISO, $field.worker, '')
            end

            """)
}
