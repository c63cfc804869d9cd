package import HoldfastRedis

extension JobScripts {
    enum Promote: String, ScriptParameter { case most }

    package static let promote = RedisScript(
        name: "promote", names: Lua.names(with: Promote.self),
        contract: """
            Moves scheduled jobs that are due into their queues, and dependents that a Python worker has left behind.

            - ARGV: prefix; how many jobs at most; the queues.
            - Returns: `{trouble, moved, more}`: the first error in keys that cannot be used, or ''; how many jobs were
              moved; 1 if there may be more to move, else 0.

            When the dependencies of a job are met, RQ moves it to `rq:ready:<queue>`, and then into its queue. If the
            worker dies between the two steps, RQ's maintenance does the second one, and so does this script.

            Scheduled jobs are left to Python's scheduler while it has the queue's lock. It reads them and enqueues them
            in two steps, so a job that this script moved in between would run twice.

            Atomic, so two workers never enqueue a job twice. A job that is gone, is canceled or waits elsewhere only
            loses its entry. If a queue's key has the wrong type, its jobs stay scheduled until it can take jobs again.
            """,
        [Lua.prelude, Lua.lenient, Lua.push, Lua.takeTurn] + """
            forgive()
            local moved, left = 0, tonumber($arg.most)
            local function move(queue, registry, from)
              local key = $key.registry(registry, queue)
              local due = call('ZRANGEBYSCORE', key, '-inf', NOW, 'LIMIT', 0, left) or {}
              if #due > 0 and from == $status.scheduled and call('EXISTS', $key.schedulerLock(queue)) == 1 then
                return
              end
              for _, job in ipairs(due) do
                left = left - (call('ZREM', key, job) or 0)
                local hash = $key.job(job)
                local status = field(hash, $field.status)
                -- Python can also schedule an ended job without a change of its record.
                local ended = from == $status.scheduled and (status == $status.finished or status == $status.failed)
                if status == from or ended or counts(job, queue, status) then
                  revive(job, queue, status)
                  local again = field(hash, $field.endedAt) ~= '' and field(hash, $field.atFrontOnRetry) == '1'
                  push(queue, job, again or field(hash, $field.atFront) == '1')
                  local name = call('HGET', hash, $field.name)
                  if name and call('LINDEX', $key.queue(queue), -1) == job then takeTurn(queue, job, name) end
                  startTTL(hash)
                  moved = moved + 1
                end
              end
            end
            for turn = $#arg.rest, #ARGV do
              -- Calls begin at different queues, so that a backlog in one holds no other up.
              local queue = ARGV[$#arg.rest + (turn + USEC) % (#ARGV - $($#arg.rest - 1))]
              if left > 0 and call('LLEN', $key.queue(queue)) then
                move(queue, $registry.scheduled, $status.scheduled)
                if left > 0 then move(queue, $registry.ready, $status.readyToEnqueue) end
              end
            end
            return { trouble, moved, left > 0 and 0 or 1 }
            """)

    enum Sweep: String, ScriptParameter { case uniqueKeys, groups, members }

    static let sweep = RedisScript(
        name: "sweep", minimumVersion: minimumVersion, feature: feature, names: Lua.names(with: Sweep.self),
        contract: """
            Removes what expired or deleted records have left behind: unique keys, members of groups, and empty groups.

            - ARGV: prefix; how many unique keys to look at; how many groups, and how many members of each.
            - Returns: `{trouble, again}`: the first error in keys that cannot be used, or ''. `again` is 1 if at least
              a quarter of the unique keys, or of the groups, needed cleaning, else 0.

            Atomic, so it removes only what it has just checked. Each call looks at a random sample, so its cost does
            not depend on the amount of data. The caller repeats it while `again` is 1, as Redis does to expire its
            keys. Nothing depends on the leftovers being removed.
            """,
        [Lua.prelude, Lua.lenient] + """
            forgive()
            local again = 0
            local function judge(looked, removed)
              if looked > 0 and removed * 4 >= looked then again = 1 end
            end
            local function gone(job) return not job or call('EXISTS', $key.job(job)) == 0 end
            local keys, removed = call('HRANDFIELD', $key.unique, tonumber($arg.uniqueKeys)) or {}, 0
            for _, key in ipairs(keys) do
              if gone(call('HGET', $key.unique, key)) then
                removed = removed + (call('HDEL', $key.unique, key) or 0)
              end
            end
            judge(#keys, removed)
            local groups = call('SRANDMEMBER', $key.groups, tonumber($arg.groups)) or {}
            removed = 0
            for _, name in ipairs(groups) do
              local group, left = $key.group(name), {}
              for _, job in ipairs(call('SRANDMEMBER', group, tonumber($arg.members)) or {}) do
                if gone(job) then left[#left + 1] = job end
              end
              if #left > 0 then call('SREM', group, unpack(left)) end
              local over = call('EXISTS', group) == 0
              if over then call('SREM', $key.groups, name) end
              if over or #left > 0 then removed = removed + 1 end
            end
            judge(#groups, removed)
            return { trouble, again }
            """)
}
