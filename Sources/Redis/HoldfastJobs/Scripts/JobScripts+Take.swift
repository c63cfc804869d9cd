import HoldfastRedis

extension JobScripts {
    /// A take ends before the data of its jobs exceeds this many bytes, unless it is a single job.
    static let maximumTakenBytes = 2 << 20

    /// Takes jobs from an ordered list of queues, and claims them for a worker in the same step.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; worker; lease in milliseconds; margin in seconds (``WorkerConfiguration/margin``); how many jobs
    ///   at most; 24 new hexadecimal digits; the usual `timeout` and `keep`; how many executions the worker may have in
    ///   all, or ''; the queues, most urgent first. The jobs of a lane are returned under its parent; see
    ///   ``Subqueues``.
    /// - Returns: `{closed, skipped, time, trouble, more, queue, number, job, …, queue, number, job, …}`.
    ///   - `closed`: the paused queues, separated by commas, or `*` under `rq suspend`. Nothing is taken from them.
    ///   - `skipped`: the number of ids whose record is gone or that do not wait any more. `time`: the server's time.
    ///   - `trouble`: the first error of a queue whose keys cannot be used, or ''. Nothing is taken from such a queue.
    ///   - `more`: 1 if there may be more jobs, because the take stopped at a bound; 2 if ``wake`` has dependents to
    ///     enqueue, or ``settle`` batches; else 0.
    ///   - Each queue is followed by the number of its jobs, and each job is `id, data, enqueued_at, rest`, with '' for
    ///     a missing time. `rest` is '' for the first execution of a job with the usual settings, else `{timeout,
    ///     token, executions, crashes, keep}` with '' for a missing timeout. A job that repeats adds the number of its
    ///     earlier runs, and one with ``WorkMarks`` adds that number and their field.
    ///   - `keep`: for how many seconds the record stays after a success, or '' if there is more to do then. The worker
    ///     sends it back with the outcome, so the server need not read most records a second time.
    ///   - The id of an execution is the 24 digits and, in eight more, the place of its job in the reply.
    ///
    /// No crash and no error in the middle can lose a job: all that can fail comes first, and an id that has left its
    /// queue is in `rq:wip`.
    ///
    /// A job waits if its status is queued, created or missing (a minimal record written by hand). It also waits if its
    /// status is `started` but no execution is registered, and if it has ended but has not been started since it was
    /// enqueued: Python leaves such a record if it enqueues a job again while it runs. It waits too if it has
    /// ``Lua/strayed``. All other ids were taken before through another entry of the list, or were canceled. A call
    /// ends after it has skipped 1000 such ids, or when its jobs carry ``maximumTakenBytes``, because the worker must
    /// hold the whole reply in memory.
    ///
    /// RQ's records of the execution (`rq:execution:…`, `rq:executions:…`, `rq:worker:…:executions`) are created by the
    /// first renewal, because most jobs end before it. Until then two records of Holdfast's own name the execution: the
    /// job's field `hf_execution` and the worker's `rq:claims:…`. A job with a limit gets RQ's records at once, because
    /// Python gives the place of a canceled job away unless it finds them.
    static let take = RedisScript(
        name: "take", minimumVersion: minimumVersion, feature: feature,
        Lua.prelude + Lua.lenient + Lua.span + Lua.strayed + Lua.waits + Lua.enrol + """
            local worker, lease, margin, want = ARGV[2], tonumber(ARGV[3]) / 1000, tonumber(ARGV[4]), tonumber(ARGV[5])
            local closed, pauses = {}, { P .. ':suspended' }
            for at = 10, #ARGV do pauses[at - 8] = P .. ':paused:' .. ARGV[at] end
            local waking, batches = P .. ':hf:wakes', P .. ':hf:batches'
            local postponed = P .. ':hf:postponed:' .. worker
            local some = call('EXISTS', waking, batches, postponed, P .. ':hf:full', unpack(pauses)) > 0
            if some then
              if call('EXISTS', pauses[1]) == 1 then return { '*', 0, STAMP, '', 0 } end
              for at = 10, #ARGV do
                local parent = string.match(ARGV[at], '^(.+)\(QueueName.subqueueMark)') or ARGV[at]
                if call('EXISTS', pauses[at - 8], P .. ':paused:' .. parent) > 0 then
                  closed[#closed + 1] = ARGV[at]
                  closed[ARGV[at]] = true
                end
              end
            end
            call = lenient
            local taken, skipped, seen, counted, fits, bytes, full, filled = 0, 0, {}, {}, {}, 0, false, 5
            local out, records, usualTimeout, usualKeep = {}, P .. ':job:', ARGV[7], ARGV[8]
            local deadline = string.format('%.6f', NOW + lease)
            local score, live = int(math.ceil(NOW + lease) + margin), math.ceil(lease) + margin + 60
            local mine = P .. ':claims:' .. worker
            if ARGV[9] ~= '' then want = math.min(want, tonumber(ARGV[9]) - (call('SCARD', mine) or 0)) end
            \(Lua.takeUrgent)
            \(Lua.suspects)
            if some then recallSuspect() end
            local function look(queue, job, isLane)
              if seen[job] or not string.find(job, '^%C+$') then return nil end
              if isLane and not call('ZSCORE', P .. ':scheduled:' .. queue, job) then return nil end
              seen[job] = true
              local known = redis.pcall('HMGET', records .. job, 'data', 'status', 'timeout', 'origin', 'ttl',
                'result_ttl', 'hf_token', 'hf_crashes', 'success_callback_name', 'webhooks', 'repeats_left',
                'rate_limit_key', 'enqueued_at', 'hf_marks')
              if known.err or not known[1] then return nil end
              if not (isLane and known[2] == 'scheduled' or waits(queue, job, known[2])) then return nil end
              -- A job with a limit holds its place while it is queued, and must not leave its queue.
              if known[8] and (known[12] or '') == '' and postponesSuspect(queue, job) then return nil end
              return known
            end
            local function register(queue, members, scores, deadlines)
              if not call('ZADD', P .. ':wip:' .. queue, unpack(scores)) then return false end
              if call('ZADD', P .. ':lease:' .. queue, unpack(deadlines)) and call('SADD', mine, unpack(members)) then
                return true
              end
              call('ZREM', P .. ':wip:' .. queue, unpack(members))
              call('ZREM', P .. ':lease:' .. queue, unpack(members))
              return false
            end
            local function renew(queue, job, hash, known, again)
              if not known[4] then call('HSET', hash, 'origin', queue) end
              if again then
                call('HSET', hash, 'ended_at', '')
                if ended[known[2]] then
                  call('ZREM', P .. ':finished:' .. (known[4] or queue), job)
                  call('ZREM', P .. ':failed:' .. (known[4] or queue), job)
                end
              end
              -- A record can expire if it has a TTL, or after an earlier execution. Python enqueues a job again without
              -- changing that, and its records have every field.
              if known[5] or known[9] or again then
                call('PERSIST', hash)
                call('PERSIST', hash .. ':dependents')
                call('PERSIST', P .. ':job::' .. job .. ':dependencies')
              end
            end
            -- Python writes a new job over the record of an old one with its id, and leaves our counters.
            local function recount(hash, known)
              local times = call('HMGET', hash, 'created_at', 'hf_created') or {}
              if not times[1] or times[1] == times[2] then return end
              if times[2] then
                call('HDEL', hash, 'hf_executions', 'hf_crashes', 'hf_repeats')
                known[8] = false
              end
              call('HSET', hash, 'hf_created', times[1])
            end
            local function claim(queue, job, execution, known)
              local hash, token, executions = records .. job, 1, 1
              if known[9] then recount(hash, known) end
              -- After an execution by Holdfast there is a token, even if the job was enqueued again since.
              if known[7] then
                token = span(known[7], 0) + 1
                executions = span(field(hash, 'hf_executions'), 0) + 1
              end
              call('HSET', hash, 'status', 'started', 'started_at', ISO, 'worker_name', worker,
                'hf_token', int(token), 'hf_executions', int(executions), 'hf_execution', queue .. ':' .. execution)
              local again = executions > 1 or ended[known[2]]
              if again or not known[4] or known[5] or known[9] then renew(queue, job, hash, known, again) end
              if known[12] and known[12] ~= '' then
                enrol(job, execution, worker, STAMP, tonumber(score), live)
                call('EXPIRE', P .. ':worker:' .. worker .. ':executions', live + 60)
              end
              local keep = known[6] or '500'
              if keep ~= usualKeep then keep = span(keep, '') end
              local follows = (known[9] and known[9] ~= '') or known[10] or (known[11] and known[11] ~= '0')
                or known[12]
              if follows or counted[queue] then keep = '' end
              local rest = ''
              if known[7] or known[8] or known[14] or keep ~= usualKeep or known[3] ~= usualTimeout then
                rest = { known[3] or '', token, executions, span(known[8] or '', 0), tostring(keep) }
                if known[11] then rest[6] = span(field(hash, 'hf_repeats'), 0) end
                if known[14] then rest[6], rest[7] = rest[6] or 0, known[14] end
              end
              out[filled + 1], out[filled + 2], out[filled + 3], out[filled + 4] = job, known[1], known[13] or '', rest
              filled = filled + 4
            end
            for at = 10, #ARGV do
              local parent = string.match(ARGV[at], '^(.+)\(QueueName.laneMark)%x+$')
              local queue, list = parent or ARGV[at], P .. ':queue:' .. ARGV[at]
              while taken < want and skipped < 1000 and not closed[queue] and not full do
                local ids = call('LRANGE', list, 0, want - taken - 1)
                if not ids or #ids == 0 then break end
                local jobs, knowns, executions, members, scores, deadlines = {}, {}, {}, {}, {}, {}
                local passed, n = #ids, 0
                for index, job in ipairs(ids) do
                  local known = look(queue, job, parent)
                  if known then
                    bytes = bytes + #known[1]
                    full = bytes > \(maximumTakenBytes) and taken + n > 0
                    if full then
                      passed = index - 1
                      break
                    end
                    n = n + 1
                    local execution = ARGV[6] .. string.format('%08x', taken + n)
                    local member = job .. ':' .. execution
                    jobs[n], knowns[n], executions[n], members[n] = job, known, execution, member
                    scores[2 * n - 1], scores[2 * n] = score, member
                    deadlines[2 * n - 1], deadlines[2 * n] = deadline, member
                  elseif not parent then
                    skipped = skipped + 1
                  end
                end
                if n > 0 and counted[queue] == nil then
                  counted[queue] = call('EXISTS', P .. ':hf:keep:' .. queue) == 1
                  -- Without these registries the job could not be completed, and would be lost.
                  fits[queue] = call('ZCARD', P .. ':finished:' .. queue) and call('ZCARD', P .. ':failed:' .. queue)
                end
                if n > 0 and not (fits[queue] and register(queue, members, scores, deadlines)) then break end
                call('LTRIM', list, passed, -1)
                if n > 0 then
                  out[filled + 1], out[filled + 2] = queue, n
                  filled = filled + 2
                  -- Python leaves the entry if it enqueues a scheduled job at once. The job would run again.
                  redis.pcall('ZREM', P .. ':scheduled:' .. queue, unpack(jobs))
                end
                for index = 1, n do claim(queue, jobs[index], executions[index], knowns[index]) end
                taken = taken + n
              end
            end
            if taken > 0 then
              call('EXPIRE', mine, live + 60)
              if call('EXISTS', P .. ':worker:' .. worker) == 1 then
                call('HSET', P .. ':worker:' .. worker, 'state', 'busy')
              end
            end
            out[1], out[2], out[3], out[4] = table.concat(closed, ','), skipped, STAMP, trouble
            out[5] = (taken >= want or full or skipped >= 1000) and 1 or 0
            -- The jobs that this worker leaves wake the next one.
            for at = 10, out[5] == 1 and #ARGV or 0 do
              local queue = ARGV[at]
              if hasBell(queue) and not closed[queue] and call('EXISTS', P .. ':queue:' .. queue) == 1 then
                ring(queue)
              end
            end
            for _, key in ipairs(some and { waking, batches } or {}) do
              -- Maintenance reports an error here.
              local aside = redis.pcall('ZCOUNT', key, '-inf', NOW)
              if type(aside) == 'number' and aside > 0 then out[5] = 2 end
            end
            return out
            """)

    /// Wakes an idle worker for each of these queues that has jobs.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; the queues.
    /// - Returns: nothing.
    static let ring: RedisScript = RedisScript(
        name: "ring",
        Lua.prelude + """
            for at = 2, #ARGV do
              if call('EXISTS', P .. ':queue:' .. ARGV[at]) == 1 then ring(ARGV[at]) end
            end
            """)

    /// The id of the execution at a place of ``take``'s reply, counted from one.
    package static func executionID(_ digits: String, place: Int) -> String {
        let number = String(place, radix: 16)
        return digits + String(repeating: "0", count: max(0, 8 - number.count)) + number
    }

    /// Returns jobs to their queues if the reply of their take was lost, so that their worker does not know of them.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; worker; the digits of the takes, with which the ids of their executions begin.
    /// - Returns: `{trouble, returned}`: the first error in one execution's keys, or '', and how many jobs were
    ///   returned. An error does not affect the others.
    ///
    /// Atomic, and conditional on `rq:wip` like ``complete``. It counts neither as a retry nor as a crash. If a queue
    /// cannot take a job back, the job waits until its lease has expired.
    static let returnLostTakes = RedisScript(
        name: "returnLostTakes",
        Lua.prelude + Lua.lenient + Lua.release + Lua.push + """
            local worker, lost, returned = ARGV[2], {}, 0
            forgive()
            for at = 3, #ARGV do lost[ARGV[at]] = true end
            for _, member in ipairs(call('SMEMBERS', P .. ':claims:' .. worker) or {}) do
              local job, execution = string.match(member, '^(.+):(%w+)$')
              if job and lost[string.sub(execution, 1, 24)] then
                local queue, newest = string.match(field(P .. ':job:' .. job, 'hf_execution'), '^(.+):(%w+)$')
                if newest == execution and call('ZSCORE', P .. ':wip:' .. queue, member)
                  and call('LLEN', P .. ':queue:' .. queue)
                then
                  release(queue, job, execution, worker)
                  if unfinished(job, queue) then push(queue, job, true) end
                  returned = returned + 1
                end
                call('SREM', P .. ':claims:' .. worker, member)
              end
            end
            return { trouble, returned }
            """)
}
