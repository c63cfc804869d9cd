import HoldfastRedis

extension Lua {
    /// What ``JobScripts/complete`` does with the outcome of any execution.
    /// - `past(job, execution)`: the verdict on an execution that is no longer registered.
    /// - `mark(job, execution)`: remembers an execution whose record is deleted, so that a repeat is recognised.
    /// - `back(queue, job, execution, begun)`: returns an unfinished job to its queue.
    /// - `settle[kind](…)`: records an outcome; ``retry`` and ``success`` define the kinds.
    static let outcome: LuaFragment = LuaFragment(
        needs: "P abandon call lenient marked push unfinished worker",
        defines: "alone finished dropped marks failures past back mark settle", names: names,
        """
        local alone, finished, dropped, marks, failures = false, {}, {}, {}, 0
        local function past(job, execution)
          -- Python's cancel and delete remove only the entry in rq:wip.
          local member = job .. ':' .. execution
          lenient('SREM', $key.claims(worker), member)
          lenient('SREM', $key.workerExecutions(worker), member)
          lenient('ZREM', $key.executions(job), execution)
          lenient('DEL', $key.execution(member))
          -- A broken record must not end the script: the other outcomes would be lost.
          local known = lenient('HMGET', $key.job(job), $list(known: $field.completedBy, $field.status)) or {}
          if $known.completedBy == execution then return $known.status == $status.stopped and $reply.stopped $
            or $reply.repeated end
          local found = redis.pcall('LPOS', marked, member)
          return type(found) == 'number' and $reply.repeated or $reply.stale
        end
        local function back(queue, job, execution, begun)
          local hash = $key.job(job)
          if unfinished(job, queue) and not (begun == '1' and abandon(queue, job, worker, execution)) then
            push(queue, job, true)
          end
          if begun == '0' then call('HINCRBY', hash, $field.executions, -1) end
          return $reply.returned
        end
        -- The record is deleted, but a repeat after a lost reply must still differ from a stale outcome.
        local function mark(job, execution)
          marks[#marks + 1] = job .. ':' .. execution
        end
        local settle = {}

        """)
}
