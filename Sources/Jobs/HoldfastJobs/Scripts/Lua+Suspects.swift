package import HoldfastRedis

/// A job that has been present at two deaths of workers is a suspect. A worker runs one suspect at a time, so that a
/// job which kills its workers reaches the crash limit alone.
///
/// | key or field | content |
/// |---|---|
/// | `hf_suspect` of a job | 1 for a suspect; it counts only beside `hf_crashes` |
/// | `P:hf:suspect:WORKER` | the last suspect that the worker has taken |
/// | `P:hf:postponed:WORKER` | the suspects that the worker has left for later |
extension Lua {
    /// The function of the jobs that execute runs.
    package static let runFunction: String = "holdfast.agent.run"

    /// A run ends itself after so many crashes without progress, whatever the crash limit of its workers is.
    package static let mostCrashesOfRun: Int = 8

    /// `countCrash(hash, limit)` returns the job's crashes, and whether it must fail. A worker with a high limit
    /// expects many deaths, and suspects a plain job only near that limit.
    package static let countCrash: LuaFragment = LuaFragment(
        needs: "call field", defines: "countCrash", names: names,
        """
        local function countCrash(hash, limit)
          local crashes = call('HINCRBY', hash, $field.crashes, 1) or (call('HSET', hash, $field.crashes, 1) and 1)
          local head = '["\(runFunction)",'
          local isRun = string.sub(field(hash, $field.data), 1, #head) == head
          call('HSET', hash, $field.suspect, crashes >= (isRun and 2 or math.max(2, limit - 3)) and 1 or 0)
          -- The job of a run fails only if the run even kills the workers that want to end it.
          return crashes, crashes >= (isRun and math.max(limit, \(mostCrashesOfRun + 4)) or limit)
        end

        """)

    /// Parts of ``JobScripts/take``.
    ///
    /// - `postponesSuspect(queue, job, limit)` schedules a suspect if the worker has one already, so that any worker
    ///   can take it a second later. The worker must not even claim it, because its death would then count against that
    ///   job too. A job with a limit gives up its place there, and waits for a new one when it is due.
    /// - `recallSuspect()` puts one of these back into its queue, as soon as the worker is free for it.
    static let suspects: LuaFragment = LuaFragment(
        needs: "NOW P call field postponed records worker",
        defines: "hasSuspect isTaken postponesSuspect recallSuspect", names: names,
        """
        local hasSuspect
        local function isTaken()
          if hasSuspect then return true end
          local job = call('GET', $key.suspect(worker))
          local known = job and call('HMGET', records .. job, $list(last: $field.crashes, $field.status, $
            $field.worker))
          return known and known[$#last.crashes] and known[$#last.status] == $status.started $
            and known[$#last.worker] == worker
        end
        local function postponesSuspect(queue, job, limit)
          if field(records .. job, $field.suspect) ~= '1' then return false end
          if not isTaken() then
            hasSuspect = true
            call('SET', $key.suspect(worker), job, 'EX', 86400)
            return false
          end
          if not call('ZADD', $key.scheduled(queue), string.format('%.3f', NOW + 1), job) then return false end
          call('HSET', records .. job, $field.status, $status.scheduled, $field.origin, queue)
          if limit ~= '' then
            call('ZREM', $key.allowed(limit), job)
            return true
          end
          call('SADD', postponed, job)
          call('EXPIRE', postponed, 60)
          return true
        end
        local function recallSuspect()
          for _ = 1, isTaken() and 0 or 100 do
            local job = call('SPOP', postponed)
            if not job then return end
            local queue = field(records .. job, $field.origin)
            local due = field(records .. job, $field.status) == $status.scheduled
              and call('ZSCORE', $key.scheduled(queue), job)
            -- Python's scheduler may have read the entry already, and would enqueue the job a second time.
            local isOurs = due and call('EXISTS', $key.schedulerLock(queue)) == 0
            if isOurs and tonumber(due) <= NOW + 1.001 and call('LPUSH', $key.queue(queue), job) then
              call('ZREM', $key.scheduled(queue), job)
              return call('HSET', records .. job, $field.status, $status.queued)
            end
          end
        end
        """)
}
