import HoldfastRedis

extension JobScripts {
    enum Wake: String, ScriptParameter { case entry }

    static let wake = RedisScript(
        name: "wake", names: Lua.names(with: Wake.self),
        contract: """
            Enqueues some of the dependents that another script has put aside, because they were too many for one call.

            - ARGV: prefix; the entry in `rq:hf:wakes`, or '' for all, the oldest first.
            - Returns: `{trouble, more, enqueued, waiting}`: the first error in one dependent's keys, or ''; 1 if there
              is more to do, else 0; then for the given entry how many dependents were enqueued so far, and how many
              still wait for other jobs.

            Atomic: a dependent leaves the entry and enters its queue together, so a crash loses none, and any number of
            workers can call this at the same time. Dependents that still wait return to the job's own list, where a
            later success of the job finds them.
            """,
        [Lua.prelude, Lua.lenient, Lua.push, Lua.wake] + """
            forgive()
            local function work(entry)
              local job, status = string.match(entry, '^(.+):(%a+):[%d.]+:%d+$')
              local hash, rest, tally = $key.job(job), $key.wake(entry), $key.woken(entry)
              local enqueued, back = 0, {}
              -- A job that had failed may have been run again, and have finished.
              local state = field(hash, $field.status)
              status = state == $status.finished and state or call('HGET', $key.jobWakes(job), entry) or status
              abandoned[job] = state == $status.canceled and status == $status.finished
              while looked < \(Lua.maximumWaking) do
                local child = call('SPOP', rest)
                if not child then break end
                local freed = free(child, job, status)
                if freed == 'later' then call('SADD', rest, child)
                elseif freed then enqueued = enqueued + 1
                elseif freed == false then back[#back + 1] = child end
              end
              if #back > 0 and call('EXISTS', hash) == 1 then
                call('SADD', hash .. $tail.dependents, unpack(back))
                expire(job, state)
              end
              local first = call('HINCRBY', tally, 'enqueued', enqueued) or 0
              local second = call('HINCRBY', tally, 'waiting', #back) or 0
              call('EXPIRE', tally, 60)
              -- An error counts as no more. Otherwise a key of the wrong type would keep the caller busy for ever.
              local more = (call('SCARD', rest) or 0) > 0 and 1 or 0
              if more == 0 then
                call('ZREM', $key.wakes, entry)
                call('HDEL', $key.jobWakes(job), entry)
              end
              return { trouble, more, first, second }
            end
            if $arg.entry ~= '' then return work($arg.entry) end
            for _, entry in ipairs(call('ZRANGE', $key.wakes, 0, 99) or {}) do
              if looked >= \(Lua.maximumWaking) then break end
              work(entry)
            end
            return { trouble, (call('ZCARD', $key.wakes) or 0) > 0 and 1 or 0, 0, 0 }
            """)
}
