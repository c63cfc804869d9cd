import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// Lua functions that the scripts of runs share.
package enum RunLua {
    /// - `run(id)`, `journal(id)`, `children(id)`, `files(id)`, `stream(id)`, `thread(name)`, `line(name)`: the keys.
    /// - `MS`, `micros`: the server's time.
    /// - `live(id)`: returns the id if this run exists and has not ended, else nil.
    /// - `move(id, status, old, field, value, …)`: changes a run's status and further fields. `old` may be nil.
    /// - `ownerToken()`: a fencing token for the owner of a run. Tokens never stay behind the clock, so they also grow
    ///   if the store forgets their counter.
    /// - `write(id, kind, data)`: appends one entry. `tell(id)`: announces new entries.
    /// - `activate(id, taker, queue)`: enqueues the job that continues a run, in its queue; see ``RunRouter``.
    ///   With a `taker` the job is already taken, by this execution of an ``Attachment``. Returns queue and job.
    /// - `wake(id, cause)`: activates a run that waits. If a worker is about to let the run wait, the worker learns of
    ///   the wake. A run whose job will not run gets a new one. The cause may be nil; see ``WakeCauses``.
    /// - `jobState(id)`: the status of that job, or ''. `dropJob(id)`: deletes it. `restart(id)`: replaces it.
    /// - `closeQuestions(id, places)`: closes those about these calls, whose places are separated by spaces.
    /// - `charge(parent, used)`: adds amounts of a ``RunBudget`` to what the runs below `parent`, and below each run
    ///   above it, have used. Returns the least that any of them has left.
    /// - `alarm(id, due)`: wakes a run at a time, and not at its former one. `forget(id, status)`: deletes a run.
    /// - `report(id, number, kind, data, place)`: creates the webhook about an entry of a run: its end, or the
    ///   question whose id ends with this place.
    /// - `wakeRemote(id, queue)`: see ``RunStore/remoteLua``. `wakeAll(waiters)`: wakes the runs in a JSON object,
    ///   which has a queue for each run of another partition.
    /// - `grant(gate, limit, except)`, `vacate(id)`: see ``RunConcurrency/lua``. `current(id)`: see ``RunChain/lua``.
    /// - `park`, `unpark`, `wakeBy`: see ``ParkingScripts/lua``.
    /// - `owe`, `settle`, `dropNote`: see ``UnfinishedScripts/lua``.
    /// - `finish(id, status, memory, most, rule)`: ends a run, and wakes the runs that wait for it. See also
    ///   ``RunRetention/lua`` and ``UndoRetention``.
    static let prelude = basics + lifeCycle

    /// The functions of ``lifeCycle`` and ``RunChain/startLua`` that ``RunScripts/append`` calls.
    private static let lazyNames: [String] = [
        "alarm", "charge", "current", "finish", "owe", "report", "settle", "startSuccessor", "vacate", "wakeAll",
    ]

    /// The prelude of ``RunScripts/append``, which for most steps needs only ``basics``. Lua makes a closure of each
    /// function in each call, so here the others are made only when the script calls one of ``lazyNames``.
    static let appendPrelude: String =
        basics + "local function define()\n" + lifeCycle + RunChain.startLua + """

            return { \(lazyNames.map { "\($0) = \($0)" }.joined(separator: ", ")) }
            end
            local defined
            local function lazy(name)
              return function(...)
                defined = defined or define()
                return defined[name](...)
              end
            end
            \(lazyNames.map { "local \($0) = lazy('\($0)')" }.joined(separator: "\n"))

            """

    private static let basics =
        Lua.basics.source + RunField.lua + """
            local MS = SEC * 1000 + math.floor(USEC / 1000)
            local micros = string.format('%d%06d', SEC, USEC)
            local over = { completed = true, stopped = true, failed = true, cancelled = true }
            \(RunKey.lua)
            local function journal(id) return $runKey.journal(id) end
            local function children(id) return $runKey.children(id) end
            local function files(id) return $runKey.files(id) end
            local function stream(id) return $runKey.stream(id) end
            local function routes(home) return $runKey.routes(home) end
            local function decode(text) return text and text ~= '' and cjson.decode(text) or {} end
            local function thread(name) return $runKey.thread(name) end
            local function line(name) return $runKey.line(name) end
            local function live(id)
              if id == '' then return nil end
              local status = field(run(id), $run.status)
              return status ~= '' and not over[status] and id or nil
            end
            -- A user without the channel is refused, and that must not end a script in the middle.
            local function tell(id) redis.pcall($isCluster and 'SPUBLISH' or 'PUBLISH', $runKey.watch(id), '') end
            local function move(id, status, old, ...)
              old = old or field(run(id), $run.status)
              if old ~= '' then call('ZREM', $runKey.runs(old), id) end
              call('HSET', run(id), $run.status, status, $run.updated, int(MS), ...)
              call('ZADD', $runKey.runs(status), int(MS), id)
            end
            local function ownerToken()
              local token = string.format('%.0f', math.max((call('GET', $runKey.runToken) or 0) + 1, tonumber(micros)))
              call('SET', $runKey.runToken, token)
              return token
            end

            """

    private static let lifeCycle =
        Lua.jobBasics.source + Lua.spawn.source + Lua.takeTurn.source + Lua.notify.source + """
            \(UndoRetention.rulesLua)
            \(RunChain.lua)
            local function write(id, kind, data)
              local number = call('HINCRBY', run(id), $run.entries, 1)
              call('XADD', journal(id), int(number) .. '-0', 'kind', kind, 'at', micros, 'data', data)
              tell(id)
            end
            \(OwnerScripts.keeperLua)
            local unpark
            local function activate(id, taker, queue)
              local known = record(run(id), $run.home, $run.stem, $run.trace, $run.activations, $run.agent,
                $run.status, $run.stop,
                $run.awaited, $run.keeper, $run.parked)
              -- Only the result of an attempt shows that an outage is over.
              if known.parked and decode(known.parked)[1] ~= 'outage' then unpark(id, known.parked) end
              if known.keeper then call('HDEL', run(id), $run.keeper) end
              local isUrgent = known.stop and call('EXISTS', $key.full) == 1
              local keeper = not taker and not queue and not isUrgent and known.keeper
              keeper = keeper and isKept(known.home, keeper) and keeper
              if keeper then queue = known.home end
              -- Any worker can end a cancelled run.
              queue = queue or not known.stop and call('HGET', routes(known.home), known.agent) or known.home
              local number = int((known.activations or 0) + 1)
              local job = known.stem .. '-' .. number
              -- The process that waits for the run's turn in its thread gets it before the workers do.
              local due = known.status == 'pending' and not known.stop and tonumber(known.awaited)
              due = due and due > NOW and due
              -- So does the process that keeps its execution, unless it is busy or gone.
              if keeper then due = NOW + 1 end
              local more = taker and { $field.startedAt, ISO, $field.worker, taker, $field.token, '1', $
                $field.executions, '1',
                $field.execution, queue .. ':' .. taker } or { $field.name, known.agent }
              if known.trace ~= '' then more = { $field.trace, known.trace, unpack(more) } end
              writeJob(queue, job, '\(RunScripts.function)', { run = id }, 'agent run ' .. id, '-1', '0', '[]', '0',
                taker and 'started' or due and 'scheduled' or 'queued', $field.resultTTL, '0', unpack(more))
              if taker then
                local ends, member = NOW + \(AgentRuns.attachedLease.seconds), job .. ':' .. taker
                call('ZADD', $key.wip(queue), int(math.ceil(ends) + \(WorkerConfiguration.margin)), member)
                call('ZADD', $key.lease(queue), string.format('%.6f', ends), member)
              elseif isUrgent then
                offerJob(queue, job)
                call('HSET', $key.job(job), $field.urgent, '1')
                call('LMOVE', $key.queue(queue), $key.queue(queue), 'RIGHT', 'LEFT')
              else
                if offerJob(queue, job, due) then takeTurn(queue, job, known.agent) end
                if keeper then recall(queue, job, keeper) end
              end
              -- A caller may be waiting to execute the run.
              if known.status == 'waiting' then tell(id) end
              -- The code of a new run begins before its caller writes anything else.
              move(id, taker and not known.status and 'running' or 'queued', known.status or '', 'activations', number,
                'job', job, 'queue', queue, 'taker', taker or '')
              return queue, job
            end
            local function jobState(id) return field($key.job(field(run(id), $run.job)), $field.status) end
            local function dropJob(id)
              local known = record(run(id), $run.job, $run.queue)
              for _, registry in ipairs({ 'scheduled', 'failed', 'canceled' }) do
                call('ZREM', P .. ':' .. registry .. ':' .. known.queue, known.job)
              end
              call('LREM', $key.queue(known.queue), 1, known.job)
              call('DEL', $key.job(known.job), $key.results(known.job))
            end
            local function restart(id)
              dropJob(id)
              activate(id)
            end
            local function closeQuestions(id, places)
              for place in string.gmatch(places, '%S+') do
                call('HSET', run(id), $runFamily.ask .. place, 'closed')
                call('ZREM', $runKey.approvals, id .. ':' .. place)
              end
            end
            \(WakeCauses.lua)
            local function wake(id, cause)
              local status = field(run(id), $run.status)
              if status == '' or over[status] then return end
              local number = call('HINCRBY', run(id), $run.wakes, 1)
              if cause then noteCause(id, number, cause) end
              if status == 'waiting' then return activate(id) end
              if status == 'pending' then return end
              local state = jobState(id)
              -- The job may wait for a worker that knows the agent, but any worker can end a cancelled run.
              local known = record(run(id), $run.stop, $run.queue, $run.home)
              local isLate = known.stop and (state == 'scheduled' or state == 'queued'
                and (known.queue ~= known.home or call('EXISTS', $key.full) == 1))
              if isLate or state == '' or state == 'canceled' or state == 'stopped' or state == 'failed' then
                restart(id)
              end
            end
            local function charge(parent, used)
              local least, seen = {}, {}
              while not seen[parent] and live(parent) do
                seen[parent] = true
                local known = record(run(parent), $run.parent, $run.summary, $run.below)
                local below = decode(known.below)
                for name, amount in pairs(used) do below[name] = (below[name] or 0) + amount end
                if next(used) then call('HSET', run(parent), $run.below, cjson.encode(below)) end
                for name, left in pairs(decode(known.summary).left or {}) do
                  if type(left) == 'number' then
                    least[name] = math.min(least[name] or left, left - (below[name] or 0))
                  end
                end
                parent = known.parent
              end
              return least
            end
            local function disarm(home, job)
              if job and call('ZREM', $key.scheduled(home) .. '.callbacks', job) == 1 then
                call('DEL', $key.job(job))
              end
            end
            local function alarm(id, due)
              local known = record(run(id), $run.home, $run.stem, $run.entries, $run.alarm)
              disarm(known.home, known.alarm)
              local job = known.stem .. '-t' .. known.entries
              call('HSET', run(id), $run.alarm, job)
              -- Every worker also serves the callbacks of its queue, and so does a process that waits for its run.
              spawn(known.home .. '.callbacks', job, '\(RunScripts.alarmFunction)', { run = id, alarm = job },
                'wakes agent run ' .. id, '60', '10', '[5]', '0', due)
              call('HSET', $key.job(job), $field.resultTTL, '0')
            end
            \(ParkingScripts.lua)
            local function report(id, number, kind, data, place)
              local owner = id
              local url = field(run(id), $run.webhook)
              -- Whoever started a run also learns that a run needs a person which this run has started.
              for _ = 1, place and 16 or 0 do
                if url ~= '' then break end
                owner = field(run(owner), $run.parent)
                url = owner ~= '' and field(run(owner), $run.webhook) or ''
              end
              if url == '' then return end
              local about = '{"run":' .. cjson.encode(id) .. ',"agent":' .. cjson.encode(field(run(id), $run.agent))
                .. ',"number":' .. int(number)
              if place then about = about .. ',"approval":' .. cjson.encode(id .. ':' .. place) end
              notify(url, field(run(id), $run.stem) .. '-w' .. int(number), 'run.' .. kind,
                about .. ',' .. string.sub(data, 2), 'webhook: ' .. id .. ' ' .. kind)
            end
            local function forget(id, status)
              call('ZREM', $runKey.runs(status), id)
              call('DEL', run(id), journal(id), files(id), stream(id), sentKeys(id))
            end
            \(RunStore.remoteLua)
            local function wakeAll(waiters)
              for waiter, queue in pairs(decode(waiters)) do
                if queue == true then wake(waiter) else wakeRemote(waiter, queue) end
              end
            end
            \(RunConcurrency.lua)
            \(RunRetention.lua)
            \(UndoRetention.lua)
            \(UnfinishedScripts.lua)
            local function finish(id, status, memory, most, rule)
              local known = record(run(id), $run.thread, $run.parent, $run.keep, $run.forget, $run.waiters,
                $run.slots, $run.gate,
                $run.secrets, $run.files, $run.retains, $run.streams, $run.status, $run.home, $run.alarm, $run.first,
                $run.latest, $run.held,
                $run.parked, $run.undoable)
              if known.parked then unpark(id, known.parked) end
              if known.held then call('SREM', $runKey.controlsHeld, id) end
              disarm(known.home, known.alarm)
              move(id, status, known.status)
              if known.slots or known.gate then vacate(id) end
              -- Other runs may be resumed, and then need their secrets.
              if known.secrets and status == 'completed' then call('HDEL', run(id), $run.secrets) end
              local keep, index = tonumber(known.keep), $runKey.runs(status)
              -- The first run of a chain leads to the newest one, and so expires only with that.
              if known.latest then keep, rule = -1, nil end
              -- The archive's age replaces the usual retention, so nothing expires while the archive is away.
              local isUsual = keep == \(AgentRuns.usualRetention.wholeSeconds)
              if isUsual and not rule and call('HEXISTS', $runKey.archive, 'id') == 1 then keep = -1 end
              -- A conversation stays until somebody sets a retention.
              if isUsual and known.thread ~= '' then keep = -1 end
              local age = known.undoable and keepForUndo(id, known.parent, keep, rule)
              local isKept = age and isNeeded(id)
              if isKept then
                keep, rule = age, nil
              elseif keep >= 0 then
                call('EXPIRE', run(id), int(keep))
                call('EXPIRE', journal(id), int(keep))
                if known.files then call('EXPIRE', files(id), int(keep)) end
                if known.streams then call('EXPIRE', stream(id), int(keep)) end
                unlistAged(status, keep, spare)
              end
              local surplus = most >= 0 and math.min(call('ZCARD', index) - most, 10) or 0
              if surplus > 0 then
                for _, one in ipairs(call('ZRANGE', index, 0, surplus - 1)) do
                  if not spare(one, status) then
                    forget(one, status)
                    call('ZADD', $runKey.checkpointsDue, 'XX', 0, one)
                  end
                end
              end
              if known.retains and status == 'completed' then retainChildren(id) end
              local above = rule and known.parent ~= '' and field(run(known.parent), $run.status) or ''
              if above ~= '' and above ~= 'completed' then
                call('HSET', run(known.parent), $run.retains, '1', $runFamily.retain .. id, rule)
              elseif rule then
                age = retain(id, status, rule)
                if age >= 0 then keep = age end
              end
              if known.undoable and not isKept then releaseBelow(id, lifeOfResumable(id, status)) end
              if known.first and current(id) == id then expireFirst(id) end
              local name = known.thread
              if name ~= '' then
                if memory ~= '' and not known.forget then call('HSET', thread(name), 'memory', memory, 'last', id) end
                if field(thread(name), 'active') == id then
                  call('HDEL', thread(name), 'active')
                  local after = call('LPOP', line(name))
                  while after and field(run(after), $run.status) ~= 'pending' do after = call('LPOP', line(name)) end
                  if after then
                    call('HSET', thread(name), 'active', after)
                    activate(after)
                  elseif keep >= 0 then
                    call('EXPIRE', thread(name), int(keep))
                  end
                end
              end
              if known.parent ~= '' then
                call('SREM', children(known.parent), id)
                wake(known.parent, known.first or id)
              end
              wakeAll(known.waiters)
            end

            """

    /// `stop(id, data)` asks a run and all runs below it to end, and cancels the jobs of their calls that have not
    /// begun. So nothing of the tree starts afterwards, even if no worker of agents is there.
    package static let stop: String =
        Lua.cancel.source + """
            local function stop(id, data)
              local tree, at = { id }, 1
              while tree[at] do
                local one = tree[at]
                at = at + 1
                if live(one) and call('HSETNX', run(one), $run.stop, '1') == 1 then
                  write(one, 'cancelled', data)
                  tell('stop:' .. one)
                  for job in string.gmatch(field(run(one), $run.jobs), '%S+') do cancelJob(job, false) end
                  for _, child in ipairs(call('SMEMBERS', children(one))) do tree[#tree + 1] = child end
                end
                wake(one)
              end
            end

            """
}
