import HoldfastRedis

extension Lua {
    /// `span(text, otherwise)` reads a TTL or a counter, else `otherwise`. Larger numbers are reduced to ten digits. An
    /// invalid value in one record (`nan`, 1e999) must not fail the command for a whole batch.
    static let span: LuaFragment = LuaFragment(
        defines: "span", names: names,
        """
        local function span(text, otherwise)
          if not string.find(text, '^%-?%d+$') then return otherwise end
          return #text <= 10 and tonumber(text) or $isNegative(text) and -1 or 9999999999
        end

        """)

    /// `retain(job, seconds, alone)` sets how long a job's record stays: -1 for ever, 0 deletes it. `alone` says that
    /// the job has no dependents and no dependencies.
    static let retain: LuaFragment = LuaFragment(
        needs: "P call int", defines: "retain", names: names,
        """
        local function retain(job, seconds, alone)
          local keys = { $key.job(job), $key.dependents(job),
            $key.dependencies(job) }
          for index = 1, alone and 1 or 3 do
            if seconds == 0 then call('UNLINK', keys[index])
            elseif seconds < 0 then call('PERSIST', keys[index])
            else call('EXPIRE', keys[index], int(seconds)) end
          end
        end

        """)

    /// `record(job, seconds, ...)` appends an entry to a job's result stream, and sets how long the stream stays.
    static let record: LuaFragment = LuaFragment(
        needs: "P call int", defines: "record", names: names,
        """
        local function record(job, seconds, ...)
          local key = $key.results(job)
          call('XADD', key, 'MAXLEN', '~', '10', '*', ...)
          if seconds < 0 then call('PERSIST', key) else call('EXPIRE', key, int(seconds)) end
        end

        """)

    /// `prune(queue, kind, job)` notes that a job has ended as `finished` or `failed`. If the queue keeps only a number
    /// of them (``Queue/retain(_:)``), it deletes the records that ended first, at most 500 in one script beside one
    /// for each job. It costs one command for a queue
    /// without such a number. A record that is live again, ended differently since, or has readers, only leaves the
    /// list.
    static let prune: LuaFragment = LuaFragment(
        needs: "NOW P actual call", defines: "limits ends spare prune", names: names,
        """
        local limits, ends, spare = {}, 0, 500
        local function prune(queue, kind, job)
          limits[queue] = limits[queue] or call('HMGET', $key.retained(queue), $status.finished, $status.failed) or {}
          local limit = tonumber(limits[queue][kind == $status.finished and 1 or 2] or nil)
          if not limit then return end
          local ended = $key.ended(kind, queue)
          -- Keeps the order of the jobs in one batch.
          ends = ends + 1
          call('ZADD', ended, string.format('%.6f', NOW + ends / 1000000), job)
          local surplus = (call('ZCARD', ended) or 0) - limit
          if surplus < 1 then return end
          local old = call('ZPOPMIN', ended, math.min(surplus, 1 + spare)) or {}
          spare = spare - math.max(#old / 2 - 1, 0)
          for index = 1, #old, 2 do
            local hash = $key.job(old[index])
            local known = call('HMGET', hash, $list(known: $field.status, $field.startedAt, $field.createdAt, $
              $field.counted)) or {}
            local status = $known.status
            -- Python has saved the job while it ran, or has given its id to a new job, which may wait anywhere.
            if $known.startedAt == '' then status = $known.createdAt == $known.counted and actual(old[index]) end
            local isRead = kind == $status.finished and call('EXISTS', $key.readers(old[index])) == 1
            if not isRead and status == kind or (kind == $status.failed and status == $status.stopped) then
              call('ZREM', $key.registry(kind, queue), old[index])
              call('UNLINK', hash, hash .. $tail.dependents, $key.dependencies(old[index]),
                $key.results(old[index]))
            end
          end
        end

        """)

    /// `unix(text)` converts a time in a job's record to Unix seconds, as text. Returns `STAMP` if it is not a time (H.
    /// Hinnant's days_from_civil).
    static let unix: LuaFragment = LuaFragment(
        needs: "STAMP", defines: "unix", names: names,
        """
        local function unix(text)
          local year, month, day, hour, minute, second =
            string.match(text, '^(%d+)-(%d+)-(%d+)T(%d+):(%d+):([%d.]+)Z$')
          if not year then return STAMP end
          local y = month + 0 <= 2 and year - 1 or year + 0
          local era = math.floor(y / 400)
          local yoe = y - era * 400
          local doy = math.floor((153 * (month + (month + 0 > 2 and -3 or 9)) + 2) / 5) + day - 1
          local doe = yoe * 365 + math.floor(yoe / 4) - math.floor(yoe / 100) + doy
          local days = era * 146097 + doe - 719468
          return string.format('%d.%06d', days * 86400 + hour * 3600 + minute * 60 + math.floor(second),
            math.floor((second - math.floor(second)) * 1000000 + 0.5) % 1000000)
        end

        """)

    /// `count(worker, successes, failures, seconds)` adds to a worker's statistics, and marks the worker as idle if it
    /// has no executions. Does nothing if the worker's record is gone.
    static let count: LuaFragment = LuaFragment(
        needs: "P call", defines: "count", names: names,
        """
        local function count(worker, successes, failures, seconds)
          local key = $key.worker(worker)
          if call('EXISTS', key) == 0 then return end
          if successes > 0 then call('HINCRBY', key, $workerField.successes, successes) end
          if failures > 0 then call('HINCRBY', key, $workerField.failures, failures) end
          if seconds > 0 then call('HINCRBYFLOAT', key, $workerField.workingTime, string.format('%.6f', seconds)) end
          if call('EXISTS', $key.claims(worker)) == 0 then call('HSET', key, $workerField.state, 'idle') end
        end

        """)
}
