import HoldfastRedis

extension JobScripts {
    enum NewestResult: String, ScriptParameter { case job }

    static let newestResult = RedisScript(
        name: "newestResult", names: Lua.names(with: NewestResult.self),
        contract: """
            Reads a job's newest result together with its state, and what keeps the job from running.

            - ARGV: prefix; job.
            - Returns: `{known, status, entries, obstacle, created_at, repeats_left}`: 1 if the job exists, else 0; its
              status or ''; the newest entry of its result stream, or none. `obstacle` is `{id, status}` if the job
              waits for one that has ended without success, directly or through others, else `{}`. It looks at 1000
              dependencies at most.

            Reads only. Atomic, so the result and the state belong together: a failure from before a requeue must not be
            read with the state after it.
            """,
        [Lua.prelude, Lua.lenient, Lua.strayed, Lua.actual] + """
            local job = $arg.job
            local hash, status = $key.job(job), actual(job)
            local function obstacle()
              local waiting, seen, looked, read = { job }, {}, 0, 0
              while #waiting > 0 do
                local one = table.remove(waiting)
                local tolerant = redis.call('HGET', $key.job(one), $field.toleratesFailures) == '1'
                for _, other in ipairs(redis.call('SRANDMEMBER', $key.dependencies(one), 1000)) do
                  read = read + 1
                  if looked >= 1000 or read > 10000 then return {} end
                  if not seen[other] then
                    seen[other], looked = actual(other), looked + 1
                    if seen[other] == $status.deferred then waiting[#waiting + 1] = other end
                  end
                  local state = seen[other]
                  if state == '' and not tolerant and redis.call('SISMEMBER', $key.readers(other), one) == 1
                    and redis.call('EXISTS', $key.job(other), $key.passed(other)) == 0
                  then
                    return { other, $reply.missing }
                  end
                  if state == $status.canceled or state == $status.stopped or (state == $status.failed $
                    and not tolerant) then
                    return { other, state }
                  end
                end
              end
              return {}
            end
            local lost = status == $status.canceled and redis.call('HGET', hash, $field.lostDependency)
            return { redis.call('EXISTS', hash), status,
              redis.call('XREVRANGE', $key.results(job), '+', '-', 'COUNT', 1),
              lost and { lost, $reply.missing } or status == $status.deferred and obstacle() or {},
              redis.call('HGET', hash, $field.createdAt) or '', redis.call('HGET', hash, $field.repeatsLeft) or '' }
            """)

    static let statuses = RedisScript(
        name: "statuses", names: Lua.names,
        contract: """
            Reads the statuses of jobs; see `Lua/actual`.

            - ARGV: prefix; the jobs.
            - Returns: for each job its status, or ''.

            Atomic. It changes nothing, so it works while the store refuses writes.
            """,
        [Lua.lenientPrelude, Lua.strayed, Lua.actual] + """
            local out = {}
            for at = $#arg.rest, #ARGV do out[at - 1] = actual(ARGV[at]) end
            return out
            """)

    enum LimitToOnce: String, ScriptParameter { case queue, job, execution }

    static let limitToOnce = RedisScript(
        name: "limitToOnce", names: Lua.names(with: LimitToOnce.self),
        contract: """
            Lets a running job fail, and not run again, if its execution fails or is lost.

            - ARGV: prefix; queue, job and execution id.
            - Returns: 1, or 0 if the execution is no longer registered; then nothing was written.

            Atomic, so a job is either repaired before its function has begun, or never repeated.
            """,
        """
        local P = $prefix
        local hash = $key.job($arg.job)
        if not redis.call('ZSCORE', $key.wip($arg.queue), $arg.job .. ':' .. $arg.execution) then return 0 end
        if redis.call('EXISTS', hash) == 0 then return 0 end
        redis.call('HSET', hash, $field.atMostOnce, 1, $field.retriesLeft, 0)
        return 1
        """
    ).durable

    static let saveMeta = RedisScript(
        name: "saveMeta",
        names: Lua.names + .list("entry", of: "ARGV", from: 0, ["queue", "job", "execution", "meta"]),
        contract: """
            Saves the `meta` of running executions in their jobs' records, where RQ's readers look for it.

            - ARGV: prefix; then for each execution its queue, job, execution id and `meta` (JSON).
            - Returns: for each execution 1 (saved) or 0 (it is no longer registered; nothing was written).

            Atomic, and conditional on `rq:wip` like `renew`. So an execution that has lost its lease neither overwrites
            the `meta` of the next one, nor creates a record that holds nothing else.
            """,
        """
        local P, out = $prefix, {}
        for at = $#arg.rest, #ARGV, $#entry do
          local hash, member = $key.job($entry.job(at)), $entry.job(at) .. ':' .. $entry.execution(at)
          local mine = redis.call('ZSCORE', $key.wip($entry.queue(at)), member) and redis.call('EXISTS', hash) == 1
          if mine then redis.call('HSET', hash, $field.meta, $entry.meta(at)) end
          out[#out + 1] = mine and 1 or 0
        end
        return out
        """)
}
