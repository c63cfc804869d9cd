import HoldfastRedis

extension JobScripts {
    enum Requeue: String, ScriptParameter { case atFront }

    static let requeue = RedisScript(
        name: "requeue", names: Lua.names(with: Requeue.self),
        contract: """
            Enqueues failed or stopped jobs again, and those that are `Lua/lost`.

            - ARGV: prefix; 1 for the front of the queue, else 0; the jobs.
            - Returns: for each job `requeued`, `missing`, `doubled` (another job with its unique key is live), or the
              status that forbids it.

            Atomic, so two operators who do this at the same time enqueue the job once.
            """,
        [Lua.prelude, Lua.lenient, Lua.push, Lua.standing, Lua.requeue, Lua.lost] + """
            local out = {}
            for at = $#arg.rest, #ARGV do
              local job, front = ARGV[at], $arg.atFront == '1'
              local known = redis.call('HEXISTS', $key.job(job), $field.data) == 1
              local verdict = known and requeue(job, front) or $reply.missing
              if verdict == $status.queued and isLost(job) then
                push(field($key.job(job), $field.origin), job, front)
                verdict = $reply.requeued
              end
              out[#out + 1] = verdict
            end
            return out
            """
    ).durable

    static let findLost: RedisScript = RedisScript(
        name: "findLost", names: Lua.names,
        contract: """
            Finds out which jobs are `Lua/lost`.

            - ARGV: prefix; the jobs.
            - Returns: the ids of those that are.

            Reads only. Atomic, so a job that a worker takes meanwhile is not among them.
            """,
        [Lua.prelude, Lua.lenient, Lua.strayed, Lua.actual, Lua.lost] + """
            local out = {}
            for at = $#arg.rest, #ARGV do
              if isLost(ARGV[at]) then out[#out + 1] = ARGV[at] end
            end
            return out
            """)

    enum RequeueFailed: String, ScriptParameter { case queue, began }

    static let requeueFailed = RedisScript(
        name: "requeueFailed", names: Lua.names(with: RequeueFailed.self),
        contract: """
            Enqueues a batch of a queue's failed jobs again, except those that have failed again since a time.

            - ARGV: prefix; queue; the time (as in a job's `ended_at`); the jobs.
            - Returns: `{requeued, vanished, doubled}`. `vanished` counts entries without a record, which are removed.
              `doubled` counts jobs that stay because another job with their unique key is live.

            Without the time, two operators at once could each requeue a job that fails again immediately. An end that
            lies in the future was written by a Python worker whose clock is ahead.
            """,
        [Lua.prelude, Lua.lenient, Lua.push, Lua.standing, Lua.requeue] + """
            local key, began = $key.failed($arg.queue), $arg.began
            local counts = { requeued = 0, missing = 0, doubled = 0 }
            local leaves = { requeued = true, missing = true, finished = true, canceled = true }
            for at = $#arg.rest, #ARGV do
              local job = ARGV[at]
              local hash = $key.job(job)
              local ended = field(hash, $field.endedAt)
              local verdict = redis.call('HEXISTS', hash, $field.data) == 0 and $reply.missing
                or (ended <= began or ended > ISO) and requeue(job, false)
              -- Python enqueues an id again without removing it from the registry, so it may have ended otherwise.
              if leaves[verdict] then redis.call('ZREM', key, job) end
              if counts[verdict] then counts[verdict] = counts[verdict] + 1 end
            end
            return { counts.requeued, counts.missing, counts.doubled }
            """
    ).durable
}
