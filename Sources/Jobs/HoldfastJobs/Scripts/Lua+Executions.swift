package import HoldfastRedis

extension Lua {
    /// `runs(job, queue)` returns whether an execution of the job is registered. It looks at the execution that the
    /// record names, and at the list of executions, which holds Python's and those of ours that were renewed.
    static let runs: LuaFragment = LuaFragment(
        needs: "P call field", defines: "runs", names: names,
        """
        local function runs(job, queue)
          local hash = $key.job(job)
          local where, execution = string.match(field(hash, $field.execution), '^(.+):(%w+)$')
          if where and call('ZSCORE', $key.wip(where), job .. ':' .. execution) then return true end
          local origin = field(hash, $field.origin)
          for _, other in ipairs(call('ZRANGE', $key.executions(job), 0, -1) or {}) do
            local member = job .. ':' .. other
            if call('ZSCORE', $key.wip(queue), member) or call('ZSCORE', $key.wip(origin), member) then
              return true
            end
          end
          return false
        end

        """)

    /// `enrol(job, execution, worker, claimed, score, live)` writes RQ's records of an execution, for `live` seconds.
    static let enrol: LuaFragment = LuaFragment(
        needs: "P STAMP call", defines: "enrol", names: names,
        """
        local function enrol(job, execution, worker, claimed, score, live)
          local member = job .. ':' .. execution
          call('HSET', $key.execution(member), $executionField.id, execution, $executionField.job, job,
            $executionField.createdAt, claimed, $executionField.lastHeartbeat, STAMP, $executionField.worker, worker)
          call('EXPIRE', $key.execution(member), live)
          call('ZADD', $key.executions(job), score + 60, execution)
          call('EXPIRE', $key.executions(job), live + 60)
          call('SADD', $key.workerExecutions(worker), member)
        end

        """)

    /// `release(queue, job, execution, worker)` removes all records of an execution. The job is then in no registry.
    package static let release: LuaFragment = LuaFragment(
        needs: "P call", defines: "release", names: names,
        """
        local function release(queue, job, execution, worker)
          local member = job .. ':' .. execution
          call('DEL', $key.execution(member))
          call('ZREM', $key.wip(queue), member)
          call('ZREM', $key.lease(queue), member)
          call('ZREM', $key.executions(job), execution)
          if worker ~= '' then
            call('SREM', $key.workerExecutions(worker), member)
            call('SREM', $key.claims(worker), member)
          end
        end

        """)

    /// `leave(queue, job)` removes a job that does not run from its queue and all registries. For a job in a queue it
    /// takes time linear in the queue's length, as in RQ.
    static let leave: LuaFragment = LuaFragment(
        needs: "P call field strayed", defines: "leave", names: names,
        """
        local function leave(queue, job)
          local hash = $key.job(job)
          local status = field(hash, $field.status)
          local isElsewhere = status == $status.canceled
          if status == $status.scheduled or status == $status.deferred or status == $status.rateLimited then
            isElsewhere = not strayed(job, queue, status)
          elseif status == $status.finished or status == $status.failed or status == $status.stopped then
            isElsewhere = field(hash, $field.startedAt) ~= ''
          end
          -- Python can enqueue a job that stays in its other place too.
          if not (isElsewhere and strayed(job, queue, $status.queued)) then call('LREM', $key.queue(queue), 0, job) end
          for _, registry in ipairs({ $registry.finished, $registry.failed, $registry.deferred, $registry.scheduled, $
            $registry.canceled, $registry.ready }) do
            call('ZREM', $key.registry(registry, queue), job)
          end
          call('ZREM', $key.expiring(queue), job)
          local limited = field(hash, $field.limit)
          if limited ~= '' then call('ZREM', $key.rateLimited(limited), job) end
        end

        """)

    /// `running(job)` returns the job's registered executions as tables of `queue`, `id`, `worker` and `started` (Unix
    /// seconds, '' if unknown). It looks at the execution that the record names, and at the list of executions.
    static let running: LuaFragment = LuaFragment(
        needs: "P call field", defines: "running", names: names,
        """
        local function running(job)
          local hash, found, seen = $key.job(job), {}, {}
          local function look(queue, execution)
            local member = job .. ':' .. execution
            if seen[execution] or not call('ZSCORE', $key.wip(queue), member) then return end
            seen[execution] = true
            local run = $key.execution(member)
            local worker = field(run, $executionField.worker)
            found[#found + 1] = { queue = queue, id = execution, started = field(run, $executionField.createdAt),
              worker = worker == '' and field(hash, $field.worker) or worker }
          end
          local origin = field(hash, $field.origin)
          local where, newest = string.match(field(hash, $field.execution), '^(.+):(%w+)$')
          if where then look(where, newest) end
          for _, execution in ipairs(call('ZRANGE', $key.executions(job), 0, -1) or {}) do
            look(origin, execution)
            if where then look(where, execution) end
          end
          return found
        end

        """)

    /// Ends executions that a worker still runs.
    /// - `evict(job, one, ours)` takes one of the `running` executions away from its worker. `ours` is the end of its
    ///   lease, or false for a Python worker, which has no lease. The handler goes on until its worker learns of this.
    ///   If the job has a limit, it must keep its place until then. So the job's list of executions names the execution
    ///   until the worker removes it, or until the lease would have ended. RQ's `Job.delete` does the same.
    /// - `tell(job, one, ours)` tells the worker to stop the execution. The message to a Holdfast worker names the
    ///   execution, because the job may run again when the message arrives, even at the same worker. Python's workers
    ///   only know `stop-job`. If the user may not publish, the worker learns of it from its next renewal. Returns how
    ///   many have heard it.
    static let evict: LuaFragment = LuaFragment(
        needs: "NOW P SEC field int lenient release", defines: "evict tell", names: names,
        """
        local function evict(job, one, ours)
          local list = $key.executions(job)
          local ends = tonumber(ours or lenient('ZSCORE', $key.wip(one.queue), job .. ':' .. one.id))
          release(one.queue, job, one.id, one.worker)
          if ends and ends > NOW and field($key.job(job), $field.limit) ~= '' then
            local score = math.ceil(math.min(ends, SEC + 86400))
            lenient('ZADD', list, int(score), one.id)
            local last = (lenient('ZRANGE', list, -1, -1, 'WITHSCORES') or {})[2]
            lenient('EXPIREAT', list, int(math.ceil(math.min(tonumber(last) or score, SEC + 86400)) + 1))
          end
        end
        local function tell(job, one, ours)
          if one.worker == '' then return end
          return lenient('PUBLISH', $key.pubsub(one.worker), cjson.encode(ours
            and { command = 'stop-execution', job_id = job, execution_id = one.id }
            or { command = 'stop-job', job_id = job }))
        end

        """)
}
