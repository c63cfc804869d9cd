import HoldfastRedis

extension JobScripts {
    enum CronDefine: String, ScriptParameter { case name, entry, due, mostEntries }

    static let cronDefine = RedisScript(
        name: "cronDefine", names: Lua.names(with: CronDefine.self),
        contract: """
            Defines a cron entry.

            - ARGV: prefix; name; the entry (`StoredCronEntry/Record` in JSON); when it is due next (Unix seconds, ''
              for never); how many entries there may be.
            - Returns: 1, or 0 if the table is full.

            Atomic: an entry and its due time change together. If the schedule and the zone are unchanged, the due time
            stays, so a restart neither drops nor moves a tick. A paused entry stays paused.
            """,
        """
        local P, name, entry, due = $prefix, $arg.name, $arg.entry, $arg.due
        local table, times = $key.cron, $key.cronTimes
        local old = redis.call('HGET', table, name)
        if not old and redis.call('HLEN', table) >= tonumber($arg.mostEntries) then return 0 end
        redis.call('HSET', table, name, entry)
        if redis.call('SISMEMBER', table .. $tail.cronPaused, name) == 1 then return 1 end
        local valid, before = pcall(cjson.decode, old or '')
        local now = cjson.decode(entry)
        if valid and type(before) == 'table' and before.schedule == now.schedule and before.zone == now.zone
          and redis.call('ZSCORE', times, name) then return 1 end
        if due == '' then redis.call('ZREM', times, name) else redis.call('ZADD', times, due, name) end
        return 1
        """
    ).durable

    enum CronRemove: String, ScriptParameter { case name }

    static let cronRemove = RedisScript(
        name: "cronRemove", names: Lua.names(with: CronRemove.self),
        contract: """
            Removes a cron entry and its history. Its jobs stay.

            - ARGV: prefix; name.
            - Returns: 1, or 0 if there was none.

            Atomic, so that no scheduler sees half of it.
            """,
        """
        local P, name = $prefix, $arg.name
        redis.call('ZREM', $key.cronTimes, name)
        redis.call('SREM', $key.cronPaused, name)
        redis.call('ZREM', $key.cronJobs, name)
        redis.call('DEL', $key.cronHistory(name))
        return redis.call('HDEL', $key.cron, name)
        """)

    enum CronPause: String, ScriptParameter { case name, pauses, due }

    static let cronPause = RedisScript(
        name: "cronPause", names: Lua.names(with: CronPause.self),
        contract: """
            Pauses a cron entry, or resumes it.

            - ARGV: prefix; name; 1 to pause, else 0; when a resumed entry is due next, as for `cronDefine`.
            - Returns: 1, or 0 if there is no such entry.

            Atomic: no tick follows the pause.
            """,
        """
        local table, name = $prefix .. $head.cron, $arg.name
        if redis.call('HEXISTS', table, name) == 0 then return 0 end
        if $arg.pauses == '1' then
          redis.call('SADD', table .. $tail.cronPaused, name)
          redis.call('ZREM', table .. $tail.cronTimes, name)
        elseif redis.call('SREM', table .. $tail.cronPaused, name) == 1 and $arg.due ~= '' then
          redis.call('ZADD', table .. $tail.cronTimes, $arg.due, name)
        end
        return 1
        """)

    enum CronDue: String, ScriptParameter { case most }

    static let cronDue = RedisScript(
        name: "cronDue", names: Lua.names(with: CronDue.self),
        contract: """
            Finds the cron entries that are due.

            - ARGV: prefix; how many at most.
            - Returns: `{now, next, {name, due, entry}, …}`: the server's time, and when the next of the other entries
              is due ('' for none), both in Unix seconds.

            Atomic, so that the times match the entries.
            """,
        [Lua.prelude] + """
            local times, out = $key.cronTimes, { STAMP, '' }
            local due = redis.call('ZRANGEBYSCORE', times, '-inf', NOW, 'WITHSCORES', 'LIMIT', 0, tonumber($arg.most))
            for index = 1, #due, 2 do
              local entry = redis.call('HGET', $key.cron, due[index])
              if entry then
                out[#out + 1] = { due[index], due[index + 1], entry }
              else
                redis.call('ZREM', times, due[index])
              end
            end
            -- Uses STAMP, because Lua rounds a number of this size to four decimals.
            local later = redis.call('ZRANGEBYSCORE', times, '(' .. STAMP, '+inf', 'WITHSCORES', 'LIMIT', 0, 1)
            out[2] = later[2] or ''
            return out
            """)

    /// The line that gives a tick to one scheduler only. A test removes it, and shows what happens then.
    static let tickGuard: LuaFragment = LuaFragment(
        needs: "due name times", names: Lua.names,
        "if tonumber(redis.call('ZSCORE', times, name)) ~= tonumber(due) then return $reply.taken end")

    enum CronTick: String, ScriptParameter { case name, entry, due, next, queue, job, placement }

    static let cronTick = RedisScript(
        name: "cronTick", names: Lua.names(with: CronTick.self),
        contract: """
            Enqueues the job of a cron entry that is due, and sets when the entry is due next.

            - ARGV: prefix; name; the entry as it was read; when it was due (Unix seconds); when it is due next ('' for
              never); its queue; the job's id; the placement; then the job's fields (field, value, …), as for `enqueue`.
              With '' as the id, only the time is set, and the reply is `moved`.
            - Returns: `enqueued`. `live` if a job with this id or unique key is live; the tick is then skipped. `taken`
              if another scheduler was first or the entry has changed; nothing is written. Or an error that names a key
              of the wrong type; nothing is written, so the tick is tried again.

            Atomic: a tick creates one job, however many schedulers run, with or without a leader. Also keeps RQ's
            history of the entry (`rq:cron_jobs`, `rq:cron_job:<name>:jobs`, 1000 ids, a year).
            """,
        [Lua.prelude, Lua.lenient, Lua.append, Lua.limits, Lua.standing, Lua.create] + """
            local name, entry, due, after, queue, job = $arg.name, $arg.entry, $arg.due, $arg.next, $arg.queue, $arg.job
            local times, extras = $key.cronTimes, $arg.placement ~= '' and cjson.decode($arg.placement) or NOTHING
            if redis.call('HGET', $key.cron, name) ~= entry then return $reply.taken end
            \(tickGuard)
            if job == '' then
              redis.call('ZADD', times, after, name)
              return $reply.moved
            end
            local state = standing(job)
            local live = state == 'live' or (extras.unique and liveHolder(extras.unique))
            local made = { queue = queue, id = job, over = state == 'over', extras = extras,
              fields = { unpack(ARGV, $#arg.rest) } }
            local problem = not live and misfit(made, {})
            if problem then return problem end
            if after == '' then redis.call('ZREM', times, name) else redis.call('ZADD', times, after, name) end
            if live then return $reply.live end
            create(made, {})
            flush()
            local history = $key.cronHistory(name)
            redis.call('ZADD', $key.cronJobs, SEC, name)
            redis.call('ZADD', history, SEC, job)
            redis.call('ZREMRANGEBYRANK', history, 0, -1001)
            redis.call('EXPIRE', history, 31536000)
            return $reply.enqueued
            """
    ).durable

    static let cron = [cronDefine, cronRemove, cronPause, cronDue, cronTick]
}
