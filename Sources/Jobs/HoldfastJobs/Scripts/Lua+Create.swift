import HoldfastRedis

extension Lua {
    /// - `standing(job)` returns whether an id is `live`, `over` or `free`.
    /// - `liveHolder(key)` returns the id of the live job with a unique key, or nil. It looks at the state of the job
    ///   that had the key last.
    /// - `incomplete(job)` returns the batch of a job that ``JobScripts/stage`` has prepared, unless the batch is
    ///   complete. Such a job is over, because its producer may have died.
    /// - `spoil(job)` prevents that this batch is completed. Whoever takes over the job's id or unique key calls it.
    static let standing: LuaFragment = LuaFragment(
        needs: "P actual field", defines: "over incomplete spoil standing liveHolder", names: names,
        """
        local over = { finished = true, failed = true, stopped = true, canceled = true }
        local function incomplete(job)
          local batch = string.match(field($key.job(job), $field.batch), '^%S+')
          return batch and redis.call('ZSCORE', $key.staged, batch) and batch
        end
        local function spoil(job)
          local batch = incomplete(job)
          if batch then redis.call('ZADD', $key.staged, 0, batch) end
        end
        local function standing(job)
          local hash = $key.job(job)
          if redis.call('EXISTS', hash) == 0 then return 'free' end
          local status = actual(job)
          return (over[status] or status == $status.created and incomplete(job)) and 'over' or 'live'
        end
        local function liveHolder(key)
          local job = redis.call('HGET', $key.unique, key)
          if not job or standing(job) ~= 'live' then return nil end
          return field($key.job(job), $field.uniqueKey) == key and job or nil
        end

        """)

    /// Appends new jobs to the end of their queue.
    /// - `wrong(key, kind)` returns an error if the key holds another type than `kind`, else nil.
    /// - `closedTo(queue)` does so for the keys that every enqueueing writes. Scripts must call it before their first
    ///   write, because Redis does not undo the writes of a script that fails.
    /// - `append(queue, ids)` pushes the jobs, in chunks that fit Lua's stack.
    static let append: LuaFragment = LuaFragment(
        needs: "P ring", defines: "types wrong closedTo append", names: names,
        """
        local types = {}
        local function wrong(key, kind)
          if not types[key] then types[key] = redis.call('TYPE', key).ok end
          if types[key] == 'none' or types[key] == kind then return nil end
          return redis.error_reply('WRONGTYPE the key ' .. key .. ' holds a ' .. types[key] .. ', not a ' .. kind
            .. ': nothing was enqueued; rename or delete that key first')
        end
        local function closedTo(queue)
          return wrong($key.queues, 'set') or wrong($key.queue(queue), 'list')
        end
        local function append(queue, ids)
          local key = $key.queue(queue)
          redis.call('SADD', $key.queues, key)
          local length
          for from = 1, #ids, \(chunk) do
            length = redis.call('RPUSH', key, unpack(ids, from, math.min(from + \(chunk - 1), #ids)))
          end
          if length == #ids then ring(queue) end
        end

        """)

    /// The key of a job's dependencies, for code that has the beginning of the keys of records at hand.
    private static let dependenciesBehindHead: String =
        "@1 .. '\(JobKey.dependencies.text([]).dropFirst(JobKey.job.text([]).count))' .. @2 .. $tail.dependencies"

    /// For how many seconds after a job was due its chosen id stays in use, even without its record.
    private static let idLifetime = 86_400

    /// Writes the records of new jobs.
    /// - `usedKey(job)` is the key that outlives the record of a job whose id was chosen. It has
    ///   `digestOf(queue, data)`.
    /// - `misfit(job, renamed)` returns an error if a key that `create` uses for the job has the wrong type, else nil.
    ///   Scripts must call it before their first write, like `closedTo`.
    /// - `create(job, renamed)` writes a job and enqueues, schedules or defers it. `job` has `queue`, `id`, `extras`
    ///   (the placement of ``JobScripts/enqueue``), `over` (whether to delete an old record first), and `fields`
    ///   (field, value, …). `renamed` maps the ids of jobs that were replaced by live ones.
    /// - `flush()` pushes the jobs that `create` has collected for the ends of queues, and admits jobs with limits. It
    ///   must be called last.
    static let create: LuaFragment = LuaFragment(
        needs: "ISO NOW P SEC actual append call closedTo field fill incomplete int limit line ring spoil wrong",
        defines: "NOTHING lists lines keys misfit clear hold isLoose waits adoptReaders rename usedKey digestOf "
            + "create flush",
        names: names + .macros(["dependencies": dependenciesBehindHead]),
        [readers] + """
            local NOTHING, lists, lines, keys = {}, {}, 0, {}
            local function misfit(job, renamed)
              local extras, hash = job.extras, P .. $head.job
              local found = closedTo(job.queue)
              if extras.at or extras.delay then found = found or wrong($key.scheduled(job.queue), 'zset') end
              if extras.group then
                found = found or wrong($key.groups, 'set') or wrong($key.group(extras.group), 'set')
              end
              if extras.after then
                found = found or wrong($key.deferred(job.queue), 'zset')
                  or (not job.over and wrong($dependencies(hash, job.id), 'set')) or wrong($key.awaited, 'zset')
              end
              if extras.limit then
                local base = $key.limit(extras.limit)
                found = found or wrong($key.limits, 'set') or wrong(base, 'hash')
                  or wrong(base .. $tail.allowed, 'zset') or wrong(base .. $tail.rateLimited, 'zset')
              end
              for _, name in ipairs(extras.after or NOTHING) do
                local other = hash .. (renamed[name] or name)
                found = found or wrong(other, 'hash') or wrong(other .. $tail.dependents, 'set')
                  or wrong($key.readers((renamed[name] or name)), 'set')
              end
              return found or nil
            end
            local function clear(job)
              local hash = $key.job(job)
              spoil(job)
              local old = redis.call('HMGET', hash, $list(old: $field.origin, $field.token, $field.group))
              -- A key of another type has no entry of this job.
              for _, registry in ipairs({ $registry.finished, $registry.failed, $registry.canceled }) do
                redis.pcall('ZREM', $key.registry(registry, ($old.origin or '')), job)
              end
              if $old.group and $old.group ~= '' then redis.pcall('SREM', $key.group($old.group), job) end
              redis.call('UNLINK', hash, $key.results(job), $key.dependencies(job))
              -- Jobs that wait for this id now wait for its new job, as in RQ.
              local waiting = hash .. $tail.dependents
              redis.call(redis.call('TYPE', waiting).ok == 'set' and 'PERSIST' or 'UNLINK', waiting)
              if $old.token then redis.call('HSET', hash, $field.token, $old.token) end
            end
            local function hold(key, job)
              local before = redis.call('HGET', $key.unique, key)
              if before and before ~= job then spoil(before) end
              redis.call('HSET', $key.unique, key, job)
            end
            local function isLoose(extras, name) return extras.loose and extras.loose[name] end
            local function waits(job, extras, renamed)
              local unmet = false
              for _, name in ipairs(extras.after or NOTHING) do
                local other = renamed[name] or name
                local status = isLoose(extras, name) and actual(other) or addReader(other, job)
                local isMet = status == $status.finished or status == $status.failed and extras.tolerant
                local isGone = status == '' and redis.call('EXISTS', $key.job(other)) == 0
                if isLoose(extras, name) then
                  isMet = isMet or status == '' or status == $status.created and incomplete(other)
                elseif isGone then
                  isMet = extras.tolerant or redis.call('EXISTS', $key.passed(other)) == 1
                end
                redis.call('SADD', $key.dependencies(job), other)
                if not isMet and not isGone then redis.call('SADD', $key.dependents(other), job) end
                unmet = unmet or not isMet
              end
              return unmet
            end
            -- The dependents of an earlier job with this id may have gone with its record.
            local function adoptReaders(job)
              local readers = redis.pcall('SRANDMEMBER', $key.readers(job), \(maximumWaking))
              if #readers > 0 then redis.call('DEL', $key.passed(job)) end
              for _, child in ipairs(readers) do
                local isDeferred = redis.pcall('HGET', $key.job(child), $field.status) == $status.deferred
                if isDeferred and redis.pcall('SISMEMBER', $key.dependencies(child), job) == 1 then
                  redis.pcall('SADD', $key.dependents(job), child)
                end
              end
            end
            local function rename(hash, extras, renamed)
              local names, changed = {}, false
              for index, name in ipairs(extras.after) do
                names[index] = renamed[name] or name
                changed = changed or renamed[name] ~= nil
              end
              if changed then
                redis.call('HSET', hash, $field.dependencies, cjson.encode(names), $field.firstDependency, names[1])
              end
              return changed and names
            end
            local function usedKey(job) return $key.used(string.sub(redis.sha1hex(job), 1, 20)) end
            local function digestOf(queue, data) return string.sub(redis.sha1hex(queue .. ' ' .. data), 1, 12) end
            local function create(job, renamed)
              local queue, extras, hash = job.queue, job.extras, $key.job(job.id)
              if job.over then clear(job.id) end
              if extras.chosen or job.over then adoptReaders(job.id) end
              local due = extras.at or (extras.delay and NOW + extras.delay)
              if extras.chosen then
                local seconds = math.ceil(\(idLifetime) + math.max(0, (due or NOW) - NOW))
                local data = job.fields[2] or redis.call('HGET', hash, $field.data)
                redis.call('SET', usedKey(job.id), digestOf(queue, data), 'EX', string.format('%d', seconds))
              end
              if extras.unique then hold(extras.unique, job.id) end
              if extras.group then
                redis.call('SADD', $key.groups, extras.group)
                redis.call('SADD', $key.group(extras.group), job.id)
              end
              if extras.after and waits(job.id, extras, renamed) then
                redis.call('HSET', hash, $field.status, $status.deferred, $field.createdAt, ISO, unpack(job.fields))
                redis.call('ZADD', $key.deferred(queue), SEC, job.id)
                redis.call('SADD', $key.queues, $key.queue(queue))
              elseif due and due > NOW then
                redis.call('HSET', hash, $field.status, $status.scheduled, $field.createdAt, ISO, unpack(job.fields))
                redis.call('ZADD', $key.scheduled(queue), string.format('%.3f', due), job.id)
                redis.call('SADD', $key.queues, $key.queue(queue))
              elseif extras.limit then
                redis.call('HSET', hash, $field.status, $status.rateLimited, $field.createdAt, ISO, unpack(job.fields))
                if extras.ttl then redis.call('EXPIRE', hash, extras.ttl) end
                lines = lines + 1
                line(job.id, limit(job.id), lines, true)
                keys[extras.limit] = true
              else
                redis.call('HSET', hash, $field.status, $status.queued, $field.createdAt, ISO, $field.enqueuedAt, ISO,
                  unpack(job.fields))
                if extras.ttl then
                  redis.call('EXPIRE', hash, extras.ttl)
                  redis.call('EXPIRE', $key.dependencies(job.id), extras.ttl)
                end
                if extras.front then
                  redis.call('SADD', $key.queues, $key.queue(queue))
                  if redis.call('LPUSH', $key.queue(queue), job.id) == 1 then ring(queue) end
                else
                  local list = lists[queue] or {}
                  lists[queue] = list
                  list[#list + 1] = job.id
                end
              end
              if extras.after then rename(hash, extras, renamed) end
            end
            local function flush()
              for queue, list in pairs(lists) do append(queue, list) end
              for key in pairs(keys) do fill(key) end
            end

            """)
}
