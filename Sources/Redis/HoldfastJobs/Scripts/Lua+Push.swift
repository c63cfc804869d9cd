extension Lua {
    /// `push(queue, job, front)` puts a job into its queue. A job with a limit waits for a place first, unless it has
    /// one. If the key of the queue has the wrong type, the job is scheduled, so that it is not lost and is tried
    /// again. Includes ``limits``; needs lenient.
    ///
    /// `startTTL(hash)` lets the record of a job expire after its `ttl`, unless Redis would refuse that number.
    static let push =
        limits + """
            local pushes = 0
            local function postpone(queue, job)
              call('HSET', P .. ':job:' .. job, 'status', 'scheduled', 'worker_name', '', 'origin', queue)
              call('ZADD', P .. ':scheduled:' .. queue, string.format('%.3f', NOW + 5), job)
            end
            local function startTTL(hash)
              local ttl = tonumber(field(hash, 'ttl')) or 0
              if ttl > 0 and ttl < 1e10 then call('EXPIRE', hash, int(math.ceil(ttl))) end
            end
            local function push(queue, job, front)
              local known = limit(job)
              if known and not lenient('ZSCORE', P .. ':rl:' .. known[1] .. ':allowed', job) then
                pushes = pushes + 1
                if not line(job, known, pushes, false) then return postpone(queue, job) end
                call('HSET', P .. ':job:' .. job, 'status', 'rate_limited', 'worker_name', '', 'origin', queue)
                if front then call('HSET', P .. ':job:' .. job, 'hf_front', '1') end
                fill(known[1])
                return
              end
              local list = P .. ':queue:' .. queue
              local length = lenient(front and 'LPUSH' or 'RPUSH', list, job)
              if not length then return postpone(queue, job) end
              if length == 1 then ring(queue) end
              call('SADD', P .. ':queues', list)
              call('HSET', P .. ':job:' .. job, 'status', 'queued', 'enqueued_at', ISO, 'worker_name', '')
            end

            """
}
