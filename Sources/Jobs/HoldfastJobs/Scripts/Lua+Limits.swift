import HoldfastRedis

extension Lua {
    /// Limits by key, as in RQ 3.0 (its `rate_limit.py`) and on the same Redis keys. The rate is Holdfast's own.
    /// - `rq:rl-keys` lists the limits, and `rq:rl:<key>` holds the settings of one.
    /// - `rq:rl:<key>:allowed` holds the jobs that have a place, and `…:rate_limited` those that wait for one, oldest
    ///   first.
    /// - `rq:hf:due:<key>`, Holdfast's own, says when the bucket of the rate will be full again. It is a separate key
    ///   because RQ's maintenance deletes the keys of a limit without jobs. It paces the entries into the queues, and
    ///   so Python's workers too. `rq:hf:starts:<key>` is the bucket of the starts; see ``spendRate``.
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
    /// again.
    static let limits: LuaFragment = LuaFragment(
        needs: "ISO NOW P STAMP call field int lenient ring", defines: "limit line places fill vacate", names: names,
        [strayed, actual] + """
            local function limit(job)
              local known = lenient('HMGET', $key.job(job), $list(limit: $field.limit, $field.concurrency,
                $field.rateInterval, $field.rateBurst)) or {}
              if not known[$#limit.limit] or known[$#limit.limit] == '' or not tonumber(known[$#limit.concurrency] $
                or '') then return nil end
              return known
            end
            local function line(job, known, order, decides)
              local base = $key.limit(known[$#limit.limit])
              if not lenient('ZADD', base .. $tail.rateLimited, string.format('%.6f', NOW + order / 1000000), job) then
                return false
              end
              lenient('SADD', $key.limits, known[$#limit.limit])
              if decides or lenient('EXISTS', base) == 0 then
                lenient('HSET', base, $limitField.concurrency, known[$#limit.concurrency])
                if known[$#limit.rateInterval] then
                  lenient('HSET', base, $limitField.interval, known[$#limit.rateInterval], $limitField.burst, $
                    known[$#limit.rateBurst] or '1')
                else
                  lenient('HDEL', base, $limitField.interval, $limitField.burst)
                end
              end
              return true
            end
            local places = 250
            local function fill(key)
              local base, bucket, admitted = $key.limit(key), $key.bucket(key), 0
              local known = lenient('HMGET', base, $list(known: $limitField.concurrency, $limitField.interval, $
                $limitField.burst)) or {}
              local used = lenient('ZCARD', base .. $tail.allowed)
              if not used then return 0 end
              local free = (tonumber($known.concurrency or '') or 0) - used
              local interval, due = tonumber($known.interval or ''), NOW
              local burst = interval and interval * (tonumber($known.burst or '') or 1) or 0
              local changed = false
              if interval then
                -- An earlier rate, or a clock that was ahead, can leave more than a full bucket.
                local stored = tonumber(lenient('GET', bucket) or '') or 0
                changed = stored > NOW + burst
                due = math.min(math.max(stored, NOW), NOW + burst)
              end
              while admitted < free and places > 0 and (not interval or due + interval - NOW <= burst + 0.000001) do
                local next = (lenient('ZRANGE', base .. $tail.rateLimited, 0, 0) or {})[1]
                if not next then break end
                local hash = $key.job(next)
                local job = lenient('HMGET', hash, $list(job: $field.origin, $field.status, $field.atFront, $
                  $field.front,
                  $field.limit)) or {}
                -- The entry of an expired job stays, and a later job may have its id.
                local waits = $job.origin and ($job.status == $status.rateLimited or $job.limit == key $
                  and counts(next, $job.origin, $job.status))
                if not waits then
                  if not lenient('ZREM', base .. $tail.rateLimited, next) then break end
                elseif not lenient('LLEN', $key.queue($job.origin))
                  or not lenient('ZADD', base .. $tail.allowed, STAMP, next)
                then
                  lenient('ZADD', base .. $tail.rateLimited, STAMP, next)
                  break
                else
                  lenient('ZREM', base .. $tail.rateLimited, next)
                  lenient('SADD', $key.queues, $key.queue($job.origin))
                  revive(next, $job.origin, $job.status)
                  lenient('HSET', hash, $field.status, $status.queued, $field.enqueuedAt, ISO)
                  local push = ($job.atFront == '1' or $job.front) and 'LPUSH' or 'RPUSH'
                  if lenient(push, $key.queue($job.origin), next) == 1 then ring($job.origin) end
                  if $job.front then lenient('HDEL', hash, $field.front) end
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
              local status = field($key.job(job), $field.status)
              if status == $status.queued or status == $status.started then return end
              if lenient('ZREM', $key.allowed(key), job) == 1 then fill(key) end
            end

            """)

    /// `spendRate(queue, job, key)` returns whether the rate of a limit lets the job start now. Otherwise the job gives
    /// its place up, and waits ahead of those that have never had one. The limit admits the next job when it may
    /// start.
    static let spendRate: LuaFragment = LuaFragment(
        needs: "NOW P call int", defines: "returned spendRate", names: names,
        """
        local returned = 0
        local function spendRate(queue, job, key)
          local rate = call('HMGET', $key.limit(key), $list(rate: $limitField.interval, $limitField.burst)) or {}
          local interval = tonumber($rate.interval or '')
          if not interval then return true end
          local function store(bucket, due)
            call('SET', bucket, string.format('%.6f', due), 'PX', int(math.ceil((due - NOW) * 1000) + 1))
          end
          local burst = interval * (tonumber($rate.burst or '') or 1)
          local due = math.min(math.max(tonumber(call('GET', $key.starts(key)) or '') or 0, NOW), NOW + burst)
          if due + interval - NOW <= burst + 0.000001 then
            store($key.starts(key), due + interval)
            return true
          end
          returned = returned + 1
          local order = (tonumber(call('ZSCORE', $key.allowed(key), job) or '') or NOW) - 1e9 + returned / 1000000
          -- A job that cannot wait there must not be lost.
          if not call('ZADD', $key.rateLimited(key), string.format('%.6f', order), job) then return true end
          call('ZREM', $key.allowed(key), job)
          call('HSET', $key.job(job), $field.status, $status.rateLimited, $field.origin, queue)
          store($key.starts(key), due)
          store($key.bucket(key), due)
          return false
        end
        """)
}
