import HoldfastRedis

extension JobScripts {
    /// A take ends before the data of its jobs exceeds this many bytes, unless it is a single job.
    static let maximumTakenBytes = 2 << 20

    /// The beginning of the reply of ``take``, its `more`, and the `rest` of a job.
    enum TakeHead: String, ScriptParameter { case closed, skipped, time, trouble, more }
    enum TakeMore: Int64, CaseIterable { case nothing, jobs, aside }
    enum TakeTerms: String, ScriptParameter { case timeout, token, executions, crashes, keep, repeats, marks }

    enum Take: String, ScriptParameter { case worker, lease, margin, most, digits, usualTimeout, usualKeep, slots }

    private static let takeNames: LuaNames = [
        Lua.names(with: Take.self), TakeHead.names("out", of: "out", from: 1), .cases("more", of: TakeMore.self),
        TakeTerms.names("rest", of: "rest", from: 1),
        .macros([
            "isSavedByPython": "$known.successCallback", "isPrintable": "string.find(@1, '^%C+$')",
            "suspension": "pauses[1]", "pauseOf": "pauses[@1 - $($#arg.rest - 2)]",
            "parentOfSubqueue": "string.match(@1, '^(.+)\(QueueName.subqueueMark)')",
            "parentOfLane": "string.match(@1, '^(.+)\(QueueName.laneMark)%x+$')",
            "mostSkipped": "1000", "mostBytes": "\(maximumTakenBytes)",
            "defaultResultTTL": LuaNames.quoted(Execution.Terms.usualKeep),
        ]),
        .notes([
            "isSavedByPython": "Python writes this field into every record, also without a callback.",
            "pauseOf": "The key that pauses the queue at this position of ARGV.",
            "key.retained": "It exists if the queue keeps only a number of ended jobs, and so must count them.",
        ]),
    ].reduce(.none, +)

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
        names: takeNames,
        [Lua.prelude, Lua.lenient, Lua.span, Lua.strayed, Lua.waits, Lua.enrol] + """
            local worker, lease, margin, want = $arg.worker, tonumber($arg.lease) / 1000, tonumber($arg.margin), $
              tonumber($arg.most)
            local closed, pauses = {}, { $key.suspended }
            for at = $#arg.rest, #ARGV do $pauseOf(at) = $key.paused(ARGV[at]) end
            local waking, batches = $key.wakes, $key.batches
            local postponed = $key.postponed(worker)
            local some = call('EXISTS', waking, batches, postponed, $key.full, unpack(pauses)) > 0
            if some then
              if call('EXISTS', $suspension) == 1 then return { '*', 0, STAMP, '', $more.nothing } end
              for at = $#arg.rest, #ARGV do
                local parent = $parentOfSubqueue(ARGV[at]) or ARGV[at]
                if call('EXISTS', $pauseOf(at), $key.paused(parent)) > 0 then
                  closed[#closed + 1] = ARGV[at]
                  closed[ARGV[at]] = true
                end
              end
            end
            call = lenient
            local taken, skipped, seen, counted, fits, bytes, full, filled = 0, 0, {}, {}, {}, 0, false, $#out
            local out, records, usualTimeout, usualKeep = {}, P .. $head.job, $arg.usualTimeout, $arg.usualKeep
            local deadline = string.format('%.6f', NOW + lease)
            local score, live = int(math.ceil(NOW + lease) + margin), math.ceil(lease) + margin + 60
            local mine = $key.claims(worker)
            if $arg.slots ~= '' then want = math.min(want, tonumber($arg.slots) - (call('SCARD', mine) or 0)) end
            \(Lua.takeUrgent)
            \(Lua.suspects)
            if some then recallSuspect() end
            local function look(queue, job, isLane)
              if seen[job] or not $isPrintable(job) then return nil end
              if isLane and not call('ZSCORE', $key.scheduled(queue), job) then return nil end
              seen[job] = true
              local known = redis.pcall('HMGET', records .. job, $list(known: $field.data, $field.status, $
                $field.timeout, $field.origin, $field.ttl,
                $field.resultTTL, $field.token, $field.crashes, $field.successCallback, $field.webhooks, $
                  $field.repeatsLeft,
                $field.limit, $field.enqueuedAt, $field.marks))
              if known.err or not $known.data then return nil end
              if not (isLane and $known.status == $status.scheduled or waits(queue, job, $known.status)) then $
                return nil end
              if $known.crashes and postponesSuspect(queue, job, $known.limit or '') then return nil end
              return known
            end
            local function register(queue, members, scores, deadlines)
              if not call('ZADD', $key.wip(queue), unpack(scores)) then return false end
              if call('ZADD', $key.lease(queue), unpack(deadlines)) and call('SADD', mine, unpack(members)) then
                return true
              end
              call('ZREM', $key.wip(queue), unpack(members))
              call('ZREM', $key.lease(queue), unpack(members))
              return false
            end
            local function renew(queue, job, hash, known, again)
              if not $known.origin then call('HSET', hash, $field.origin, queue) end
              if again then
                call('HSET', hash, $field.endedAt, '')
                if ended[$known.status] then
                  call('ZREM', $key.finished(($known.origin or queue)), job)
                  call('ZREM', $key.failed(($known.origin or queue)), job)
                end
              end
              -- A record can expire if it has a TTL, or after an earlier execution. Python enqueues a job again without
              -- changing that, and its records have every field.
              if $known.ttl or $isSavedByPython or again then
                call('PERSIST', hash)
                call('PERSIST', hash .. $tail.dependents)
                call('PERSIST', $key.dependencies(job))
              end
            end
            -- Python writes a new job over the record of an old one with its id, and leaves our counters.
            local function recount(hash, known)
              local times = call('HMGET', hash, $list(times: $field.createdAt, $field.counted)) or {}
              if not $times.createdAt or $times.createdAt == $times.counted then return end
              if $times.counted then
                call('HDEL', hash, $field.executions, $field.crashes, $field.repeats)
                $known.crashes = false
              end
              call('HSET', hash, $field.counted, $times.createdAt)
            end
            local function claim(queue, job, execution, known)
              local hash, token, executions = records .. job, 1, 1
              if $isSavedByPython then recount(hash, known) end
              -- After an execution by Holdfast there is a token, even if the job was enqueued again since.
              if $known.token then
                token = span($known.token, 0) + 1
                executions = span(field(hash, $field.executions), 0) + 1
              end
              call('HSET', hash, $field.status, $status.started, $field.startedAt, ISO, $field.worker, worker,
                $field.token, int(token), $field.executions, int(executions), $field.execution, queue .. ':' $
                  .. execution)
              local again = executions > 1 or ended[$known.status]
              if again or not $known.origin or $known.ttl or $isSavedByPython then $
                renew(queue, job, hash, known, again) end
              if $known.limit and $known.limit ~= '' then
                enrol(job, execution, worker, STAMP, tonumber(score), live)
                call('EXPIRE', $key.workerExecutions(worker), live + 60)
              end
              local keep = $known.resultTTL or $defaultResultTTL
              if keep ~= usualKeep then keep = span(keep, '') end
              local follows = ($known.successCallback and $known.successCallback ~= '') or $known.webhooks $
                or ($known.repeatsLeft and $known.repeatsLeft ~= '0')
                or $known.limit
              if follows or counted[queue] then keep = '' end
              local rest = ''
              if $known.token or $known.crashes or $known.marks or keep ~= usualKeep $
                or $known.timeout ~= usualTimeout then
                rest = { $known.timeout or '', token, executions, span($known.crashes or '', 0), tostring(keep) }
                if $known.repeatsLeft then $rest.repeats = span(field(hash, $field.repeats), 0) end
                if $known.marks then $rest.repeats, $rest.marks = $rest.repeats or 0, $known.marks end
              end
              out[filled + 1], out[filled + 2], out[filled + 3], out[filled + 4] = job, $known.data, $
                $known.enqueuedAt or '', rest
              filled = filled + 4
            end
            for at = $#arg.rest, #ARGV do
              local parent = $parentOfLane(ARGV[at])
              local queue, list = parent or ARGV[at], $key.queue(ARGV[at])
              while taken < want and skipped < $mostSkipped and not closed[queue] and not full do
                local ids = call('LRANGE', list, 0, want - taken - 1)
                if not ids or #ids == 0 then break end
                local jobs, knowns, executions, members, scores, deadlines = {}, {}, {}, {}, {}, {}
                local passed, n = #ids, 0
                for index, job in ipairs(ids) do
                  local known = look(queue, job, parent)
                  if known then
                    bytes = bytes + #$known.data
                    full = bytes > $mostBytes and taken + n > 0
                    if full then
                      passed = index - 1
                      break
                    end
                    n = n + 1
                    local execution = $arg.digits .. string.format('%08x', taken + n)
                    local member = job .. ':' .. execution
                    jobs[n], knowns[n], executions[n], members[n] = job, known, execution, member
                    scores[2 * n - 1], scores[2 * n] = score, member
                    deadlines[2 * n - 1], deadlines[2 * n] = deadline, member
                  elseif not parent then
                    skipped = skipped + 1
                  end
                end
                if n > 0 and counted[queue] == nil then
                  counted[queue] = call('EXISTS', $key.retained(queue)) == 1
                  -- Without these registries the job could not be completed, and would be lost.
                  fits[queue] = call('ZCARD', $key.finished(queue)) and call('ZCARD', $key.failed(queue))
                end
                if n > 0 and not (fits[queue] and register(queue, members, scores, deadlines)) then break end
                call('LTRIM', list, passed, -1)
                if n > 0 then
                  out[filled + 1], out[filled + 2] = queue, n
                  filled = filled + 2
                  -- Python leaves the entry if it enqueues a scheduled job at once. The job would run again.
                  redis.pcall('ZREM', $key.scheduled(queue), unpack(jobs))
                end
                for index = 1, n do claim(queue, jobs[index], executions[index], knowns[index]) end
                taken = taken + n
              end
            end
            if taken > 0 then
              call('EXPIRE', mine, live + 60)
              if call('EXISTS', $key.worker(worker)) == 1 then
                call('HSET', $key.worker(worker), $workerField.state, 'busy')
              end
            end
            $out.closed, $out.skipped, $out.time, $out.trouble = table.concat(closed, ','), skipped, STAMP, trouble
            $out.more = (taken >= want or full or skipped >= $mostSkipped) and $more.jobs or $more.nothing
            -- The jobs that this worker leaves wake the next one.
            for at = $#arg.rest, $out.more == $more.jobs and #ARGV or 0 do
              local queue = ARGV[at]
              if hasBell(queue) and not closed[queue] and call('EXISTS', $key.queue(queue)) == 1 then
                ring(queue)
              end
            end
            for _, key in ipairs(some and { waking, batches } or {}) do
              -- Maintenance reports an error here.
              local aside = redis.pcall('ZCOUNT', key, '-inf', NOW)
              if type(aside) == 'number' and aside > 0 then $out.more = $more.aside end
            end
            return out
            """)

    /// Wakes an idle worker for each of these queues that has jobs.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; the queues.
    /// - Returns: nothing.
    static let ring: RedisScript = RedisScript(
        name: "ring", names: Lua.names,
        [Lua.prelude] + """
            for at = $#arg.rest, #ARGV do
              if call('EXISTS', $key.queue(ARGV[at])) == 1 then ring(ARGV[at]) end
            end
            """)

    /// The id of the execution at a place of ``take``'s reply, counted from one.
    package static func executionID(_ digits: String, place: Int) -> String {
        let number = String(place, radix: 16)
        return digits + String(repeating: "0", count: max(0, 8 - number.count)) + number
    }

    enum ReturnLostTakes: String, ScriptParameter { case worker }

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
        name: "returnLostTakes", names: Lua.names(with: ReturnLostTakes.self),
        [Lua.prelude, Lua.lenient, Lua.release, Lua.push] + """
            local worker, lost, returned = $arg.worker, {}, 0
            forgive()
            for at = $#arg.rest, #ARGV do lost[ARGV[at]] = true end
            for _, member in ipairs(call('SMEMBERS', $key.claims(worker)) or {}) do
              local job, execution = string.match(member, '^(.+):(%w+)$')
              if job and lost[string.sub(execution, 1, 24)] then
                local queue, newest = string.match(field($key.job(job), $field.execution), '^(.+):(%w+)$')
                if newest == execution and call('ZSCORE', $key.wip(queue), member)
                  and call('LLEN', $key.queue(queue))
                then
                  release(queue, job, execution, worker)
                  if unfinished(job, queue) then push(queue, job, true) end
                  returned = returned + 1
                end
                call('SREM', $key.claims(worker), member)
              end
            end
            return { trouble, returned }
            """)
}
