import HoldfastJobs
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
/// | `P:hf:thread:NAME`, `P:hf:line:NAME` | a conversation: its active run, memory and reads, and the runs that wait |
/// | `P:hf:watch:ID`, `P:hf:watch:stop:ID` | the channels that announce new entries, and a cancellation |
package enum RunScripts {
    /// The function of the jobs that execute runs.
    package static let function: String = Lua.runFunction
    /// The function of the jobs that wake a run at a time, or when a job that it waits for has ended.
    package static let alarmFunction = "holdfast.agent.wake"
    /// The function of ``JobWatch``.
    package static let watchFunction: String = "holdfast.agent.watch"
    /// The function of the jobs that free a run's slots in other partitions; see ``SharedGates``.
    package static let vacateFunction: String = "holdfast.agent.vacate"

    /// Refuses writes of all but the run's current worker. A test removes this line, and shows what happens without it.
    static let ownerGuard = """
        local mine = known.job == job and call('ZSCORE', $key.wip(queue), job .. ':' .. execution)
        if not mine then return { 'lost' } end
        """

    enum Decide: String, ScriptParameter {
        case id, place, digest, data, askedAt
    }

    static let decide = RedisScript(
        ofRuns: "agent.decide",
        contract: """
            Records a person's answer to a question. Only the first answer counts.

            - ARGV: prefix; `Decide`.
            - `Decide`:
              - id, place.
              - digest, data: the digest of the answer, and the data of its entry.
              - askedAt: when the question was asked, in microseconds, or '' for the newest one about this call.
            - Returns: `decided`, also for the same answer again; `none` the question does not exist; `anew` there is a
              later question about the call; `closed` the question was closed or has expired; `other` there is another
              answer already; `over` the run has ended.
            Atomic: only one of two answers at the same time counts, and it always wakes the run.
            """,
        ArchiveGate.lua + StoreCipher.guardLua() + RunLua.prelude + """
            \(Decide.lua)
            local question = missing('run', id)
            if question then return question end
            local state = field(run(id), $runFamily.ask .. place)
            if state == '' then return 'none' end
            local number = field(run(id), $runFamily.asked .. place) .. '-0'
            local entry = number ~= '-0' and call('XRANGE', journal(id), number, number)[1]
            -- The fields of an entry are kind, at and data.
            if askedAt ~= '' and (not entry or entry[2][4] ~= askedAt) then return 'anew' end
            if state == digest then return 'decided' end
            if over[field(run(id), $run.status)] then return 'over' end
            if state == 'closed' then return 'closed' end
            if state ~= 'open' then return 'other' end
            -- Perhaps no worker has noticed the expiry yet.
            local ends = entry and cjson.decode(entry[2][6]).expires
            if type(ends) == 'number' and ends <= tonumber(micros) then return 'closed' end
            call('HSET', run(id), $runFamily.ask .. place, digest)
            call('ZREM', $runKey.approvals, id .. ':' .. place)
            write(id, 'decided', data)
            wake(id, '')
            return 'decided'
            """
    ).durable

    enum Cancel: String, ScriptParameter {
        case named, data, lastData
    }

    static let cancel = RedisScript(
        ofRuns: "agent.cancel",
        contract: """
            Asks a run and all runs below it to end. Its worker first records the outcomes of the calls. A run that
            waits for its thread ends at once.

            - ARGV: prefix; `Cancel`.
            - `Cancel`:
              - named: the id of any run of a `RunChain`.
              - data, lastData: the data of the entry, and of the last entry for a run that has not begun.
            - Returns: the previous status, or `none`.
            Atomic: the end of a run never changes.
            """,
        ArchiveGate.lua + StoreCipher.guardLua() + RunLua.prelude + RunLua.stop + """
            \(Cancel.lua)
            local question = missingChain(named)
            if question then return question end
            local id = current(named)
            local status = field(run(id), $run.status)
            if status == '' then return 'none' end
            if over[status] then return status end
            \(Lua.passMemoryLimit.source)
            stop(id, data)
            if status == 'pending' then
              call('LREM', line(field(run(id), $run.thread)), 1, id)
              write(id, 'finished', lastData)
              report(id, field(run(id), $run.entries), 'cancelled', lastData)
              finish(id, 'cancelled', '', -1)
            end
            return status
            """)

    enum Wake: String, ScriptParameter {
        case id, alarmJob
    }

    static let wake = RedisScript(
        ofRuns: "agent.wake",
        contract: """
            Wakes a run, because a result that it waits for may have arrived.

            - ARGV: prefix; `Wake`.
            - `Wake`:
              - id.
              - alarmJob: the alarm that wakes the run, or ''.
            - Returns: the new status of the run, or `none`; `late` for the alarm that `create` has set for a deadline.
            Atomic: a worker that is about to let the run wait learns of the wake.
            """,
        RunLua.prelude + """
            \(Wake.lua)
            local known = record(run(id), $run.status, $run.alarm, $run.unfit, $run.job)
            if known.alarm == alarmJob and string.sub(alarmJob, -3) == '-t1' and live(id) then return 'late' end
            -- The workers that have parked the run must see its deadline too.
            if known.status == 'queued' and known.alarm == alarmJob and known.unfit == known.job then restart(id) end
            -- Ignore an alarm from before the run's last activation.
            if alarmJob == '' or known.alarm == alarmJob then wake(id, alarmJob ~= '' and '') end
            local status = field(run(id), $run.status)
            return status == '' and 'none' or status
            """)

    enum Reopen: String, ScriptParameter {
        case named, data, generation, rewind, entries, questions
    }

    static let reopen = RedisScript(
        ofRuns: "agent.reopen",
        contract: """
            Continues an ended run, or lets all workers try again with one that is parked or whose job has failed.

            - ARGV: prefix; `Reopen`.
            - `Reopen`:
              - named: the id of any run of a `RunChain`.
              - data: the data of the entry.
              - generation: that of the parent's call which does this, or ''.
              - rewind: the data of the entry `rewound`, or ''.
              - entries, questions: for a rewind: the number of entries that the caller has read, and the places of the
                questions to close.
            - Returns: `{'ok'}`, also if the generation has done it before or the parent is ending; `{'ending'}` the
              generation must wait for the end of a cancelled run; `{'none'}`; `{'live', status}` the run has not ended;
              `{'completed'}`; `{'busy', id}` the thread has this active run; `{'secrets'}` its secrets have expired;
              `{'changed'}` the run has gone on since the caller has read it; `{'forked', id}` this fork has its place.
            Atomic: two calls at the same time start one activation.
            """,
        ArchiveGate.lua + StoreCipher.guardLua() + RunLua.prelude + """
            \(Reopen.lua)
            generation = generation ~= '' and generation
            local id = current(named)
            local status, name = field(run(id), $run.status), field(run(id), $run.thread)
            local question = missingChain(named) or name ~= '' and status ~= 'completed' and missing('thread', name)
            if question then return question end
            if status == '' then return { 'none' } end
            if status == 'completed' then return { 'completed' } end
            if field(run(id), $run.fork) ~= '' then return { 'forked', field(run(id), $run.fork) } end
            if rewind ~= '' then
              if field(run(id), $run.entries) ~= entries or not (over[status] or status == 'queued') then
                return { 'changed' }
              end
              if status == 'queued' then
                closeQuestions(id, questions)
                write(id, 'rewound', rewind)
                call('HDEL', run(id), $run.refusers)
                restart(id)
                return { 'ok' }
              end
            end
            local parent = field(run(id), $run.parent)
            if generation then
              local isDone = (tonumber(field(run(id), $run.generation)) or 0) >= tonumber(generation)
              if isDone or not live(parent) or field(run(parent), $run.stop) ~= '' then return { 'ok' } end
              if not over[status] and field(run(id), $run.stop) ~= '' then return { 'ending' } end
              call('HSET', run(id), $run.generation, generation)
            end
            if not generation and status == 'queued' and field(run(id), $run.unfit) == field(run(id), $run.job) then
              call('HDEL', run(id), $run.refusers)
              restart(id)
              return { 'ok' }
            end
            local group = not generation and not over[status] and call('HGET', run(id), $run.parked)
            if group and decode(group)[1] == 'outage' then
              local place = call('ZSCORE', members(group) .. ':due', id)
              call('ZREM', members(group) .. ':due', id)
              if place or field($runKey.parked, group) ~= id then wakeBy(id, earliestOf(id, place or NOW)) end
              return { 'ok' }
            end
            if (status == 'queued' or status == 'running') and jobState(id) == 'failed' then
              restart(id)
              return { 'ok' }
            end
            if not over[status] then return { 'live', status } end
            if field(run(id), $run.secretsExpired) ~= '' then
              if not generation then return { 'secrets' } end
              -- The parent has got them anew.
              call('HSET', run(id), $run.secrets, field(run(parent), $run.secrets))
              call('HDEL', run(id), $run.secretsExpired)
            end
            if name ~= '' then
              local active = live(field(thread(name), 'active'))
              if active then return { 'busy', active } end
              call('HSET', thread(name), 'active', id)
              call('PERSIST', thread(name))
              touch('thread', name)
            end
            call('HDEL', run(id), $run.stop, $run.forget)
            call('HSET', run(id), $run.reopened, '1')
            -- The limits count from zero again after one of them has stopped the run.
            if status == 'stopped' then call('HDEL', run(id), $run.below) end
            if parent ~= '' then call('SADD', children(parent), id) end
            -- A run that has begun knows nothing of later runs, so its end must not replace the thread's memory.
            local last = name ~= '' and field(thread(name), 'last') or ''
            if last ~= '' and last ~= id and field(run(id), $run.owned) ~= '' then
              call('HSET', run(id), $run.forget, '1')
            end
            call('PERSIST', run(id))
            call('PERSIST', journal(id))
            call('PERSIST', files(id))
            call('PERSIST', stream(id))
            expireFirst(id)
            keepTree(id)
            -- The run's next end says anew what it owes.
            dropNote(id)
            if rewind ~= '' then write(id, 'rewound', rewind) end
            write(id, 'reopened', data)
            activate(id)
            return { 'ok' }
            """
    ).durable

    enum Remove: String, ScriptParameter {
        case id, updated
    }

    package static let remove = RedisScript(
        ofRuns: "agent.remove",
        contract: """
            Deletes an ended run.

            - ARGV: prefix; `Remove`.
            - `Remove`:
              - id.
              - updated: the time of its last change in milliseconds, as the caller knows it, or ''.
            - Returns: `ok`; `none`; or the status of a run that has not ended, or has changed since; or `continued as
              ID` for the first run of a live `RunChain`.
            Atomic: a run that is reopened at the same time is not deleted.
            """,
        ArchiveGate.lua + RunLua.prelude + """
            \(Remove.lua)
            local status, question = field(run(id), $run.status), missing('run', id)
            if status == '' then return question or 'none' end
            if not over[status] or updated ~= '' and field(run(id), $run.updated) ~= updated then return status end
            local latest = live(field(run(id), $run.latest))
            if latest then return 'continued as ' .. latest end
            releaseBelow(id)
            forget(id, status)
            bury('run', id)
            return 'ok'
            """)
}
