import HoldfastRedis

extension JobScripts {
    /// A take ends before the data of its jobs exceeds this many bytes, unless it is a single job.
    static let maximumTakenBytes = 2 << 20

    /// The beginning of the reply of ``take``, its `more`, and the `rest` of a job.
    enum TakeHead: String, ScriptParameter { case closed, skipped, time, trouble, more }
    enum TakeMore: Int64, CaseIterable { case nothing, jobs, aside }
    enum TakeTerms: String, ScriptParameter { case timeout, token, executions, crashes, keep, repeats, marks }

    enum Take: String, ScriptParameter { case worker, lease, margin, most, digits, usualTimeout, usualKeep, slots }

    static let takeNames: LuaNames = [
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

    static let take = RedisScript(
        name: "take", minimumVersion: minimumVersion, feature: feature, names: takeNames,
        contract: """
            Takes jobs from an ordered list of queues, and claims them for a worker in the same step.

            - ARGV: prefix; worker; lease in milliseconds; margin in seconds (`WorkerConfiguration/margin`); how many
              jobs at most; 24 new hexadecimal digits; the usual `timeout` and `keep`; how many executions the worker
              may have in all, or ''; the queues, most urgent first. The jobs of a lane are returned under its parent;
              see `Subqueues`.
            - Returns: `{closed, skipped, time, trouble, more, queue, number, job, …, queue, number, job, …}`.
              - `closed`: the paused queues, separated by commas, or `*` under `rq suspend`. Nothing is taken from them.
              - `skipped`: the number of ids whose record is gone or that do not wait any more. `time`: the server's
                time.
              - `trouble`: the first error of a queue whose keys cannot be used, or ''. Nothing is taken from such a
                queue.
              - `more`: 1 if there may be more jobs, because the take stopped at a bound; 2 if `wake` has dependents to
                enqueue, or `settle` batches; else 0.
              - Each queue is followed by the number of its jobs, and each job is `id, data, enqueued_at, rest`, with ''
                for a missing time. `rest` is '' for the first execution of a job with the usual settings, else
                `{timeout, token, executions, crashes, keep}` with '' for a missing timeout. A job that repeats adds the
                number of its earlier runs, and one with `WorkMarks` adds that number and their field.
              - `keep`: for how many seconds the record stays after a success, or '' if there is more to do then. The
                worker sends it back with the outcome, so the server need not read most records a second time.
              - The id of an execution is the 24 digits and, in eight more, the place of its job in the reply.

            No crash and no error in the middle can lose a job: all that can fail comes first, and an id that has left
            its queue is in `rq:wip`.

            A job waits if its status is queued, created or missing (a minimal record written by hand). It also waits if
            its status is `started` but no execution is registered, and if it has ended but has not been started since
            it was enqueued: Python leaves such a record if it enqueues a job again while it runs. It waits too if it
            has `Lua/strayed`. All other ids were taken before through another entry of the list, or were canceled. A
            call ends after it has skipped 1000 such ids, or when its jobs carry `maximumTakenBytes`, because the worker
            must hold the whole reply in memory.

            Each job that it takes spends its limit's rate, and one that exceeds the rate returns to its line.

            RQ's records of the execution (`rq:execution:…`, `rq:executions:…`, `rq:worker:…:executions`) are created by
            the first renewal, because most jobs end before it. Until then two records of Holdfast's own name the
            execution: the job's field `hf_execution` and the worker's `rq:claims:…`. A job with a limit gets RQ's
            records at once, because Python gives the place of a canceled job away unless it finds them.
            """,
        [Lua.lenientPrelude, Lua.span, Lua.strayed, Lua.waits, Lua.enrol] + """
            local worker, lease, margin = $arg.worker, tonumber($arg.lease) / 1000, tonumber($arg.margin)
            local want, taken, live = tonumber($arg.most), 0, math.ceil(lease) + margin + 60
            local records, mine, postponed = P .. $head.job, $key.claims(worker), $key.postponed(worker)
            local closed, pauses, isAside = {}, { $key.suspended }, false
            for at = $#arg.rest, #ARGV do $pauseOf(at) = $key.paused(ARGV[at]) end
            \(Lua.suspects)
            local deadline, score = string.format('%.6f', NOW + lease), int(math.ceil(NOW + lease) + margin)
            \(Lua.spendRate)
            \(choosing)
            \(leasing)
            \(claiming)

            if redis.call('EXISTS', $key.wakes, $key.batches, postponed, $key.full, unpack(pauses)) > 0 then
              if redis.call('EXISTS', $suspension) == 1 then return { '*', 0, STAMP, '', $more.nothing } end
              \(takeCases)
              closePausedQueues()
              if closeAllButUrgentQueue() then want = math.min(want, 1) end
              recallSuspect()
              isAside = hasWorkAside()
            end
            if $arg.slots ~= '' then want = math.min(want, tonumber($arg.slots) - (call('SCARD', mine) or 0)) end

            for at = $#arg.rest, #ARGV do
              local parent = $parentOfLane(ARGV[at])
              local queue, list = parent or ARGV[at], $key.queue(ARGV[at])
              while taken < want and skipped < $mostSkipped and not closed[queue] and not isFull do
                local ids = call('LRANGE', list, 0, want - taken - 1)
                if not ids or #ids == 0 then break end
                local batch, passed = choose(queue, ids, parent, taken)
                local jobs = batch.jobs
                -- An id leaves its list only when its job has a lease.
                if #jobs > 0 and not register(queue, batch) then break end
                call('LTRIM', list, passed, -1)
                if #jobs > 0 then
                  out[filled + 1], out[filled + 2] = queue, #jobs
                  filled = filled + 2
                  -- Python leaves the entry if it enqueues a scheduled job at once. The job would run again.
                  redis.pcall('ZREM', $key.scheduled(queue), unpack(jobs))
                end
                for index = 1, #jobs do claim(queue, jobs[index], batch.executions[index], batch.knowns[index]) end
                taken = taken + #jobs
              end
            end

            if taken > 0 then
              call('EXPIRE', mine, live + 60)
              if call('EXISTS', $key.worker(worker)) == 1 then
                call('HSET', $key.worker(worker), $workerField.state, 'busy')
              end
            end
            $out.closed, $out.skipped, $out.time, $out.trouble = table.concat(closed, ','), skipped, STAMP, trouble
            local hasMore = taken >= want or isFull or skipped >= $mostSkipped
            $out.more = isAside and $more.aside or hasMore and $more.jobs or $more.nothing
            -- The jobs that this worker leaves wake the next one.
            for at = $#arg.rest, hasMore and #ARGV or 0 do
              local queue = ARGV[at]
              if hasBell(queue) and not closed[queue] and call('EXISTS', $key.queue(queue)) == 1 then ring(queue) end
            end
            return out
            """)

    static let ring: RedisScript = .init(
        name: "ring", names: Lua.names,
        contract: """
            Wakes an idle worker for each of these queues that has jobs.

            - ARGV: prefix; the queues.
            - Returns: nothing.
            """,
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

    static let returnLostTakes = RedisScript(
        name: "returnLostTakes", names: Lua.names(with: ReturnLostTakes.self),
        contract: """
            Returns jobs to their queues if the reply of their take was lost, so that their worker does not know of
            them.

            - ARGV: prefix; worker; the digits of the takes, with which the ids of their executions begin.
            - Returns: `{trouble, returned}`: the first error in one execution's keys, or '', and how many jobs were
              returned. An error does not affect the others.

            Atomic, and conditional on `rq:wip` like `complete`. It counts neither as a retry nor as a crash. If a queue
            cannot take a job back, the job waits until its lease has expired.
            """,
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
