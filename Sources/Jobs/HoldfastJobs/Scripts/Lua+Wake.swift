import HoldfastRedis

extension Lua {
    /// How much work with dependents one script does: 10 for each dependent, and 1 for each of its other dependencies.
    /// That is some 100 dependents and 2000 commands.
    static let maximumWaking = 1000

    /// The line that puts aside what is too much for one script. A test removes it, and shows what happens then.
    static let wakingBound = "if looked + 10 * count > \(maximumWaking) then return aside(job, status) end"

    /// Dependents that wait for a job, and that this job need not hold up any longer.
    /// - `wake(job, status)` enqueues the dependents of `job` whose dependencies are met: each has finished, or has
    ///   failed and the dependent allows that. ``readers`` has the rule for one that is gone. If there are many, it
    ///   puts them all aside for ``JobScripts/wake`` and returns the name of that entry.
    /// - `free(child, job, status)` does it for one dependent. Returns true if the dependent was enqueued, false if it
    ///   still waits, nil if it does not wait at all, and 'later' if another script must go on with it.
    /// - `met(child, job, tolerant)` checks the other dependencies of a dependent, of which Python allows any number.
    ///   It stops at the first that is not met. If there are many, it notes that one in the field `hf_blocker`, and
    ///   looks there first the next time. A set's order is random, so n jobs cost about n log n looks in all. If the
    ///   script has done enough, it saves its cursor in the field `hf_scan` and returns 'later'.
    /// - `aside(job, status)` moves the whole set of dependents to a key of its own, `rq:hf:wake:<entry>`, and lists
    ///   the entry in `rq:hf:wakes`, so that any worker continues. The entry of a failure is also a field of the
    ///   hash `rq:hf:wakes:<job>`, with the status that counts for it.
    /// - `overrule(job)` makes these entries count as a success, even if the job's record is deleted next. It returns
    ///   their names.
    /// - `expire(job, state)` lets the dependents of an ended job expire with its record. A waiting job's time to live
    ///   is not theirs: it ends when the job starts.
    /// - `abandoned[job]` is true for a canceled job that counts as finished. It leaves the dependencies of its
    ///   dependents, because it would hold them up when their other dependencies finish.
    static let wake: LuaFragment = LuaFragment(
        needs: "P STAMP actual call counts field push revive startTTL",
        defines: "looked abandoned expire met free aside overrule wake", names: names,
        """
        local looked, abandoned = 0, {}
        local function expire(job, state)
          if state ~= $status.finished and state ~= $status.failed and state ~= $status.stopped then return end
          local left = call('PTTL', $key.job(job)) or -1
          if left > 0 then call('PEXPIRE', $key.dependents(job), left) end
        end
        local function met(child, job, tolerant)
          local hash, set = $key.job(child), $key.dependencies(child)
          local function scan(cursor) return call('SSCAN', set, cursor, 'COUNT', 16) or { '0', {} } end
          local function blocks(other)
            if other == job then return false end
            looked = looked + 1
            local state = actual(other)
            if state == $status.finished or (state == $status.failed or state == '') and tolerant then return false end
            if state == '' then
              return call('SISMEMBER', $key.readers(other), child) == 1 and call('EXISTS', $key.passed(other)) == 0
            end
            -- A dependency that had finished may have been enqueued again, and knows nothing of this job.
            if call('SADD', $key.dependents(other), child) == 1 then expire(other, state) end
            return true
          end
          local page, order = scan('0'), nil
          if $page.cursor ~= '0' then
            local blocker = call('HGET', hash, $field.blocker)
            if blocker and call('SISMEMBER', set, blocker) == 1 and blocks(blocker) then return false end
            if blocker then call('HDEL', hash, $field.blocker) end
            -- After a restart or a failover the set has another order, in which the cursor would skip members.
            order = redis.sha1hex(table.concat($page.members, ' ') .. call('SCARD', set) $
              .. field(hash, $field.createdAt))
            local before, cursor = string.match(field(hash, $field.scan), '^(%x+) (%d+)$')
            if before == order then page = scan(cursor) end
            if before then call('HDEL', hash, $field.scan) end
          end
          while true do
            for _, other in ipairs($page.members) do
              if blocks(other) then
                if order then call('HSET', hash, $field.blocker, other) end
                return false
              end
            end
            if $page.cursor == '0' then return true end
            if looked > \(maximumWaking) then
              call('HSET', hash, $field.scan, order .. ' ' .. $page.cursor)
              return 'later'
            end
            page = scan($page.cursor)
          end
        end
        local function free(child, job, status)
          local hash = $key.job(child)
          looked = looked + 10
          local own, queue = field(hash, $field.status), field(hash, $field.origin)
          local waits = own == $status.deferred
            or call('ZSCORE', $key.deferred(queue), child) and counts(child, queue, own)
          if not waits then
            -- Python leaves the entry if it enqueues a deferred job at once.
            if own == $status.started or own == $status.finished or own == $status.failed then
              call('ZREM', $key.deferred(queue), child)
            end
            return nil
          end
          local tolerant = field(hash, $field.toleratesFailures) == '1'
          if status ~= $status.finished and not tolerant then return false end
          if abandoned[job] then call('SREM', $key.dependencies(child), job) end
          local ready = met(child, job, tolerant)
          if ready ~= true then return ready end
          call('ZREM', $key.deferred(queue), child)
          revive(child, queue, own)
          push(queue, child, field(hash, $field.atFront) == '1')
          startTTL(hash)
          return true
        end
        local function aside(job, status)
          local waiting, number, entry = $key.dependents(job), 0, ''
          repeat
            entry = job .. ':' .. status .. ':' .. STAMP .. ':' .. number
            number = number + 1
          until call('RENAMENX', waiting, $key.wake(entry)) ~= 0
          call('PERSIST', $key.wake(entry))
          call('ZADD', $key.wakes, STAMP, entry)
          if status == $status.failed then call('HSET', $key.jobWakes(job), entry, status) end
          return entry
        end
        local function overrule(job)
          local entries = call('HKEYS', $key.jobWakes(job)) or {}
          for _, entry in ipairs(entries) do
            call('HSET', $key.jobWakes(job), entry, $status.finished)
            call('DEL', $key.woken(entry))
          end
          return entries
        end
        local function wake(job, status)
          local waiting = $key.dependents(job)
          local count = call('SCARD', waiting) or 0
          if count == 0 then return nil end
          \(wakingBound)
          for _, child in ipairs(call('SMEMBERS', waiting) or {}) do
            -- Each of them can depend on many others.
            if looked > \(maximumWaking) then return aside(job, status) end
            local freed = free(child, job, status)
            if freed == 'later' then return aside(job, status) end
            if freed then call('SREM', waiting, child) end
          end
        end

        """)
}
