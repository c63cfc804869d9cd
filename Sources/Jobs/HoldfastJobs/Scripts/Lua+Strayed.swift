import HoldfastRedis

extension Lua {
    /// A job's status can differ from its place. Python's `job.save()` writes the status that its object last saw, and
    /// the outcome of a job overwrites the status of another that Python has given the same id meanwhile. That other
    /// job shares the first one's record, and so inherits its unique key and its counts of attempts and crashes.
    /// - `strayed(job, queue, status)`: whether the status says that the job waits in a place where it is not. It
    ///   searches only the ends of a long queue: a second entry does no harm, because ``JobScripts/take`` skips it.
    /// - `unfinished(job, queue)`: whether a job whose execution has ended without an outcome must run again.
    /// - `counts(job, queue, status)`: whether an entry of a registry counts although the status is another. It does
    ///   unless the job is gone, was canceled or stopped, waits elsewhere, or has been started since it was enqueued.
    /// - `revive(job, queue, status)` undoes what an earlier outcome has left, before such a job enters its queue.
    static let strayed: LuaFragment = LuaFragment(
        needs: "P call field lenient", defines: "strayed unfinished counts revive", names: names,
        [runs] + """
            local function strayed(job, queue, status)
              local hash = $key.job(job)
              local origin = field(hash, $field.origin)
              if origin ~= '' then queue = origin end
              local place = status == $status.scheduled and $bare.scheduled(queue)
                or status == $status.deferred and $bare.deferred(queue)
                or status == $status.readyToEnqueue and $bare.ready(queue)
                or status == $status.rateLimited and $bare.rateLimited(field(hash, $field.limit))
              if place then return not lenient('ZSCORE', P .. ':' .. place, job) end
              local list = $key.queue(queue)
              return status == $status.queued and not lenient('LPOS', list, job, 'MAXLEN', 1000)
                and not lenient('LPOS', list, job, 'RANK', -1, 'MAXLEN', 1000)
            end
            local function unfinished(job, queue)
              local status = field($key.job(job), $field.status)
              return status == $status.started or strayed(job, queue, status)
            end
            local function counts(job, queue, status)
              if status == $status.created then return field($key.job(job), $field.batch) == '' end
              if status == $status.finished or status == $status.failed or status == $status.started then
                return field($key.job(job), $field.startedAt) == '' or status == $status.started and not runs(job, $
                  queue)
              end
              return strayed(job, queue, status)
            end
            local function revive(job, queue, status)
              if status ~= $status.finished and status ~= $status.failed and status ~= $status.stopped then return end
              lenient('ZREM', P .. (status == $status.finished and $head.finished or $head.failed) .. queue, job)
              lenient('PERSIST', $key.job(job))
            end

            """)

    /// `waits(queue, job, status)`: whether an entry of a queue stands for a job that must run; see
    /// ``JobScripts/take``.
    static let waits: LuaFragment = LuaFragment(
        needs: "P field runs strayed", defines: "ended waits", names: names,
        """
        local ended = { finished = true, failed = true, stopped = true }
        local function waits(queue, job, status)
          if status == $status.queued or status == $status.created or not status then return true end
          if ended[status] then return field($key.job(job), $field.startedAt) == '' end
          return (status == $status.started or strayed(job, queue, status)) and not runs(job, queue)
        end

        """)

    /// `isLost(job)`: whether a job on a cluster says `queued`, is nowhere in its queue, and does not run; see
    /// ``JobAdministration/lostJobs(within:)``.
    static let lost: LuaFragment = LuaFragment(
        needs: "P actual call field runs strayed", defines: "isLost", names: names,
        """
        local function isLost(job)
          local hash = $key.job(job)
          if not $isCluster or field(hash, $field.status) ~= $status.queued or call('HEXISTS', hash, $
            $field.data) == 0 then
            return false
          end
          local queue = field(hash, $field.origin)
          return queue ~= '' and strayed(job, queue, $status.queued) and not runs(job, queue)
            and not call('LPOS', $key.queue(queue), job) and actual(job) == $status.queued
        end

        """)

    /// `actual(job)` returns the status of a job, corrected by its place, or ''. It only reads.
    /// - A job waits although its status is an outcome, if it has not been started and has an entry where jobs wait.
    ///   After a stop, only its queue counts.
    /// - A job has failed although its status is an earlier one, if it is in the registry of failed jobs and nowhere
    ///   else, and its newest result is a failure since it was enqueued. An id that Python has enqueued again is in
    ///   that registry too. Older results are not read, because they can be large.
    static let actual: LuaFragment = LuaFragment(
        needs: "P STAMP call field lenient runs strayed", defines: "anywhere waitingStates failureTypes actual",
        names: names,
        [unix] + """
            local anywhere = { $status.scheduled, $status.deferred, $status.rateLimited, $status.queued }
            local waitingStates = { finished = anywhere, failed = anywhere, stopped = { $status.queued } }
            local failureTypes = { [$resultType.failed] = true, [$resultType.stopped] = true, $
              [$resultType.maximumRetriesExceeded] = true }
            local function actual(job)
              local hash = $key.job(job)
              local known = call('HMGET', hash, $list(known: $field.status, $field.origin, $field.startedAt)) or {}
              local status, queue = $known.status or '', $known.origin or ''
              if waitingStates[status] then
                for _, place in ipairs($known.startedAt == '' and waitingStates[status] or {}) do
                  if not strayed(job, queue, place) then return place end
                end
                return status
              end
              if not lenient('ZSCORE', $key.failed(queue), job) then return status end
              local since = field(hash, $field.enqueuedAt)
              if since == '' then since = field(hash, $field.createdAt) end
              local from = string.format('%d', math.max(0, math.floor(tonumber(unix(since)) * 1000)))
              local newest = (lenient('XREVRANGE', $key.results(job), '+', from, 'COUNT', 1) or {})[1]
              if not newest or newest[2][1] ~= $resultField.type or not failureTypes[newest[2][2]] $
                or runs(job, queue) then
                return status
              end
              -- The search in the queue costs most, so it comes last.
              return (status == $status.started or strayed(job, queue, status)) and $status.failed or status
            end

            """)
}
