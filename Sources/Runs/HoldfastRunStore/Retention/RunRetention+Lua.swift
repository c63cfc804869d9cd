import HoldfastJobs
import HoldfastValues

extension RunRetention {
    /// The form that ``lua`` reads: seconds and runs, each -1 if it is not set. Empty if there is no limit.
    var rule: String {
        guard age != nil || runs != nil else { return "" }
        return "\(age.map { max(1, Retention.span($0).wholeSeconds) } ?? -1) \(runs.map { max(1, $0) } ?? -1)"
    }

    /// Runs with a short retention do not go in the order of their ends, so lists must be told of them.
    ///
    /// - `unlist(id, status)`: takes a run that is gone out of its list, and marks it for the index.
    /// - `unlistExpired(most)`: does so for runs whose age has passed. Returns whether there may be more.
    /// - `unlistAged(status, seconds, spare)`: does so for runs that were kept for so long. Conversations stay, so it
    ///   goes on behind the runs that it has seen. `spare` gets each run that is still there. Returns the same.
    ///
    /// | key | content |
    /// |---|---|
    /// | `P:hf:expiring` | `STATUS:ID` of the runs that have their own age, by the time of their expiry |
    /// | `P:hf:index:gone` | runs that are gone, and that the index still has |
    static let listLua: String = """
        local function unlist(id, status)
          call('ZREM', $runKey.runs(status), id)
          if call('HEXISTS', $runKey.index, id) == 1 then call('SADD', $runKey.indexGone, id) end
        end
        local function unlistExpired(most)
          local due = call('ZRANGEBYSCORE', $runKey.expiring, '-inf', SEC - 2, 'LIMIT', 0, most)
          for _, member in ipairs(due) do
            local status, id = string.match(member, '^(%a+):(.*)$')
            if call('EXISTS', $runKey.run(id)) == 0 then unlist(id, status) end
            call('ZREM', $runKey.expiring, member)
          end
          return #due == most
        end
        local function unlistAged(status, seconds, spare)
          local list, marks, name = $runKey.runs(status), $runKey.index .. ':marks', status .. ':' .. int(seconds)
          -- A run expires a little later than the time in its list says.
          local cutoff = int((SEC - seconds - 2) * 1000)
          if #call('ZRANGEBYSCORE', list, '-inf', cutoff, 'LIMIT', 0, 1) == 0 then return false end
          local from = call('HGET', marks, name) or '-inf'
          local page = call('ZRANGEBYSCORE', list, from, cutoff, 'WITHSCORES', 'LIMIT', 0, 100)
          for at = 1, #page, 2 do
            if call('EXISTS', $runKey.run(page[at])) == 0 then
              unlist(page[at], status)
            elseif spare then
              spare(page[at], status)
            end
          end
          local isFull = #page == 200
          -- The next page may have more runs of the last millisecond.
          local bound = isFull and page[2] ~= page[200] and '' or '('
          if #page > 0 then call('HSET', marks, name, bound .. page[#page]) end
          return isFull
        end

        """

    /// - `retain(id, status, rule)`: applies a ``rule`` to an ended run. The set `P:hf:kept:STATUS:AGENT` has the runs
    ///   that count, in the order in which they were added.
    /// - `retainChildren(id)`: applies the rules that the children of a completed run have left in its fields
    ///   `retain:CHILD`.
    package static let lua: String =
        listLua + """
            local function retain(id, status, rule)
              local age, most = string.match(rule, '^(%S+) (%S+)$')
              age, most = tonumber(age), tonumber(most)
              if age >= 0 then
                for _, key in ipairs({ run, journal, files, stream }) do call('EXPIRE', key(id), int(age)) end
                call('ZADD', $runKey.expiring, int(SEC + age), status .. ':' .. id)
                unlistExpired(10)
              end
              if most < 0 then return age end
              local agent = field(run(id), $run.agent)
              local kept = $runKey.kept(status, agent)
              call('ZADD', kept, int((call('ZRANGE', kept, -1, -1, 'WITHSCORES')[2] or 0) + 1), id)
              local life = call('TTL', run(id))
              if life > call('TTL', kept) then call('EXPIRE', kept, life) end
              local surplus = math.min(call('ZCARD', kept) - most, 10)
              for _, one in ipairs(surplus > 0 and call('ZRANGE', kept, 0, surplus - 1) or {}) do
                call('ZREM', kept, one)
                -- The run may have been resumed since, or another run may have its id.
                local known = record(run(one), $run.status, $run.agent, $run.thread, $run.parent)
                if known.status == status and known.agent == agent and not live(known.parent)
                  and not isNeeded(one) then
                  call('DEL', run(one), journal(one), files(one), stream(one))
                  call('ZREM', $runKey.expiring, status .. ':' .. one)
                  call('ZADD', $runKey.checkpointsDue, 'XX', 0, one)
                  unlist(one, status)
                  -- An erasure finds a conversation through its runs, so it must not outlive them.
                  local name = thread(known.thread)
                  if field(name, 'last') == one and field(name, 'active') == '' then call('DEL', name) end
                end
              end
              return age
            end
            local function retainChildren(id)
              local fields = call('HGETALL', run(id))
              for at = 1, #fields, 2 do
                local child = string.match(fields[at], '^retain:(.*)$')
                local status = child and field(run(child), $run.status)
                if over[status] then retain(child, status, fields[at + 1]) end
              end
            end

            """
}
