import HoldfastRedis

extension JobScripts {
    /// The seconds between two reviews of a job. The pause grows with the job's age, and is shorter than the time for
    /// which a worker of RQ keeps a result by default.
    static let reviewPause: ClosedRange<Int> = 5...300

    static let review: RedisScript = .init(
        name: "review", names: Lua.names,
        contract: """
            Looks at the jobs with readers that are due; see `Lua/readers`.

            - ARGV: prefix.
            - Returns: `{trouble, more}`: the first error in keys that cannot be used, or ''; 1 if more are due, else 0.

            If a job is gone without a success, its deferred readers are canceled, except that it counts as failed for
            those that allow a failure. A finished job whose readers have all ended gets the rest of its time. A failed
            reader has not ended, because it can be requeued.

            Atomic, so no reader is added between the last one's end and the end of the result.
            """,
        [
            Lua.prelude, Lua.lenient, Lua.attempt, Lua.push, Lua.wake, Lua.readers, Lua.span, Lua.retain, Lua.prune,
            Lua.cancel,
        ] + """
            local due = redis.call('ZRANGEBYSCORE', $key.awaited, '-inf', NOW, 'LIMIT', 0, 200)
            if #due == 0 then return { '', 0 } end
            forgive()
            local function reads(child, status, job)
              if status == '' or status == $status.finished or status == $status.canceled then return false end
              return status == $status.created or call('SISMEMBER', $key.dependencies(child), job) == 1
            end
            local function letGo(job, state)
              local hash = $key.job(job)
              call('ZREM', $key.awaited, job)
              call('DEL', $key.passed(job))
              if state ~= $status.finished then return end
              local queue, keep = field(hash, $field.origin), span(field(hash, $field.resultTTL), 500)
              if keep >= 0 then
                keep = math.max(math.ceil(unix(field(hash, $field.endedAt)) + keep - NOW), 0)
                retain(job, keep, false)
                call('EXPIRE', $key.results(job), int(keep))
                call('ZADD', $key.finished(queue), 'XX', int(SEC + keep), job)
              end
              if keep == 0 then return call('ZREM', $key.finished(queue), job) end
              prune(queue, $status.finished, job)
            end
            -- Returns 'later' if the next call must go on with the child.
            local function bereave(child, job)
              local hash = $key.job(child)
              if field(hash, $field.toleratesFailures) == '1' then return free(child, job, $status.failed) end
              call('HSET', hash, $field.lostDependency, job)
              looked = looked + 10
              cancelJob(child, false)
            end
            local function review(job)
              local hash, readers, state = $key.job(job), $key.readers(job), actual(job)
              local isLost = call('EXISTS', hash, $key.passed(job)) == 0
              while looked < \(Lua.maximumWaking) do
                looked = looked + 3
                local child = call('SRANDMEMBER', readers)
                if not child then return letGo(job, state) end
                local status = actual(child)
                if reads(child, status, job) then
                  if not isLost then
                    if state == $status.finished then keepResult(job) end
                    local age = math.max(NOW - unix(field(hash, $field.createdAt)), \(reviewPause.lowerBound))
                    return call('ZADD', $key.awaited, int(SEC + math.min(age, \(reviewPause.upperBound))), job)
                  end
                  if status == $status.deferred and bereave(child, job) == 'later' then return end
                end
                call('SREM', readers, child)
              end
            end
            for _, job in ipairs(due) do
              if looked < \(Lua.maximumWaking) and not attempt(function() review(job) return true end) then
                call('ZADD', $key.awaited, int(SEC + \(reviewPause.upperBound)), job)
              end
            end
            return { trouble, (call('ZCOUNT', $key.awaited, '-inf', NOW) or 0) > 0 and 1 or 0 }
            """)
}
