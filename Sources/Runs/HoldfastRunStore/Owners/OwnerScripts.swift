import HoldfastJobs
package import HoldfastRedis

/// The scripts that pass a run between the workers and a process that executes it itself; see ``Attachment``.
package enum OwnerScripts {
    /// `recall(home, job, mark)` offers a run's new job to the process that keeps its execution.
    /// `isKept(home, mark)` says whether that process may still be there. The mark is that of the entry `waiting`.
    static let keeperLua: String = """
        local function isKept(home, mark)
          local lane, worker = string.match(mark, '^(%x*) (.*)$')
          return lane == '' or call('SISMEMBER', $key.queueWorkers(home), $key.worker(worker)) == 1
        end
        local function recall(home, job, mark)
          local lane = string.match(mark, '^%x+')
          if not lane then return end
          lane = home .. '\(QueueName.laneMark)' .. lane
          if call('RPUSH', $key.queue(lane), job) == 1 then
            call('EXPIRE', $key.queue(lane), 60)
            ring(lane)
          end
        end
        """

    /// Lua: until when workers leave a run to the process that waits for its turn in a thread.
    static let awaitedUntil: String = "int(SEC + 5)"

    /// - `owner(queue, job)`: the job's execution, or nil, and the seconds that are left of its lease.
    /// - `dismiss(id, queue, job)`: deletes a run's job, and with it the right of its execution to write.
    /// - `isAbandoned(id)`: whether a run has been ready for some seconds, and has neither a process nor a worker.
    package static let lua: String =
        RunLua.prelude + Lua.release.source + RouteScripts.lua + """
            local function owner(queue, job)
              local execution = job and string.match(field($key.job(job), $field.execution), ':(%w+)$')
              local ends = execution and call('ZSCORE', $key.lease(queue), job .. ':' .. execution)
              return execution, ends and tonumber(ends) - NOW or 0
            end
            local function isAbandoned(id)
              local known = record(run(id), $run.status, $run.updated, $run.queue, $run.job, $run.home, $run.agent)
              return (known.status == 'queued' or known.status == 'running') and MS - known.updated > 5000
                and select(2, owner(known.queue, known.job)) <= 0 and not isServed(known.home, known.agent)
            end
            local function dismiss(id, queue, job)
              local hash, execution = $key.job(job), owner(queue, job)
              if execution then release(queue, job, execution, field(hash, 'worker_name')) end
              call('LREM', $key.queue(queue), 1, job)
              call('ZREM', $key.scheduled(queue), job)
              call('DEL', hash)
            end

            """

    static let attach: RedisScript = RedisScript(
        ofRuns: "agent.attach", parameters: "id execution",
        contract: """
            Gives a run to an execution of the caller, unless another one has its lease.

            - ARGV: prefix; id; execution.
            - Returns: `{'taken', queue, job}`; `{'none'}`; `{'over'}`; `{'pending'}` the thread has another active run;
              `{'busy', worker, ms}` this worker executes the run, and its lease ends after this time if it is not
              renewed.
            Atomic: the new job replaces the old one, so two executions never have the run.
            """,
        lua + """
            local id = $arg.id
            local known = record(run(id), $run.status, $run.queue, $run.job)
            local status, queue, job = known.status, known.queue, known.job
            if not status then return { 'none' } end
            if over[status] then return { 'over' } end
            if status == 'pending' then
              call('HSET', run(id), $run.awaited, \(awaitedUntil))
              return { 'pending' }
            end
            if status ~= 'waiting' then
              local execution, left = owner(queue, job)
              -- The caller has the run already if a reply was lost.
              if left > 0 and execution ~= $arg.execution then
                return { 'busy', field($key.job(job), $field.worker), math.ceil(left * 1000) }
              end
              dismiss(id, queue, job)
            end
            return { 'taken', activate(id, $arg.execution) }
            """)

    static let handBack: RedisScript = RedisScript(
        ofRuns: "agent.handBack", parameters: "id queue job execution",
        contract: """
            Gives a run back to the workers. It loses its slots, because there may be no worker.

            - ARGV: prefix; id; queue, job and execution of the activation.
            - Returns: `{'ok'}`; `{'lost'}` the execution no longer has the run.
            Atomic: for the same reason as `attach`.
            """,
        lua + """
            local id, queue, job, execution = unpack(ARGV, $#arg.id, $#arg.execution)
            local known = record(run(id), $run.job)
            \(RunScripts.ownerGuard)
            dismiss(id, queue, job)
            vacate(id)
            if live(id) then activate(id) end
            return { 'ok' }
            """)

    package static let countCrash = RedisScript(
        ofRuns: "agent.countCrash", parameters: "id queue job execution",
        contract: """
            Counts the death of the process with a run's code, whose worker has survived it.

            - ARGV: prefix; id; queue, job and execution of the activation.
            - Returns: `{'ok'}`; `{'lost'}` the execution no longer has the run.
            Atomic: a death that the repair of the job has counted is not counted again.
            """,
        RunLua.prelude + Lua.countCrash.source + """
            local id, queue, job, execution = unpack(ARGV, $#arg.id, $#arg.execution)
            local known = record(run(id), $run.job)
            \(RunScripts.ownerGuard)
            countCrash($key.job(job), 0)
            return { 'ok' }
            """)

    package static let leaveLine: RedisScript = RedisScript(
        ofRuns: "agent.leaveLine", parameters: "id",
        contract: """
            Takes a run whose caller has gone out of the line for a slot. A worker that serves it puts it back in its
            place.

            - ARGV: prefix; id.
            - Returns: nothing.
            """,
        RunLua.prelude + """
            local known = record(run($arg.id), $run.status, $run.gate)
            if known.status ~= 'waiting' or not known.gate then return end
            vacate($arg.id)
            wake($arg.id)
            """)

    static let evict: RedisScript = RedisScript(
        ofRuns: "agent.evict", parameters: "id",
        contract: """
            Frees the slots of a run if it is abandoned.

            - ARGV: prefix; id.
            - Returns: the member that the run now is at `SharedGates`, or ''.
            Atomic: a run that somebody has just taken keeps its slots.
            """,
        lua + """
            if isAbandoned($arg.id) then vacate($arg.id) end
            return field(run($arg.id), $run.member)
            """)

    package static let adopt: RedisScript = RedisScript(
        ofRuns: "agent.adopt", parameters: "most",
        contract: """
            Gives a new job to runs whose job somebody has canceled, stopped or deleted. A job that has failed stays, so
            that people see why.

            - ARGV: prefix; how many runs to check.
            - Returns: the ids of these runs.
            Atomic: for the same reason as `attach`.
            """,
        lua + """
            local adopted = {}
            for _, status in ipairs({ 'queued', 'running' }) do
              for _, id in ipairs(call('ZRANDMEMBER', $runKey.runs(status), $arg.most) or {}) do
                local state = field(run(id), $run.status) == status and jobState(id)
                if state == '' or state == 'canceled' or state == 'stopped' then
                  restart(id)
                  adopted[#adopted + 1] = id
                end
              end
            end
            return adopted
            """)

    static let attendance: RedisScript = RedisScript(
        ofRuns: "agent.attendance", parameters: "id",
        contract: """
            Tells who takes care of a run.

            - ARGV: prefix; id.
            - Returns: 1 or 0 for each member of `Attendance`; nothing if the run has ended, or does not exist.
            """,
        lua + """
            local known = record(run($arg.id), $run.status, $run.queue, $run.job, $run.home, $run.stop, $run.agent)
            if not known.status or over[known.status] then return {} end
            local isExecuted = select(2, owner(known.queue, known.job)) > 0
            local isReady = known.status == 'queued' or known.status == 'running'
            local isUnattended = isReady and not isExecuted and not isServed(known.home, known.agent)
            return { known.stop and 1 or 0, isExecuted and 1 or 0, isUnattended and 1 or 0 }
            """)
}

extension RunStore {
    /// Lets the workers have a run as soon as it is woken, because its caller no longer waits for it.
    package func forgetKeeper(of run: String) async throws(RunError) {
        _ = try await send(RedisCommand("HDEL", RedisArgument(recordKey(run)), "keeper"))
    }
}
