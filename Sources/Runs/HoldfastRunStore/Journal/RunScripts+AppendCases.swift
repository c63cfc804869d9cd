import HoldfastRedis

/// The cases that most writes of ``append`` do not meet. They use the script's arguments, the run's record `known`, and
/// its counts `entries` and `wakes`.
extension RunScripts {
    /// - `applyMarks(marks, data)` applies those of the entry that has just been written. It adds to `jobs`, and
    ///   returns whether the earlier jobs stay although a position begins.
    /// - `wakeBlockedRuns()` wakes the runs that wait for a claim of this one. They look for themselves whether its
    ///   call has ended.
    /// - `newlyUsed()` returns what a child has used of its budget since its last write.
    /// - `endAttachment()` deletes the job of an ``Attachment``, and returns the new value of the field `taker`.
    /// - `changeStatus(lastData)` lets the run begin, wait or end.
    static let appendCases = """
        local function applyMarks(marks, data)
          local function await(other)
            other = current(other)
            -- A child wakes its parent in any case.
            if field(run(other), $run.parent) == id then return end
            if not live(other) then
              wakes = call('HINCRBY', run(id), $run.wakes, 1)
              return
            end
            local waiters = decode(field(run(other), $run.waiters))
            waiters[id] = true
            call('HSET', run(other), $run.waiters, cjson.encode(waiters))
          end
          local keepsJobs = false
          for _, mark in ipairs(cjson.decode(marks)) do
            if mark.opensQuestion then
              local place = mark.opensQuestion
              call('HSET', run(id), $runFamily.ask .. place, 'open', $runFamily.asked .. place, int(entries))
              call('ZADD', $runKey.approvals, int(MS), id .. ':' .. place)
              report(id, entries, 'asked', data, mark.label)
              -- A caller that waits for a run above this one now needs a person too.
              local above, told = known.parent, {}
              while not told[above] and live(above) do
                tell(above)
                told[above], above = true, field(run(above), $run.parent)
              end
            elseif mark.closesQuestion then
              call('HSET', run(id), $runFamily.ask .. mark.closesQuestion, 'closed')
              call('ZREM', $runKey.approvals, id .. ':' .. mark.closesQuestion)
            elseif mark.ownsJob then
              jobs = jobs .. ' ' .. mark.ownsJob
            elseif mark.awaitsRun then
              await(mark.awaitsRun)
            elseif mark.keepsJobs then
              keepsJobs = true
            elseif mark.carriesReads then
              local name = field(run(id), $run.forget) == '' and field(run(id), $run.thread) or ''
              local reads = name ~= '' and cjson.decode(data).reads or {}
              for one, read in pairs(name ~= '' and mark.whole or {}) do reads[one] = read end
              for one, read in pairs(reads) do
                call(mark.replacing and 'HSET' or 'HSETNX', thread(name), '\(RunStore.readField)' .. one, read)
              end
              \(RunStore.boundReads)
            elseif mark.returnsTo then
              call('HSET', run(id), $run.keeper, mark.returnsTo, $run.kept, execution)
            elseif mark.publishes then
              local published = decode(field(run(id), $run.published))
              published[mark.publishes] = entries
              call('HSET', run(id), $run.published, cjson.encode(published))
            elseif mark.forgivesCrashes then
              call('HDEL', $key.job(job), $field.crashes)
            elseif mark.owes then
              owe(id, mark.owes)
            elseif mark.isUndoable then
              call('HSET', run(id), $run.undoable, '1')
            elseif mark.settles then
              for _, key in ipairs(mark.settles) do settle(key) end
            elseif mark.repliesTo then
              local _, first = current(id)
              call('HSETNX', run(first), $runFamily.reply .. mark.repliesTo, int(entries) .. ' ' .. id)
            end
          end
          return keepsJobs
        end
        local function wakeBlockedRuns()
          call('HDEL', run(id), $run.blocked)
          wakeAll(known.blocked)
          known.blocked = false
        end
        local function newlyUsed()
          local used, before = {}, decode(field(run(id), $run.summary)).used or {}
          for name, amount in pairs(decode(summary).used or {}) do
            local more = type(amount) == 'number' and amount - (before[name] or 0) or 0
            if more > 0 then used[name] = more end
          end
          return used
        end
        local function endAttachment()
          local member = job .. ':' .. execution
          call('ZREM', $key.wip(queue), member)
          call('ZREM', $key.lease(queue), member)
          call('DEL', $key.job(job), $key.execution(member), $key.executions(job), $key.workerExecutions(execution))
          return execution .. ' left'
        end
        local function changeStatus(lastData)
          if status == 'running' then
            move(id, status, known.status)
            if known.gate then vacate(id) end
            -- A run that was resumed, or that an earlier release has started, is not among the children yet.
            if known.parent ~= '' then call('SADD', children(known.parent), id) end
          elseif status == 'waiting' then
            move(id, status, known.status)
            if known.slots and not known.gate then vacate(id) end
            if due ~= '' then alarm(id, tonumber(due)) end
          else
            if successor then startSuccessor(id, successor) end
            -- The end is the last entry.
            if known.webhook ~= '' and not successor then report(id, entries, status, lastData) end
            finish(id, status, memory, tonumber(mostKept), retention ~= '' and retention or nil)
          end
        end
        """
}
