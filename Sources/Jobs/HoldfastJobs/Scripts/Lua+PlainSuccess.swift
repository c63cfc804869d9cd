import HoldfastRedis

extension Lua {
    /// The fast path of ``JobScripts/complete`` for plain successes, which are most outcomes.
    ///
    /// It reads the sections. If all jobs of a section are still as plain as they were when they were taken,
    /// `settlePlain` records them. The jobs of the other sections go into `outcomes`, together with those that came
    /// without a section. A job is plain if it is registered and not canceled, has its record, has no dependents and
    /// no dependencies, and no record of its execution. No job is plain while dependents are put aside, because they
    /// may be its own.
    ///
    /// This repeats what ``success`` does for such a job, because it costs the server a third less. If all jobs are
    /// plain, the script ends here. All tests come before the first write.
    static let plainSuccess: LuaFragment = LuaFragment(
        needs: "ISO P SEC STAMP call count forgive int trouble",
        defines: "worker sections outcomes successes spent at "
            + "records waits runs marked readers remember renewed check settlePlain", names: JobScripts.completeNames,
        """
        local worker, sections, outcomes, successes, spent, at = $arg.worker, {}, {}, 0, 0, $#arg.rest
        local records, waits, runs = P .. $head.job, P .. $head.dependencies, P .. $head.execution
        local marked, readers = $key.completed(worker), P .. $head.readers
        local function remember(members)
          call('LPUSH', marked, unpack(members))
          call('LTRIM', marked, 0, \(JobScripts.keptMarks - 1))
          call('EXPIRE', marked, 120)
        end
        -- The first renewal of an execution adds it to this set, which lives longer than the records of executions.
        local renewed = call('EXISTS', $key.workerExecutions(worker)) == 1
        local function check(section)
          local members, hashes, relations, executions, jobs, n = section.members, section.hashes, {}, {}, {}, 0
          for place = section.first, section.last, $#success do
            local job = $success.job(place)
            local hash, member = records .. job, job .. ':' .. $success.execution(place)
            n = n + 1
            members[n], hashes[n], jobs[n] = member, hash, job
            relations[3 * n - 2], relations[3 * n - 1] = hash .. $tail.dependents, waits .. job .. $tail.dependencies
            relations[3 * n] = readers .. job
            if renewed then executions[n] = runs .. member end
          end
          local scores = call('ZMSCORE', $key.wip(section.queue), unpack(members))
          for index = 1, n do
            \(JobScripts.completionGuard)
            if not mine then return false end
          end
          -- Python's cancel cannot find an execution before its first renewal, and leaves it registered.
          for _, score in ipairs(redis.pcall('ZMSCORE', $key.canceled(section.queue), unpack(jobs))) do
            if score then return false end
          end
          return call('EXISTS', unpack(hashes)) == n and call('EXISTS', $key.wakes, unpack(relations)) == 0
            and not (renewed and call('EXISTS', unpack(executions)) > 0)
        end
        for number = 1, tonumber($arg.sections) do
          local section = { queue = $section.queue(at), keep = $section.keep(at), ran = tonumber($section.ran(at)) or 0,
            n = tonumber($section.count(at)), first = at + $#section, members = {}, hashes = {} }
          section.last = at + $($#section - 1) + $#success * section.n
          at = section.last + 1
          sections[number] = section
          section.isPlain = check(section)
          for place = section.first, section.isPlain and 0 or section.last, $#success do
            outcomes[#outcomes + 1] = { section.queue, $success.job(place), $success.execution(place), $
              $success.started(place),
              place == section.first and section.ran or 0, 'value', $success.value(place), '', section.keep }
          end
        end
        for place = at, #ARGV, $#one do outcomes[#outcomes + 1] = { unpack(ARGV, place, place + $($#one - 1)) } end
        local function settlePlain()
          local try, results = redis.pcall, P .. $head.results
          local function note(...)
            for _, reply in ipairs({ ... }) do
              if trouble == '' and type(reply) == 'table' then trouble = reply.err end
            end
          end
          for _, section in ipairs(sections) do
            if section.isPlain then
              local hashes, queue, keep, ends, n = section.hashes, section.queue, section.keep, {}, 0
              local score = int(SEC + tonumber(keep))
              call('ZREM', $key.wip(queue), unpack(section.members))
              call('ZREM', $key.lease(queue), unpack(section.members))
              call('SREM', $key.claims(worker), unpack(section.members))
              for place = section.first, keep == '0' and 0 or section.last, $#success do
                local job, execution, started, value = $success.job(place), $success.execution(place), $
                  $success.started(place), $success.value(place)
                n = n + 1
                local hash, key, added = hashes[n], results .. job, nil
                local set = try('HSET', hash, $field.status, $status.finished, $field.endedAt, ISO, $
                  $field.completedBy, execution)
                if value == '' then
                  added = try('XADD', key, 'MAXLEN', '~', '10', '*', $resultField.type, $resultType.successful, $
                    $resultField.worker, worker,
                    $resultField.execution, execution, $resultField.startedAt, started, $resultField.endedAt, STAMP)
                else
                  added = try('XADD', key, 'MAXLEN', '~', '10', '*', $resultField.type, $resultType.successful, $
                    $resultField.worker, worker,
                    $resultField.value, value, $resultField.execution, execution, $resultField.startedAt, started,
                    $resultField.endedAt, STAMP)
                end
                local kept, stays = try('EXPIRE', key, keep), try('EXPIRE', hash, keep)
                if type(set) == 'table' or type(added) == 'table' or type(kept) == 'table'
                  or type(stays) == 'table'
                then
                  note(set, added, kept, stays)
                end
                ends[2 * n - 1], ends[2 * n] = score, job
              end
              if keep == '0' then
                for place = section.first, section.last, $#success do hashes[#hashes + 1] = results $
                  .. $success.job(place) end
                call('DEL', unpack(hashes))
                remember(section.members)
              else
                call('ZADD', $key.finished(queue), unpack(ends))
              end
              successes, spent = successes + section.n, spent + section.ran
            end
          end
        end
        if #outcomes == 0 then
          forgive()
          settlePlain()
          count(worker, successes, 0, spent)
          local out = { trouble }
          for number = 1, #sections do out[number + 1] = $reply.finished end
          return out
        end

        """)
}
