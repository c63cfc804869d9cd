import HoldfastRedis

extension JobScripts {
    enum Cancel: String, ScriptParameter { case job, freesDependents }

    static let cancel = RedisScript(
        name: "cancel", names: Lua.names(with: Cancel.self),
        contract: """
            Cancels a job that waits. Its record stays as long as that of a failed job.

            - ARGV: prefix; job; 1 to enqueue its dependents as if it had finished, else 0.
            - Returns: `{'canceled', enqueued, waiting, entries}`: how many dependents were enqueued, and how many still
              wait. `entries` lists what `wake` must work off, because they are many. Or `{status}` if the job has ended
              or runs, or `{'missing'}`; then nothing was written.

            Atomic, so no worker can take the job between the test and its removal from the queue.
            """,
        [Lua.prelude, Lua.cancel] + "return cancelJob($arg.job, $arg.freesDependents == '1')")

    enum Stop: String, ScriptParameter { case job, execution, tellsWorkers, reason }

    static let stop = RedisScript(
        name: "stop", names: Lua.names(with: Stop.self),
        contract: """
            Ends the running executions of a job. As in RQ, the job gets the status `stopped`, an entry among the failed
            jobs and a failed result. It is not retried, and its dependents still wait.

            - ARGV: prefix; job; the execution to stop, or '' for all; 1 to tell the workers, else 0; the reason (base64
              of zlib).
            - Returns: for each execution `{execution, worker, what}`. `stopped`: the stop is recorded, and the lease is
              gone. `asked`: a Python worker was told to stop it, and records that itself (only if workers are told).
              `unheard`: the message did not reach it. The list is empty if the job does not run. If one execution was
              given that had been stopped before, the list has it again, so a repeated call gets the same answer.
              `missing` if there is no such job.

            Atomic: either the execution was still registered and is now stopped, or its own outcome was recorded
            before. Later outcomes are refused, so a worker that misses the message learns of the stop from its next
            renewal.
            """,
        [
            Lua.prelude, Lua.lenient, Lua.release, Lua.retain, Lua.span, Lua.record, Lua.count, Lua.running, Lua.evict,
            Lua.follow,
        ] + """
            local job, only, told, reason = $arg.job, $arg.execution, $arg.tellsWorkers == '1', $arg.reason
            local hash, out = $key.job(job), {}
            if redis.call('EXISTS', hash) == 0 then return $reply.missing end
            local function stop(one, ours)
              local keep = $failureKeep(hash)
              evict(job, one, ours)
              redis.call('HSET', hash, $field.status, $status.stopped, $field.endedAt, ISO, $field.completedBy, one.id)
              redis.call('ZADD', $key.failed(one.queue), keep < 0 and keep or SEC + keep, job)
              record(job, keep, $resultField.type, $resultType.failed, $resultField.worker, one.worker, $
                $resultField.failure, reason,
                $resultField.execution, one.id, $resultField.startedAt, one.started == '' and STAMP or one.started,
                $resultField.endedAt, STAMP)
              count(one.worker, 0, 1, NOW - (tonumber(one.started) or NOW))
              follow('stopped', one.queue, job, one.id, false, nil, reason)
              retain(job, keep, false)
            end
            for _, one in ipairs(running(job)) do
              local ours = redis.call('ZSCORE', $key.lease(one.queue), job .. ':' .. one.id)
              if (only == '' or only == one.id) and (ours or told) then
                if ours then stop(one, ours) end
                local heard = told and tell(job, one, ours) or 0
                out[#out + 1] = { one.id, one.worker, ours and $reply.stopped or heard == 0 and $reply.unheard $
                  or $reply.asked }
              end
            end
            local ended = only ~= '' and field(hash, $field.completedBy) == only
            if #out == 0 and ended and field(hash, $field.status) == $status.stopped then
              out[1] = { only, field(hash, $field.worker), $reply.stopped }
            end
            return out
            """)

    enum Delete: String, ScriptParameter { case job, evenIfRunning, freesDependents }

    static let delete = RedisScript(
        name: "delete", names: Lua.names(with: Delete.self),
        contract: """
            Deletes a job, its results and all its entries in lists.

            - ARGV: prefix; job; 1 to delete it even if it runs, else 0; 1 to enqueue its dependents as if it had
              finished, else 0.
            - Returns: `{'deleted', enqueued, waiting, entries}` as `cancel`. Or `{'started'}` if it runs, or
              `{'missing'}`; then nothing was written.

            Atomic. A running execution loses its lease: its outcome is refused, and its worker is told to stop the
            handler. Keys of the wrong type are left alone.
            """,
        [
            Lua.prelude, Lua.lenient, Lua.release, Lua.push, Lua.wake, Lua.leave, Lua.running, Lua.evict, Lua.settle,
            Lua.disown,
        ] + """
            local job, force, free = $arg.job, $arg.evenIfRunning == '1', $arg.freesDependents == '1'
            local hash = $key.job(job)
            if redis.call('EXISTS', hash) == 0 then return { $reply.missing } end
            local queue, limited = field(hash, $field.origin), field(hash, $field.limit) ~= ''
            local executions = running(job)
            if #executions > 0 and not force then return { $reply.started } end
            -- A broken key must not stop the deletion in the middle: the rest of the job could not be found any
            -- more.
            forgive()
            for _, one in ipairs(executions) do
              local ours = call('ZSCORE', $key.lease(one.queue), job .. ':' .. one.id)
              evict(job, one, ours)
              tell(job, one, ours)
            end
            if actual(job) == $status.finished then pass(job) end
            leave(queue, job)
            forsake(job)
            disown(job)
            local enqueued, waiting, entries = settle(job, free)
            call('ZADD', $key.awaited, 'XX', 0, job)
            call('UNLINK', hash, $key.results(job), hash .. $tail.dependents,
              $key.dependencies(job))
            if #executions == 0 or not limited then call('UNLINK', $key.executions(job)) end
            return { $reply.deleted, enqueued, waiting, entries }
            """)
}
