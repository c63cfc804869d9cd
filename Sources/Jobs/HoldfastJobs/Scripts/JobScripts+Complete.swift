import HoldfastRedis

extension JobScripts {
    /// The line that makes a completion conditional. A test removes it, and shows what happens then.
    static let completionGuard = "local mine = scores[index]"

    /// For how many executions with deleted records a worker's marks are kept. A worker repeats an unanswered batch
    /// before it sends anything new, so one batch (``WorkerStateMachine/maximumBatch``) would be enough.
    static let keptMarks = 1024

    enum Complete: String, ScriptParameter { case worker, sections }

    enum SuccessSection: String, ScriptParameter { case queue, keep, ran, count }

    enum PlainSuccess: String, ScriptParameter { case job, execution, started, value }

    enum Outcome: String, ScriptParameter { case queue, job, execution, started, ran, kind, value, rule, keep }

    static let completeNames: LuaNames =
        Lua.names(with: Complete.self) + SuccessSection.names("section", from: 0)
        + PlainSuccess.names("success", from: 0) + Outcome.names("one", of: "one", from: 1)

    static let complete = RedisScript(
        name: "complete", minimumVersion: minimumVersion, feature: feature, names: completeNames,
        contract: """
            Records the outcomes of a batch of executions. Each is recorded only if the execution is still registered.

            - ARGV: prefix; worker; the number of sections; the sections; the other outcomes.
              - A section holds successes of one queue with the same `keep`, which is not negative: the queue; `keep` as
                the take has returned it; the seconds that they ran together; their number; then for each the job, the
                execution, its start (Unix seconds, for the result) and `value`.
              - Every other outcome has nine arguments: queue; job; execution; its start; the seconds that it ran;
                `kind`; `value`; `rule`; `keep`.
              - `kind` decides what `value` is. `value`: the return value in base64, or '' for none. `failure` and
                `later`: the reason (base64 of zlib). `return`: 1 if the handler was called, else 0. A `refusal` is a
                `failure` of a function that did nothing, and `unsuited` one of a function that the worker could not
                call.
              - `rule` of a `failure` is `never`, or the random number in 0..<1 for a policy with jitter (RQ's
                retries_left and retry_intervals decide). `rule` of `later` is the pause in seconds and the maximum
                number of such pauses (RQ's number_of_retries counts them).
            - Returns: `{trouble, section, …, verdict, …}`. `trouble` is the first error in one job's keys, or ''; it
              does not affect the other jobs. For each section `finished`, if that is true for all of it, or a list of
              verdicts. Then a verdict for each other outcome, in their order:
              - `finished`; `failed`, `requeued` or `scheduled` (after a failure); `returned`; `stopped` (on request,
                before it ended).
              - `repeated`: this execution's outcome was recorded before. So it is safe to send it again after a lost
                reply.
              - `stale`: the execution is no longer registered, or its job was canceled. No outcome was written.
              - `gone`: the job was deleted meanwhile.

            Atomic: the check of the lease, the result, the registries, the statistics and the release of dependents
            happen together or not at all. If a result is kept for 0 seconds, the whole record is deleted, as in RQ.
            Then a mark stays for two minutes, so that a repeat is still recognised. Unfinished jobs return to the front
            of their queue in the order of the batch. That counts neither as a retry nor as a crash.

            If Lua itself fails in the middle of one outcome, because a record holds unexpected values, only that job
            fails, and `trouble` says why.

            A plain success costs four commands, or none if its result is not kept. Most outcomes are plain successes.
            Everything else is done once per batch.
            """,
        [
            Lua.prelude, Lua.lenient, Lua.count, Lua.plainSuccess, Lua.attempt, Lua.push, Lua.retain, Lua.span,
            Lua.record, Lua.wake, Lua.follow, Lua.prune, Lua.fail, Lua.outcome, Lua.retry, Lua.success,
        ] + """
            local groups, verdicts, held, holds = {}, {}, {}, {}
            for number, one in ipairs(outcomes) do
              local group = groups[$one.queue] or { numbers = {}, members = {}, held = {} }
              groups[$one.queue] = group
              group.numbers[#group.numbers + 1] = number
              group.members[#group.numbers] = $one.job .. ':' .. $one.execution
            end
            for queue, group in pairs(groups) do
              local scores = call('ZMSCORE', $key.wip(queue), unpack(group.members))
              for index, number in ipairs(group.numbers) do
                \(completionGuard)
                if mine then
                  holds[number] = true
                  group.held[#group.held + 1] = group.members[index]
                else
                  verdicts[number] = past(outcomes[number][$#one.job], outcomes[number][$#one.execution])
                end
              end
            end
            for number = 1, #outcomes do
              if holds[number] then held[#held + 1] = number end
            end
            local complete, recorded, executions, members = true, false, {}, {}
            if #held > 0 then
              local hashes, relations = {}, {}
              for index, number in ipairs(held) do
                local job = outcomes[number][$#one.job]
                local hash = $key.job(job)
                hashes[index] = hash
                relations[3 * index - 2], relations[3 * index - 1] = hash .. $tail.dependents, $key.dependencies(job)
                relations[3 * index] = readers .. job
                members[index] = job .. ':' .. outcomes[number][$#one.execution]
                executions[index] = $key.execution(members[index])
              end
              complete = call('EXISTS', unpack(hashes)) == #held
              alone = call('EXISTS', $key.wakes, unpack(relations)) == 0
              recorded = call('EXISTS', unpack(executions)) > 0
            end
            forgive()
            settlePlain()
            if #held > 0 then
              for queue, group in pairs(groups) do
                if #group.held > 0 then
                  call('ZREM', $key.wip(queue), unpack(group.held))
                  call('ZREM', $key.lease(queue), unpack(group.held))
                end
              end
              call('SREM', $key.claims(worker), unpack(members))
              if recorded then
                call('SREM', $key.workerExecutions(worker), unpack(members))
                call('DEL', unpack(executions))
                for _, number in ipairs(held) do
                  local one = outcomes[number]
                  call('ZREM', $key.executions($one.job), $one.execution)
                end
              end
              for _, number in ipairs(held) do
                local one = outcomes[number]
                local hash = $key.job($one.job)
                if not complete and call('EXISTS', hash) == 0 then
                  verdicts[number] = $reply.gone
                elseif $one.kind ~= 'return' then
                  -- A job with a limit has no `keep`.
                  local key = $one.keep == '' and field(hash, $field.limit) or ''
                  -- Python can cancel a job while it runs. Then it is not run again and frees no dependents.
                  verdicts[number] = field(hash, $field.status) == $status.canceled and $reply.stale
                    or attempt(settle[$one.kind], unpack(one))
                    -- Running it again would repeat its effects and end the same way. So it fails, if it can.
                    or attempt(failed, $one.queue, $one.job, $one.execution, $one.started,
                      '\(JobResult.encode(failure: unrecordable))')
                  if key ~= '' then vacate($one.job, key) end
                end
              end
              for index = #held, 1, -1 do
                local one = outcomes[held[index]]
                verdicts[held[index]] = verdicts[held[index]] or back($one.queue, $one.job, $one.execution, $one.value)
              end
              for queue, entries in pairs(finished) do
                call('ZADD', $key.finished(queue), unpack(entries))
              end
              if #dropped > 0 then call('DEL', unpack(dropped)) end
              if #marks > 0 then remember(marks) end
            end
            if #held > 0 or successes > 0 then count(worker, successes, failures, spent) end
            local out, number = { trouble }, 0
            for place, section in ipairs(sections) do
              local list = {}
              for index = 1, section.isPlain and 0 or section.n do list[index] = verdicts[number + index] end
              number = number + #list
              out[place + 1] = section.isPlain and $reply.finished or list
            end
            for index = number + 1, #outcomes do out[#out + 1] = verdicts[index] end
            return out
            """)

    static let unrecordable =
        "its outcome could not be recorded, because its record holds unexpected values: see the worker's log"
}
