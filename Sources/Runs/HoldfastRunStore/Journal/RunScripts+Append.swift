package import HoldfastRedis

extension RunScripts {
    enum Append: String, ScriptParameter {
        case id, queue, job, execution, position, knownWakes, knownControls, status, due, successor, summary
        case memory, mostKept, retention
    }

    enum Entry: String, ScriptParameter {
        case kind, data, whole, marks
    }

    package static let append = RedisScript(
        ofRuns: "agent.append",
        contract: """
            Writes entries for the worker that executes the run, and changes the status of the run with them. The job of
            an `Attachment` ends with the write that lets its run wait or end.

            - ARGV: prefix; `Append`; then an `Entry` for each new entry.
            - `Append`:
              - id.
              - queue, job, execution: those of the activation.
              - position: how many entries the run's workers wrote before these.
              - knownWakes: the number of wakes that the worker knows, or '' to write in any case.
              - knownControls: the digest of the controls that have let the calls begin, or `any`.
              - status: the new status, or ''.
              - due: when to wake a run that waits, in Unix seconds, or ''.
              - successor: the `Successor` of a run that completes, or ''.
              - summary: a `RunSummary` for lists, as JSON.
              - memory: the new memory of the thread, or ''.
              - mostKept: the most ended runs of a status to keep, or -1.
              - retention: a `RunRetention/rule`.
            - `Entry`:
              - kind, data.
              - whole: the whole data if `data` has only their beginning, or ''.
              - marks: a JSON array of `EntryMark`, or ''.
            - Returns: `{'ok', entries, wakes, below, left}`, also if these entries were written before. `below` is what
              the runs below have used, and `left` what those above have left, as JSON of `RunBudget` or ''. The same
              with `'news'`: the run has been woken since, and nothing is written. `{'lost'}` this worker no longer has
              the run; `{'gap', count}` the store has lost entries of the workers. The status `running` adds a fencing
              token, and the time of the entries if this call has written them. `{'taken'}` another run has the id of
              the successor. `{'controls', data}` the store has other switches or caps, and nothing is written.
            Atomic: only the run's current worker writes, the parent of an ended run is always woken, and each token is
            counted once. An event or a cancellation reaches either the run or its successor. No effect begins under
            controls that have been replaced.
            """,
        StoreCipher.guardLua() + RunLua.appendPrelude + """
            \(Append.lua)
            position = tonumber(position)
            successor = status == 'completed' and successor ~= '' and cjson.decode(successor)
            local count = (#ARGV - \(Append.end - 1)) / \(Entry.allCases.count)
            local known = record(run(id), $run.job, $run.owned, $run.entries, $run.wakes, $run.parent, $run.below,
              $run.jobs, $run.slots, $run.gate, $run.blocked, $run.status, $run.taker, $run.webhook, $run.stop)
            local owned, wakes = tonumber(known.owned or 0), tonumber(known.wakes or 0)
            local entries, jobs = tonumber(known.entries), known.jobs or ''
            \(appendCases)
            local function reply(word, used)
              local above = known.parent ~= '' and cjson.encode(charge(known.parent, used)) or ''
              if status ~= 'running' then return { word, entries, wakes, known.below or '', above } end
              local written = owned == position and micros or ''
              return { word, entries, wakes, known.below or '', above, ownerToken(), written }
            end

            -- A cancelled run must end even if the store is full.
            if known.stop then call('DEL', $key.nothing) end
            -- The last write of an attachment is sent again if its reply is lost.
            if known.taker == execution .. ' left' and owned == position + count then return reply('ok', {}) end
            \(ownerGuard)
            if owned == position + count then return reply('ok', {}) end
            if owned ~= position then return { 'gap', owned } end
            if knownWakes ~= '' and wakes ~= tonumber(knownWakes) then return reply('news', {}) end
            \(ControlScripts.guardLua)
            if successor and call('EXISTS', run(successor.id)) == 1 then return { 'taken' } end

            local lastData
            for at = \(Append.end), #ARGV, \(Entry.allCases.count) do
              \(Entry.lua(from: "at"))
              entries = entries + 1
              call('XADD', journal(id), int(entries) .. '-0', 'kind', kind, 'at', micros, 'data', data)
              if whole ~= '' then
                call('HSET', files(id), '\(RunStore.wholeEntryField)' .. int(entries), whole)
                call('HSETNX', run(id), $run.files, '0')
              end
              if known.blocked and (kind == 'ended' or kind == 'begun' or kind == 'finished') then wakeBlockedRuns() end
              local keepsJobs = marks ~= '' and applyMarks(marks, data)
              if (kind == 'answered' or kind == 'planned') and not keepsJobs then jobs = '' end
              lastData = data
            end
            if jobs ~= (known.jobs or '') then call('HSET', run(id), $run.jobs, jobs) end
            local used = known.parent ~= '' and newlyUsed() or {}
            local isLeaving = known.taker == execution and status ~= '' and status ~= 'running'
            call('HSET', run(id), $run.owned, int(owned + count), $run.entries, int(entries), $run.summary, summary,
              $run.taker, isLeaving and endAttachment() or known.taker or '')
            if status ~= '' then changeStatus(lastData) end
            tell(id)
            return reply('ok', used)
            """
    ).durable
}
