extension Lua {
    /// Limits by key, as in RQ 3.0 (its `rate_limit.py`) and on the same Redis keys. The rate is Holdfast's own.
    /// - `rq:rl-keys` lists the limits, and `rq:rl:<key>` holds the settings of one.
    /// - `rq:rl:<key>:allowed` holds the jobs that have a place, and `…:rate_limited` those that wait for one, oldest
    ///   first.
    /// - `rq:hf:due:<key>`, Holdfast's own, says when the bucket of the rate will be full again. It is a separate key
    ///   because RQ's maintenance deletes the keys of a limit without jobs.
    ///
    /// The functions:
    /// - `limit(job)` returns the limit in a job's record as `{key, concurrency, interval, burst}`, or nil.
    /// - `line(job, known, order, decides)` makes a job wait for a place. Returns false if it cannot. `order` sorts
    ///   jobs of the same moment. With `decides` the job's settings replace those of the limit.
    /// - `fill(key)` moves waiting jobs into their queues while the concurrency and the rate allow it (the generic cell
    ///   rate algorithm), and returns how many. One script looks at 250 jobs at most, expired ones included. A job
    ///   whose queue cannot be used goes behind the others.
    /// - `vacate(job, key)` passes a job's place on to the next job, unless the job waits or runs.
    ///
    /// An error in a limit's keys never ends the script, because its earlier writes would stay. Maintenance tries
    /// again. Needs lenient.
    static let limits =
        strayed + actual + """
            local function limit(job)
              local known = lenient('HMGET', P .. ':job:' .. job, 'rate_limit_key', 'rate_limit_concurrency',
                'hf_rate_interval', 'hf_rate_burst') or {}
              if not known[1] or known[1] == '' or not tonumber(known[2] or '') then return nil end
              return known
            end
            local function line(job, known, order, decides)
              local base = P .. ':rl:' .. known[1]
              if not lenient('ZADD', base .. ':rate_limited', string.format('%.6f', NOW + order / 1000000), job) then
                return false
              end
              lenient('SADD', P .. ':rl-keys', known[1])
              if decides or lenient('EXISTS', base) == 0 then
                lenient('HSET', base, 'concurrency', known[2])
                if known[3] then
                  lenient('HSET', base, 'hf_interval', known[3], 'hf_burst', known[4] or '1')
                else
                  lenient('HDEL', base, 'hf_interval', 'hf_burst')
                end
              end
              return true
            end
            local places = 250
            local function fill(key)
              local base, bucket, admitted = P .. ':rl:' .. key, P .. ':hf:due:' .. key, 0
              local known = lenient('HMGET', base, 'concurrency', 'hf_interval', 'hf_burst') or {}
              local used = lenient('ZCARD', base .. ':allowed')
              if not used then return 0 end
              local free = (tonumber(known[1] or '') or 0) - used
              local interval, due = tonumber(known[2] or ''), NOW
              local burst = interval and interval * (tonumber(known[3] or '') or 1) or 0
              local changed = false
              if interval then
                -- An earlier rate, or a clock that was ahead, can leave more than a full bucket.
                local stored = tonumber(lenient('GET', bucket) or '') or 0
                changed = stored > NOW + burst
                due = math.min(math.max(stored, NOW), NOW + burst)
              end
              while admitted < free and places > 0 and (not interval or due + interval - NOW <= burst + 0.000001) do
                local next = (lenient('ZRANGE', base .. ':rate_limited', 0, 0) or {})[1]
                if not next then break end
                local hash = P .. ':job:' .. next
                local job = lenient('HMGET', hash, 'origin', 'status', 'enqueue_at_front', 'hf_front',
                  'rate_limit_key') or {}
                -- The entry of an expired job stays, and a later job may have its id.
                local waits = job[1] and (job[2] == 'rate_limited' or job[5] == key and counts(next, job[1], job[2]))
                if not waits then
                  if not lenient('ZREM', base .. ':rate_limited', next) then break end
                elseif not lenient('LLEN', P .. ':queue:' .. job[1])
                  or not lenient('ZADD', base .. ':allowed', STAMP, next)
                then
                  lenient('ZADD', base .. ':rate_limited', STAMP, next)
                  break
                else
                  lenient('ZREM', base .. ':rate_limited', next)
                  lenient('SADD', P .. ':queues', P .. ':queue:' .. job[1])
                  revive(next, job[1], job[2])
                  lenient('HSET', hash, 'status', 'queued', 'enqueued_at', ISO)
                  local push = (job[3] == '1' or job[4]) and 'LPUSH' or 'RPUSH'
                  if lenient(push, P .. ':queue:' .. job[1], next) == 1 then ring(job[1]) end
                  if job[4] then lenient('HDEL', hash, 'hf_front') end
                  admitted = admitted + 1
                  if interval then due = due + interval end
                end
                places = places - 1
              end
              if interval and (changed or admitted > 0) then
                lenient('SET', bucket, string.format('%.6f', due), 'PX', int(math.ceil((due - NOW) * 1000) + 1))
              end
              return admitted
            end
            local function vacate(job, key)
              local status = field(P .. ':job:' .. job, 'status')
              if status == 'queued' or status == 'started' then return end
              if lenient('ZREM', P .. ':rl:' .. key .. ':allowed', job) == 1 then fill(key) end
            end

            """
}
