import HoldfastRedis

/// The parts of ``take``.
extension JobScripts {
    /// `choose(queue, ids, isLane, taken)` returns the batch of those ids whose jobs may start, and how many ids it has
    /// passed. It counts the others in `skipped`, and sets `isFull` at ``maximumTakenBytes``.
    static let choosing: LuaFragment = LuaFragment(
        needs: "P call deadline postponesSuspect records score spendRate waits",
        defines: "seen skipped bytes isFull look choose", names: takeNames,
        """
        local seen, skipped, bytes, isFull = {}, 0, 0, false
        local function look(queue, job, isLane)
          if seen[job] or not $isPrintable(job) then return nil end
          if isLane and not call('ZSCORE', $key.scheduled(queue), job) then return nil end
          seen[job] = true
          local known = redis.pcall('HMGET', records .. job, $list(known: $field.data, $field.status, $
            $field.timeout, $field.origin, $field.ttl,
            $field.resultTTL, $field.token, $field.crashes, $field.successCallback, $field.webhooks, $
              $field.repeatsLeft,
            $field.limit, $field.enqueuedAt, $field.marks))
          if known.err or not $known.data then return nil end
          if not (isLane and $known.status == $status.scheduled or waits(queue, job, $known.status)) then $
            return nil end
          if $known.crashes and postponesSuspect(queue, job, $known.limit or '') then return nil end
          if $known.limit and $known.limit ~= '' and not spendRate(queue, job, $known.limit) then return nil end
          return known
        end
        local function choose(queue, ids, isLane, taken)
          local jobs, knowns, executions, members, scores, deadlines = {}, {}, {}, {}, {}, {}
          local passed, n = #ids, 0
          for index, job in ipairs(ids) do
            local known = look(queue, job, isLane)
            if known then
              bytes = bytes + #$known.data
              isFull = bytes > $mostBytes and taken + n > 0
              if isFull then
                passed = index - 1
                break
              end
              n = n + 1
              local execution = $arg.digits .. string.format('%08x', taken + n)
              local member = job .. ':' .. execution
              jobs[n], knowns[n], executions[n], members[n] = job, known, execution, member
              scores[2 * n - 1], scores[2 * n] = score, member
              deadlines[2 * n - 1], deadlines[2 * n] = deadline, member
            elseif not isLane then
              skipped = skipped + 1
            end
          end
          return { jobs = jobs, knowns = knowns, executions = executions, members = members, scores = scores,
            deadlines = deadlines }, passed
        end
        """)

    /// `register(queue, batch)` gives the batch its leases. It returns false, and leaves none, if a key is broken.
    /// `counted[queue]` then says whether the queue counts its ended jobs.
    static let leasing: LuaFragment = LuaFragment(
        needs: "P call mine", defines: "counted fits register", names: takeNames,
        """
        local counted, fits = {}, {}
        local function register(queue, batch)
          if counted[queue] == nil then
            counted[queue] = call('EXISTS', $key.retained(queue)) == 1
            -- Without these registries the job could not be completed, and would be lost.
            fits[queue] = call('ZCARD', $key.finished(queue)) and call('ZCARD', $key.failed(queue))
          end
          if not fits[queue] or not call('ZADD', $key.wip(queue), unpack(batch.scores)) then return false end
          if call('ZADD', $key.lease(queue), unpack(batch.deadlines)) and call('SADD', mine, unpack(batch.members)) then
            return true
          end
          call('ZREM', $key.wip(queue), unpack(batch.members))
          call('ZREM', $key.lease(queue), unpack(batch.members))
          return false
        end
        """)

    /// A take clears the expiry, the end and the counters that an earlier execution or job has left in the record.
    private static let renewing: LuaFragment = LuaFragment(
        needs: "P call ended", defines: "renew recount", names: takeNames + choosing.lists,
        """
        local function renew(queue, job, hash, known, again)
          if not $known.origin then call('HSET', hash, $field.origin, queue) end
          if again then
            call('HSET', hash, $field.endedAt, '')
            if ended[$known.status] then
              call('ZREM', $key.finished(($known.origin or queue)), job)
              call('ZREM', $key.failed(($known.origin or queue)), job)
            end
          end
          -- A record can expire if it has a TTL, or after an earlier execution. Python enqueues a job again without
          -- changing that, and its records have every field.
          if $known.ttl or $isSavedByPython or again then
            call('PERSIST', hash)
            call('PERSIST', hash .. $tail.dependents)
            call('PERSIST', $key.dependencies(job))
          end
        end
        -- Python writes a new job over the record of an old one with its id, and leaves our counters.
        local function recount(hash, known)
          local times = call('HMGET', hash, $list(times: $field.createdAt, $field.counted)) or {}
          if not $times.createdAt or $times.createdAt == $times.counted then return end
          if $times.counted then
            call('HDEL', hash, $field.executions, $field.crashes, $field.repeats)
            $known.crashes = false
          end
          call('HSET', hash, $field.counted, $times.createdAt)
        end
        """)

    /// `terms(queue, hash, known, token, executions)` returns the `rest` of a job in the reply.
    private static let describing: LuaFragment = LuaFragment(
        needs: "counted field span", defines: "usualTimeout usualKeep terms", names: takeNames + choosing.lists,
        """
        local usualTimeout, usualKeep = $arg.usualTimeout, $arg.usualKeep
        local function terms(queue, hash, known, token, executions)
          local keep = $known.resultTTL or $defaultResultTTL
          if keep ~= usualKeep then keep = span(keep, '') end
          local follows = ($known.successCallback and $known.successCallback ~= '') or $known.webhooks $
            or ($known.repeatsLeft and $known.repeatsLeft ~= '0')
            or $known.limit
          if follows or counted[queue] then keep = '' end
          local rest = ''
          if $known.token or $known.crashes or $known.marks or keep ~= usualKeep $
            or $known.timeout ~= usualTimeout then
            rest = { $known.timeout or '', token, executions, span($known.crashes or '', 0), tostring(keep) }
            if $known.repeatsLeft then $rest.repeats = span(field(hash, $field.repeats), 0) end
            if $known.marks then $rest.repeats, $rest.marks = $rest.repeats or 0, $known.marks end
          end
          return rest
        end
        """)

    /// `claim(queue, job, execution, known)` marks a job as started, and adds it to the reply `out`.
    static let claiming: LuaFragment = LuaFragment(
        needs: "ISO P STAMP call counted ended enrol field int live records score span worker",
        defines: "out filled claim", names: takeNames + choosing.lists,
        """
        \(renewing)
        \(describing)
        local out, filled = {}, $#out
        local function claim(queue, job, execution, known)
          local hash, token, executions = records .. job, 1, 1
          if $isSavedByPython then recount(hash, known) end
          -- After an execution by Holdfast there is a token, even if the job was enqueued again since.
          if $known.token then
            token = span($known.token, 0) + 1
            executions = span(field(hash, $field.executions), 0) + 1
          end
          call('HSET', hash, $field.status, $status.started, $field.startedAt, ISO, $field.worker, worker,
            $field.token, int(token), $field.executions, int(executions), $field.execution, queue .. ':' $
              .. execution)
          local again = executions > 1 or ended[$known.status]
          if again or not $known.origin or $known.ttl or $isSavedByPython then $
            renew(queue, job, hash, known, again) end
          if $known.limit and $known.limit ~= '' then
            enrol(job, execution, worker, STAMP, tonumber(score), live)
            call('EXPIRE', $key.workerExecutions(worker), live + 60)
          end
          out[filled + 1], out[filled + 2], out[filled + 3], out[filled + 4] = job, $known.data, $
            $known.enqueuedAt or '', terms(queue, hash, known, token, executions)
          filled = filled + 4
        end
        """)

    /// For a take that has found one of the keys that are usually absent.
    ///
    /// - `closePausedQueues()` lists them in `closed`, both in order and by their names.
    /// - `closeAllButUrgentQueue()` returns whether a queue of a full store begins with an urgent job, which the take
    ///   must get alone; see ``Lua/passMemoryLimit``.
    /// - `hasWorkAside()` returns whether dependents or batches are due.
    static let takeCases = LuaFragment(
        needs: "NOW P call closed field pauses records",
        defines: "closePausedQueues closeAllButUrgentQueue hasWorkAside", names: takeNames,
        """
        local function closePausedQueues()
          for at = $#arg.rest, #ARGV do
            local parent = $parentOfSubqueue(ARGV[at]) or ARGV[at]
            if redis.call('EXISTS', $pauseOf(at), $key.paused(parent)) > 0 then
              closed[#closed + 1] = ARGV[at]
              closed[ARGV[at]] = true
            end
          end
        end
        local function closeAllButUrgentQueue()
          if call('EXISTS', $key.full) ~= 1 then return false end
          for at = $#arg.rest, #ARGV do
            local first = not closed[ARGV[at]] and call('LINDEX', $key.queue(ARGV[at]), 0)
            if first and field(records .. first, $field.urgent) ~= '' then
              call('DEL', $key.nothing)
              for other = $#arg.rest, #ARGV do closed[ARGV[other]] = other ~= at end
              return true
            end
          end
          return false
        end
        local function hasWorkAside()
          for _, key in ipairs({ $key.wakes, $key.batches }) do
            -- Maintenance reports an error here.
            local due = redis.pcall('ZCOUNT', key, '-inf', NOW)
            if type(due) == 'number' and due > 0 then return true end
          end
          return false
        end
        """)
}
