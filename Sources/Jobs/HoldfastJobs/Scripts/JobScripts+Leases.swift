package import HoldfastRedis

extension JobScripts {
    /// How many expired entries of registries one call of ``repair`` removes.
    static let maximumExpired = 5000

    package enum Renew: String, ScriptParameter { case worker, lease, margin }

    package static let renew = RedisScript(
        name: "renew",
        names: Lua.names(with: Renew.self)
            + .list("lease", of: "ARGV", from: 0, ["queue", "job", "execution", "claimed"]),
        contract: """
            Renews the leases of a worker's executions.

            - ARGV: prefix; worker; lease in milliseconds; margin in seconds; then for each execution its queue, job,
              execution id and when it was claimed (Unix seconds).
            - Returns: `{trouble, verdict, verdict, …}`. The verdict on an execution is 1 (renewed), 0 (the lease is
              lost: the execution is no longer registered, or its job was deleted) or -1 (not renewed, because its keys
              cannot be used). `trouble` is the first error in one execution's keys, or ''; it does not affect the
              others.

            An execution has its lease as long as it is in `rq:wip`. The test and the renewal are atomic, so a lease
            that was taken away never comes back. The first renewal also creates RQ's records of the execution. The
            lease itself is written last, so an error before that renews nothing.
            """,
        [Lua.prelude, Lua.lenient, Lua.attempt, Lua.release, Lua.enrol] + """
            local worker, lease, margin = $arg.worker, tonumber($arg.lease) / 1000, tonumber($arg.margin)
            local deadline = NOW + lease
            local score, live = math.ceil(deadline) + margin, math.ceil(lease) + margin + 60
            local function renew(queue, job, execution, claimed)
              local member = job .. ':' .. execution
              local mine = call('ZSCORE', $key.wip(queue), member)
              if not mine then
                call('SREM', $key.claims(worker), member)
                return 0
              end
              if call('EXISTS', $key.job(job)) == 0 then
                release(queue, job, execution, worker)
                return 0
              end
              call('HSET', $key.job(job), $field.lastHeartbeat, ISO)
              enrol(job, execution, worker, claimed, score, live)
              call('ZADD', $key.lease(queue), deadline, member)
              call('ZADD', $key.wip(queue), 'XX', score, member)
              return 1
            end
            -- A full server refuses a script only if its first write needs memory. This one needs none.
            call('EXPIRE', $key.claims(worker), live + 60)
            local out = { '' }
            for at = $#arg.rest, #ARGV, $#lease do $
              out[#out + 1] = attempt(renew, unpack(ARGV, at, at + $($#lease - 1))) or -1 end
            call('EXPIRE', $key.workerExecutions(worker), live + 60)
            out[1] = trouble
            return out
            """)

    enum Repair: String, ScriptParameter { case most, crashLimit, reason }

    static let repair = RedisScript(
        name: "repair", names: Lua.names(with: Repair.self),
        contract: """
            Takes executions with an expired lease away from their workers, and returns their jobs to the front of the
            queue. A job fails instead if this has happened to it too often.

            - ARGV: prefix; how many executions at most; after how many crashes a job fails; the reason of that failure
              (base64 of zlib); the queues.
            - Returns: `{trouble, more, execution, execution, …}`, an execution as `{queue, job, execution, worker,
              crashes, what, overdue}`.
              - `what` is `requeued`, `failed` (too many crashes) or `dropped`. `dropped` means that there was no job to
                return: it was deleted, completed by a Python worker, overwritten, or another execution of it runs.
              - `overdue` is the number of milliseconds since the lease ended.
              - `trouble` is the first error in keys that cannot be used, or ''; it does not affect the other executions
                and queues.
              - `more` is 1 if there may be more to do, else 0.

            The lease of a Holdfast worker ends at its score in `rq:lease`. Python's workers have no entry there; their
            executions end at their score in `rq:wip`. An execution leaves `rq:wip` and its job enters the queue
            atomically, so any number of workers may run this script at the same time. If a queue's key has the wrong
            type, its executions stay registered until it can take jobs again.

            Also removes ended jobs from their registries when their time is over (`maximumExpired` at most),
            and a few workers with expired records from RQ's lists.
            """,
        [Lua.prelude, Lua.lenient, Lua.attempt, Lua.release, Lua.push, Lua.failing, Lua.countCrash] + """
            forgive()
            local left, tolerance, reason, out = tonumber($arg.most), tonumber($arg.crashLimit), $arg.reason, { '', 0 }
            local old = \(maximumExpired)
            local function repair(queue, member, ended)
              local job, execution = string.match(member, '^(.+):(%w+)$')
              if not job then
                call('ZREM', $key.wip(queue), member)
                call('ZREM', $key.lease(queue), member)
                return true
              end
              if not call('ZSCORE', $key.wip(queue), member) then
                release(queue, job, execution, field($key.execution(member), $executionField.worker))
                return true
              end
              local hash, run = $key.job(job), $key.execution(member)
              local worker, started = field(run, $executionField.worker), field(run, $executionField.createdAt)
              -- An execution without a renewal has no record of its own. The job's record says the same.
              if worker == '' then worker = field(hash, $field.worker) end
              if started == '' then started = unix(field(hash, $field.startedAt)) end
              release(queue, job, execution, worker)
              local what, crashes = $reply.dropped, 0
              if unfinished(job, queue) and not runs(job, queue) then
                local mustFail
                crashes, mustFail = countCrash(hash, tolerance)
                if mustFail then
                  fail(queue, job, worker, execution, started, reason)
                  -- The lost execution did not record this. If its worker comes back, its outcome must be refused,
                  -- not recognised.
                  call('HDEL', hash, $field.crashes, $field.completedBy)
                  what = $reply.failed
                elseif abandon(queue, job, worker, execution) then
                  what = $reply.failed
                else
                  push(queue, job, true)
                  what = $reply.requeued
                end
              end
              out[#out + 1] = { queue, job, execution, worker, crashes, what, math.floor((NOW - ended) * 1000) }
              return true
            end
            local function expire(registry)
              -- Jobs that are kept for ever have the score -1, or infinity.
              local kept = call('ZCOUNT', registry, '-inf', '(0') or 0
              local over = math.min(call('ZCOUNT', registry, 0, SEC) or 0, old)
              if over > 0 then call('ZREMRANGEBYRANK', registry, kept, kept + over - 1) end
              old = old - over
            end
            -- RQ's registry has the time of the cancellation, which does not tell when the record ends.
            local function expireCanceled(queue)
              local due = call('ZRANGEBYSCORE', $key.expiring(queue), '-inf', SEC, 'LIMIT', 0, math.ceil(old / 5)) or {}
              for _, job in ipairs(due) do
                if field($key.job(job), $field.status) ~= $status.canceled then
                  call('ZREM', $key.canceled(queue), job)
                end
                old = math.max(old - 5 * (call('ZREM', $key.expiring(queue), job) or 0), 0)
              end
            end
            local function forget(list)
              for _, worker in ipairs(call('SRANDMEMBER', list, 5) or {}) do
                if call('EXISTS', worker) == 0 then call('SREM', list, worker) end
              end
            end
            forget($key.workers)
            for turn = $#arg.rest, #ARGV do
              -- Calls begin at different queues, so that a backlog in one holds no other up.
              local queue = ARGV[$#arg.rest + (turn + USEC) % (#ARGV - $($#arg.rest - 1))]
              forget($key.queueWorkers(queue))
              for _, registry in ipairs(call('LLEN', $key.queue(queue)) and { $registry.lease, $registry.wip } or {}) do
                local late = call('ZRANGEBYSCORE', $key.registry(registry, queue), '-inf', NOW,
                  'WITHSCORES', 'LIMIT', 0, left) or {}
                for index = 1, #late, 2 do
                  -- An execution that cannot be repaired must not make the caller repeat this for ever.
                  if attempt(repair, queue, late[index], tonumber(late[index + 1])) then left = left - 1 end
                end
              end
              expire($key.finished(queue))
              expire($key.failed(queue))
              expireCanceled(queue)
            end
            out[1], out[2] = trouble, (left <= 0 or old <= 0) and 1 or 0
            return out
            """)
}
