import HoldfastJobs
import HoldfastLocks
package import HoldfastRedis

/// The scripts that change durable runs in the store. Each is atomic, so a crash never leaves a change half done.
///
/// A run is a hash, and its journal is a stream. Each activation of a run is a job, which ends when the run waits or is
/// over. Only the worker that may complete this job may write to the journal. All keys begin with RQ's prefix `P`:
///
/// | key | content |
/// |---|---|
/// | `P:hf:run:ID` | the run's record, see ``RunField`` |
/// | `P:hf:journal:ID` | its entries: `kind`, `at` (microseconds), `data` (JSON) |
/// | `P:hf:stream:ID` | its output, see ``StreamScripts`` |
/// | `P:hf:children:ID` | the runs that it has started, until they end |
/// | `P:hf:files:ID` | its attachments, by their digests, and the entries with large results |
/// | `P:hf:runs:STATUS` | the runs with one status, by the time of its last change |
/// | `P:hf:approvals` | open questions, `ID:STEP:INDEX`, by the time when they were asked |
/// | `P:hf:attached` | runs that a process of an earlier release executes on a private queue |
/// | `P:hf:thread:NAME`, `P:hf:line:NAME` | a conversation: its active run, memory and reads, and the runs that wait |
/// | `P:hf:watch:ID`, `P:hf:watch:stop:ID` | the channels that announce new entries, and a cancellation |
package enum RunScripts {
    /// The function of the jobs that execute runs.
    package static let function = "holdfast.agent.run"
    /// The function of the jobs that wake a run at a time, or when a job that it waits for has ended.
    package static let alarmFunction = "holdfast.agent.wake"
    /// The function of ``JobWatch``.
    package static let watchFunction: String = "holdfast.agent.watch"
    /// The function of the jobs that free a run's slots in other partitions; see ``SharedGates``.
    package static let vacateFunction: String = "holdfast.agent.vacate"

    /// Refuses writes of all but the run's current worker. A test removes this line, and shows what happens without it.
    static let ownerGuard = """
        local mine = known.job == job and call('ZSCORE', P .. ':wip:' .. queue, job .. ':' .. execution)
        if not mine then return { 'lost' } end
        """

    /// Starts a run, unless its id is in use.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; id; digest of the request; stem of its jobs' ids; the execution that takes the run at once, or
    ///   ''; the queue of its workers; seconds to keep it after its end, or -1; thread or ''; what to do if the
    ///   thread has an active run (`reject`, `queue`, `interrupt`, `replace`); parent or ''; agent; data of the first
    ///   entry; data of the entry that cancels the active run; the trace of the run, in the form that jobs store, or
    ///   ''; the URL of its webhook or ''; 1 if a call of the parent starts it, else 0; the secrets of its context
    ///   as JSON, or ''; the token of an ``IDReservation``, or ''; 1 if the id was drawn at random, 2 if a client has
    ///   made it up, else 0; its `eventKeys`, with spaces; then the digest and the bytes of each attachment.
    /// - Returns: `{'created'}`, with the id of an active run that it has cancelled;
    ///   `{'taken', queue, job, record, first entry}` the execution has the new run;
    ///   `{'exists', status}` the same request has started the run before; `{'other'}` the id
    ///   belongs to another request; `{'busy', id}` the thread has this active run; `{'orphan'}` the parent is ending;
    ///   `{'limit'}` the runs above may start no more runs.
    /// Atomic: two requests at the same time start one run, a thread never has two active runs, and a cancellation of
    /// the parent either reaches the run or refuses it.
    static let create = RedisScript(
        name: "agent.create",
        ArchiveGate.lua + StoreCipher.guardLua() + RunLua.prelude + RunLua.stop + RunStore.attachmentLua + """
            local id, digest, name, policy, parent = ARGV[2], ARGV[3], ARGV[8], ARGV[9], ARGV[10]
            local known = record(run(id), 'digest', 'status')
            local token = ARGV[18] ~= '' and ARGV[18]
            -- Children stay in the store while their parent is live, so only a parent that has ended may miss one.
            local isNew = ARGV[19] == '1' or ARGV[16] == '1' and field(run(parent), 'reopened') == ''
            local question = not known.digest and not isNew and missing('run', id)
              or not known.digest and name ~= '' and missing('thread', name)
            if question then return question end
            if known.digest and token then call('ZREM', P .. ':hf:reserved:run:' .. id, token) end
            if known.digest and known.digest ~= digest then return { 'other' } end
            if known.digest then return { 'exists', known.status } end
            \(IDReservation.check(.run, id: "id", token: "token"))
            local active = name ~= '' and live(field(thread(name), 'active')) or nil
            if active and policy == 'reject' then return { 'busy', active } end
            if ARGV[16] == '1' then
              if over[field(run(parent), 'status')] or field(run(parent), 'stop') ~= '' then return { 'orphan' } end
              if (charge(parent, {}).runs or 1) < 1 then return { 'limit' } end
              charge(parent, { runs = 1 })
            end
            if parent ~= '' then call('SADD', children(parent), id) end
            call('HSET', run(id), 'digest', digest, 'stem', ARGV[4], 'queue', ARGV[6], 'home', ARGV[6],
              'keep', ARGV[7], 'thread', name, 'parent', parent, 'agent', ARGV[11], 'created', micros,
              'trace', ARGV[14], 'webhook', ARGV[15], '\(EarlierRelease.absentField)', '1')
            if ARGV[17] ~= '' then call('HSET', run(id), 'secrets', ARGV[17]) end
            -- An earlier release deletes a run without its stream.
            call('DEL', stream(id), absence('run', id))
            if name ~= '' then touch('thread', name) end
            for key in string.gmatch(ARGV[20], '%S+') do call('HSET', run(id), key, '0') end
            attach(id, 21)
            write(id, 'created', ARGV[12])
            local taker = ARGV[5] ~= '' and ARGV[5]
            if taker and name ~= '' and ARGV[19] ~= '0' then call('HSET', run(id), 'unnamed', '1') end
            if not active then
              if name ~= '' then
                call('HSET', thread(name), 'active', id)
                call('PERSIST', thread(name))
              end
              local queue, job = activate(id, taker)
              if not taker then return { 'created' } end
              local values = call('HMGET', run(id), \(RunRecord.names.map { "'\($0)'" }.joined(separator: ", ")))
              return { 'taken', queue, job, values, call('XRANGE', journal(id), '-', '+')[1] }
            end
            move(id, 'pending', '', 'awaited', taker and \(OwnerScripts.awaitedUntil) or '')
            if policy ~= 'queue' then
              -- The runs that wait are superseded too. They keep their places, so the thread learns their inputs in
              -- order.
              local earlier = call('LRANGE', line(name), 0, -1)
              earlier[#earlier + 1] = active
              for _, one in ipairs(earlier) do
                -- The thread already remembers a resumed run, as it was at its last end. That must not stay.
                if policy == 'replace' and live(one) and field(thread(name), 'last') ~= one then
                  call('HSET', run(one), 'forget', '1')
                end
                stop(one, ARGV[13])
              end
            end
            call('RPUSH', line(name), id)
            return { 'created', policy ~= 'queue' and active or nil }
            """)

    /// Writes entries for the worker that executes the run, and changes the status of the run with them.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; id; queue, job and execution of the activation; how many entries the run's workers wrote before
    ///   these; the number of wakes that the worker knows, or '' to write in any case; the new status or ''; when to
    ///   wake a run that waits (Unix seconds), or the ``Successor`` of one that completes, or without a status `=` and
    ///   the digest of the controls that have let its calls begin, or ''; a summary for lists, in JSON;
    ///   the new memory of the thread, in JSON, or '';
    ///   the most ended runs of a status to keep, or -1, with a space and a ``RunRetention/rule``; then four
    ///   arguments for each new entry: kind, data, a mark, and the whole data if those have only a beginning, or ''.
    ///   An `answered` with a mark begins no position.
    ///   The mark of `asked` is the place of its call. That of `deferred` is `job:ID` for a job that is cancelled
    ///   with the run, `run:ID` for a run whose end wakes it, or ''. That of `carried` is the command that copies
    ///   its reads to the thread. That of `waiting` is the lane and the name of the process that keeps the execution,
    ///   with a space, or ''. The mark `=NAME` publishes the entry's result. Other marks list, separated by spaces,
    ///   the places whose questions are closed, and `!ID` for each request whose reply the entry is. The job of an
    ///   ``Attachment`` ends with the write that lets its run wait or end. A writer with keys adds their ids last.
    /// - Returns: `{'ok', entries, wakes, below, left}`, also if these entries were written before. `below` is what the
    ///   runs below have used, and `left` what those above have left, as JSON of ``RunBudget`` or ''. The same with
    ///   `'news'`: the run has been woken since, and nothing is written. `{'lost'}` this worker no longer has the run;
    ///   `{'gap', count}` the store has lost entries of the workers. The status `running` adds a fencing token, and the
    ///   time of the entries if this call has written them. Tokens never stay behind the clock, so they also grow if
    ///   the store forgets their counter. `{'taken'}` another run has the id of the successor.
    ///   `{'controls', data}` the store has other switches or caps, and nothing is written.
    /// Atomic: only the run's current worker writes, the parent of an ended run is always woken, and each token is
    /// counted once. An event or a cancellation reaches either the run or its successor. No effect begins under
    /// controls that have been replaced.
    package static let append = RedisScript(
        name: "agent.append",
        StoreCipher.guardLua(ids: "#ARGV % 4 == 1 and table.remove(ARGV) or ''") + RunLua.appendPrelude
            + """
            local id, queue, job, execution = ARGV[2], ARGV[3], ARGV[4], ARGV[5]
            local position, status, count = tonumber(ARGV[6]), ARGV[8], (#ARGV - 12) / 4
            local known = record(run(id), 'job', 'owned', 'entries', 'wakes', 'parent', 'below', 'jobs',
              'slots', 'gate', 'blocked', 'status', 'taker', 'webhook')
            local owned, wakes = tonumber(known.owned or 0), tonumber(known.wakes or 0)
            local entries = tonumber(known.entries)
            local parent, jobs = known.parent, known.jobs or ''
            local function reply(word, used)
              local above = parent ~= '' and cjson.encode(charge(parent, used)) or ''
              if status ~= 'running' then return { word, entries, wakes, known.below or '', above } end
              local counter = P .. ':hf:run-token'
              local token = string.format('%.0f', math.max((call('GET', counter) or 0) + 1, tonumber(micros)))
              call('SET', counter, token)
              return { word, entries, wakes, known.below or '', above, token, owned == position and micros or '' }
            end
            -- The last write of an attachment is sent again if its reply is lost.
            if known.taker == execution .. ' left' and owned == position + count then return reply('ok', {}) end
            \(ownerGuard)
            local function await(other)
              other = current(other)
              -- A child wakes its parent in any case.
              if field(run(other), 'parent') == id then return end
              if not live(other) then
                wakes = call('HINCRBY', run(id), 'wakes', 1)
                return
              end
              local waiters = decode(field(run(other), 'waiters'))
              waiters[id] = true
              call('HSET', run(other), 'waiters', cjson.encode(waiters))
            end
            if owned == position + count then return reply('ok', {}) end
            if owned ~= position then return { 'gap', owned } end
            if ARGV[7] ~= '' and wakes ~= tonumber(ARGV[7]) then return reply('news', {}) end
            \(ControlScripts.guardLua)
            local successor = status == 'completed' and ARGV[9] ~= '' and cjson.decode(ARGV[9])
            if successor and call('EXISTS', run(successor.id)) == 1 then return { 'taken' } end
            for at = 13, #ARGV, 4 do
              entries = entries + 1
              call('XADD', journal(id), int(entries) .. '-0', 'kind', ARGV[at], 'at', micros, 'data', ARGV[at + 1])
              if ARGV[at + 3] ~= '' then
                call('HSET', files(id), '\(RunStore.wholeEntryField)' .. int(entries), ARGV[at + 3])
                call('HSETNX', run(id), 'files', '0')
              end
              -- The runs that wait for a claim look for themselves whether its call has ended.
              if known.blocked and (ARGV[at] == 'ended' or ARGV[at] == 'begun' or ARGV[at] == 'finished') then
                call('HDEL', run(id), 'blocked')
                wakeAll(known.blocked)
                known.blocked = false
              end
              if ARGV[at] == 'carried' then
                local name = field(run(id), 'forget') == '' and field(run(id), 'thread') or ''
                for one, read in pairs(name ~= '' and cjson.decode(ARGV[at + 1]).reads or {}) do
                  call(ARGV[at + 2], thread(name), '\(RunStore.readField)' .. one, read)
                end
                \(RunStore.boundReads)
              elseif ARGV[at] == 'asked' then
                call('HSET', run(id), 'ask:' .. ARGV[at + 2], 'open', 'asked:' .. ARGV[at + 2], int(entries))
                call('ZADD', P .. ':hf:approvals', int(MS), id .. ':' .. ARGV[at + 2])
                report(id, entries, 'asked', ARGV[at + 1], ARGV[at + 2])
              elseif ARGV[at] == 'deferred' then
                local kind, other = string.match(ARGV[at + 2], '^(%a+):(.*)$')
                if kind == 'job' then jobs = jobs .. ' ' .. other elseif kind == 'run' then await(other) end
              elseif ARGV[at] == 'answered' or ARGV[at] == 'planned' then
                if ARGV[at + 2] == '' then jobs = '' end
              elseif ARGV[at] == 'waiting' then
                if ARGV[at + 2] ~= '' then call('HSET', run(id), 'keeper', ARGV[at + 2], 'kept', execution) end
              elseif string.sub(ARGV[at + 2], 1, 1) == '=' then
                local published = decode(field(run(id), 'published'))
                published[string.sub(ARGV[at + 2], 2)] = entries
                call('HSET', run(id), 'published', cjson.encode(published))
              else
                for place in string.gmatch(ARGV[at + 2], '%S+') do
                  if string.sub(place, 1, 1) == '!' then
                    local _, first = current(id)
                    call('HSETNX', run(first), 'reply:' .. string.sub(place, 2), int(entries) .. ' ' .. id)
                  else
                    call('HSET', run(id), 'ask:' .. place, 'closed')
                    call('ZREM', P .. ':hf:approvals', id .. ':' .. place)
                  end
                end
              end
            end
            if jobs ~= (known.jobs or '') then call('HSET', run(id), 'jobs', jobs) end
            local used = {}
            if parent ~= '' then
              local before = decode(field(run(id), 'summary')).used or {}
              for name, amount in pairs(decode(ARGV[10]).used or {}) do
                local more = type(amount) == 'number' and amount - (before[name] or 0) or 0
                if more > 0 then used[name] = more end
              end
            end
            local taker = known.taker or ''
            if taker == execution and status ~= '' and status ~= 'running' then
              local member = job .. ':' .. execution
              taker = taker .. ' left'
              call('ZREM', P .. ':wip:' .. queue, member)
              call('ZREM', P .. ':lease:' .. queue, member)
              call('DEL', P .. ':job:' .. job, P .. ':execution:' .. member, P .. ':executions:' .. job,
                P .. ':worker:' .. execution .. ':executions')
            end
            call('HSET', run(id), 'owned', int(owned + count), 'entries', int(entries), 'summary', ARGV[10],
              'taker', taker)
            if status == 'running' then
              move(id, status, known.status)
              if known.gate then vacate(id) end
              -- A run that was resumed, or that an earlier release has started, is not among the children yet.
              if parent ~= '' then call('SADD', children(parent), id) end
            elseif status == 'waiting' then
              move(id, status, known.status)
              if known.slots and not known.gate then vacate(id) end
              if ARGV[9] ~= '' then alarm(id, tonumber(ARGV[9])) end
            elseif status ~= '' then
              if successor then startSuccessor(id, successor) end
              -- The end is the last entry.
              if known.webhook ~= '' and not successor then report(id, entries, status, ARGV[#ARGV - 2]) end
              local most, rule = string.match(ARGV[12], '^(%S+) ?(.*)$')
              finish(id, status, ARGV[11], tonumber(most), rule ~= '' and rule or nil)
            end
            tell(id)
            return reply('ok', used)
            """)

    /// Records a person's answer to a question. Only the first answer counts.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; id; the call's place; digest of the answer; data of the entry; when the question was asked
    ///   (microseconds), or '' for the newest one about this call.
    /// - Returns: `decided`, also for the same answer again; `none` the question does not exist; `anew` there is a
    ///   later question about the call; `closed` the question was closed or has expired; `other` there is another
    ///   answer already; `over` the run has ended.
    /// Atomic: only one of two answers at the same time counts, and it always wakes the run.
    static let decide = RedisScript(
        name: "agent.decide",
        ArchiveGate.lua + StoreCipher.guardLua() + RunLua.prelude + """
            local id, place, digest = ARGV[2], ARGV[3], ARGV[4]
            local question = missing('run', id)
            if question then return question end
            local state = field(run(id), 'ask:' .. place)
            if state == '' then return 'none' end
            local number = field(run(id), 'asked:' .. place) .. '-0'
            local entry = number ~= '-0' and call('XRANGE', journal(id), number, number)[1]
            -- The fields of an entry are kind, at and data.
            if ARGV[6] ~= '' and (not entry or entry[2][4] ~= ARGV[6]) then return 'anew' end
            if state == digest then return 'decided' end
            if over[field(run(id), 'status')] then return 'over' end
            if state == 'closed' then return 'closed' end
            if state ~= 'open' then return 'other' end
            -- Perhaps no worker has noticed the expiry yet.
            local ends = entry and cjson.decode(entry[2][6]).expires
            if type(ends) == 'number' and ends <= tonumber(micros) then return 'closed' end
            call('HSET', run(id), 'ask:' .. place, digest)
            call('ZREM', P .. ':hf:approvals', id .. ':' .. place)
            write(id, 'decided', ARGV[5])
            wake(id, '')
            return 'decided'
            """)

    /// Asks a run and all runs below it to end. Its worker first records the outcomes of the calls. A run that waits
    /// for its thread ends at once.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; id; data of the entry; data of the last entry, for a run that has not begun.
    /// - Returns: the previous status, or `none`.
    /// Atomic: the end of a run never changes.
    static let cancel = RedisScript(
        name: "agent.cancel",
        ArchiveGate.lua + StoreCipher.guardLua() + RunLua.prelude + RunLua.stop + """
            local question = missingChain(ARGV[2])
            if question then return question end
            local id = current(ARGV[2])
            local status = field(run(id), 'status')
            if status == '' then return 'none' end
            if over[status] then return status end
            stop(id, ARGV[3])
            if status == 'pending' then
              call('LREM', line(field(run(id), 'thread')), 1, id)
              write(id, 'finished', ARGV[4])
              report(id, field(run(id), 'entries'), 'cancelled', ARGV[4])
              finish(id, 'cancelled', '', -1)
            end
            return status
            """)

    /// Wakes a run, because a result that it waits for may have arrived.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; id; the alarm that wakes it, or ''.
    /// - Returns: the new status of the run, or `none`.
    /// Atomic: a worker that is about to let the run wait learns of the wake.
    package static let wake = RedisScript(
        name: "agent.wake",
        RunLua.prelude + """
            local id = ARGV[2]
            -- Ignore an alarm from before the run's last activation.
            if ARGV[3] == '' or field(run(id), 'alarm') == ARGV[3] then wake(id, ARGV[3] ~= '' and '') end
            local status = field(run(id), 'status')
            return status == '' and 'none' or status
            """)

    /// Continues an ended run, or lets all workers try again with one that waits for code that fits.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; id; data of the entry; if a call of the parent does this, the generation of that call.
    /// - Returns: `{'ok'}`, also if the generation has done it before or the parent is ending; `{'ending'}` the
    ///   generation must wait for the end of a cancelled run; `{'none'}`; `{'live', status}` the run has not ended;
    ///   `{'completed'}`; `{'busy', id}` the thread has this active run; `{'secrets'}` its secrets have expired.
    /// Atomic: two calls at the same time start one activation.
    package static let reopen = RedisScript(
        name: "agent.reopen",
        ArchiveGate.lua + StoreCipher.guardLua() + RunLua.prelude + """
            local id = current(ARGV[2])
            local status, name = field(run(id), 'status'), field(run(id), 'thread')
            local question = missingChain(ARGV[2]) or name ~= '' and status ~= 'completed' and missing('thread', name)
            if question then return question end
            if status == '' then return { 'none' } end
            if status == 'completed' then return { 'completed' } end
            local parent = field(run(id), 'parent')
            if ARGV[4] then
              local isDone = (tonumber(field(run(id), 'generation')) or 0) >= tonumber(ARGV[4])
              if isDone or not live(parent) or field(run(parent), 'stop') ~= '' then return { 'ok' } end
              if not over[status] and field(run(id), 'stop') ~= '' then return { 'ending' } end
              call('HSET', run(id), 'generation', ARGV[4])
            end
            if not ARGV[4] and status == 'queued' and field(run(id), 'unfit') == field(run(id), 'job') then
              call('HDEL', run(id), 'refusers')
              restart(id)
              return { 'ok' }
            end
            if not over[status] then return { 'live', status } end
            if field(run(id), 'secrets_expired') ~= '' then
              if not ARGV[4] then return { 'secrets' } end
              -- The parent has got them anew.
              call('HSET', run(id), 'secrets', field(run(parent), 'secrets'))
              call('HDEL', run(id), 'secrets_expired')
            end
            if name ~= '' then
              local active = live(field(thread(name), 'active'))
              if active then return { 'busy', active } end
              call('HSET', thread(name), 'active', id)
              call('PERSIST', thread(name))
              touch('thread', name)
            end
            call('HDEL', run(id), 'stop', 'forget')
            call('HSET', run(id), 'reopened', '1')
            -- The limits count from zero again after one of them has stopped the run.
            if status == 'stopped' then call('HDEL', run(id), 'below') end
            if parent ~= '' then call('SADD', children(parent), id) end
            -- A run that has begun knows nothing of later runs, so its end must not replace the thread's memory.
            local last = name ~= '' and field(thread(name), 'last') or ''
            if last ~= '' and last ~= id and field(run(id), 'owned') ~= '' then call('HSET', run(id), 'forget', '1') end
            call('PERSIST', run(id))
            call('PERSIST', journal(id))
            call('PERSIST', files(id))
            call('PERSIST', stream(id))
            expireFirst(id)
            write(id, 'reopened', ARGV[3])
            activate(id)
            return { 'ok' }
            """)

    /// Deletes an ended run.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; id; optionally the time of its last change (ms), as the caller knows it.
    /// - Returns: `ok`; `none`; or the status of a run that has not ended, or has changed since; or
    ///   `continued as ID` for the first run of a live ``RunChain``.
    /// Atomic: a run that is reopened at the same time is not deleted.
    package static let remove = RedisScript(
        name: "agent.remove",
        ArchiveGate.lua + RunLua.prelude + """
            local id = ARGV[2]
            local status, question = field(run(id), 'status'), missing('run', id)
            if status == '' then return question or 'none' end
            if not over[status] or ARGV[3] and field(run(id), 'updated') ~= ARGV[3] then return status end
            local latest = live(field(run(id), 'latest'))
            if latest then return 'continued as ' .. latest end
            forget(id, status)
            bury('run', id)
            return 'ok'
            """)
}
