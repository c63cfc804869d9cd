extension Lua {
    /// What ``JobScripts/complete`` does with the outcome of any execution.
    /// - `past(job, execution)`: the verdict on an execution that is no longer registered.
    /// - `mark(job, execution)`: remembers an execution whose record is deleted, so that a repeat is recognised.
    /// - `back(queue, job, execution, begun)`: returns an unfinished job to its queue.
    /// - `settle[kind](…)`: records an outcome; ``retry`` and ``success`` define the kinds.
    static let outcome = """
        local alone, finished, dropped, marks, failures = false, {}, {}, {}, 0
        local function past(job, execution)
          -- Python's cancel and delete remove only the entry in rq:wip.
          local member = job .. ':' .. execution
          lenient('SREM', P .. ':claims:' .. worker, member)
          lenient('SREM', P .. ':worker:' .. worker .. ':executions', member)
          lenient('ZREM', P .. ':executions:' .. job, execution)
          lenient('DEL', P .. ':execution:' .. member)
          -- A broken record must not end the script: the other outcomes would be lost.
          local known = lenient('HMGET', P .. ':job:' .. job, 'hf_completed_by', 'status') or {}
          if known[1] == execution then return known[2] == 'stopped' and 'stopped' or 'repeated' end
          local found = redis.pcall('LPOS', marked, member)
          return type(found) == 'number' and 'repeated' or 'stale'
        end
        local function back(queue, job, execution, begun)
          local hash = P .. ':job:' .. job
          if unfinished(job, queue) and not (begun == '1' and abandon(queue, job, worker, execution)) then
            push(queue, job, true)
          end
          if begun == '0' then call('HINCRBY', hash, 'hf_executions', -1) end
          return 'returned'
        end
        -- The record is deleted, but a repeat after a lost reply must still differ from a stale outcome.
        local function mark(job, execution)
          marks[#marks + 1] = job .. ':' .. execution
        end
        local settle = {}

        """
}
