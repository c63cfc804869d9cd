extension Lua {
    /// `settle.value` records a success, and `again` enqueues a job that repeats (``Repetition``). Needs retry.
    static let success = """
        local function again(queue, job, left)
          local hash = P .. ':job:' .. job
          local pauses = intervals(hash, 'repeat_intervals')
          local pause = tonumber(pauses[1]) or 0
          if #pauses > 1 then
            table.remove(pauses, 1)
            call('HSET', hash, 'repeat_intervals', cjson.encode(pauses))
          end
          call('HSET', hash, 'repeats_left', fewer(left),
            'hf_repeats', int(span(field(hash, 'hf_repeats'), 0) + 1))
          -- Each run counts its own crashes.
          call('HDEL', hash, 'hf_crashes')
          later(queue, job, pause, false)
        end
        function settle.value(queue, job, execution, started, ran, _, value, _, keep)
          local hash, plain, repeats = P .. ':job:' .. job, tonumber(keep), 0
          keep = plain or span(field(hash, 'result_ttl'), 500)
          successes, spent = successes + 1, spent + (tonumber(ran) or 0)
          if plain == 0 and alone then
            mark(job, execution)
            dropped[#dropped + 1] = hash
            dropped[#dropped + 1] = P .. ':results:' .. job
            return 'finished'
          end
          call('HSET', hash, 'status', 'finished', 'ended_at', ISO, 'hf_completed_by', execution)
          if not plain then
            repeats = tonumber(field(hash, 'repeats_left')) or 0
            follow('success', queue, job, execution, repeats > 0, value)
          end
          if keep == 0 then
            mark(job, execution)
            -- An earlier failure would pass for the job's outcome.
            call('UNLINK', P .. ':results:' .. job)
          elseif value == '' then
            record(job, keep, 'type', '1', 'worker_name', ARGV[2], 'execution_id', execution,
              'execution_started_at', started, 'execution_ended_at', STAMP)
          else
            record(job, keep, 'type', '1', 'worker_name', ARGV[2], 'return_value', value,
              'execution_id', execution, 'execution_started_at', started, 'execution_ended_at', STAMP)
          end
          if not alone then
            overrule(job)
            wake(job, 'finished')
          end
          if repeats > 0 then
            again(queue, job, repeats)
            return 'finished'
          end
          if keep ~= 0 and not plain then
            call('ZADD', P .. ':finished:' .. queue, keep < 0 and '+inf' or SEC + keep, job)
            prune(queue, 'finished', job)
          elseif keep ~= 0 then
            local entries = finished[queue] or {}
            finished[queue] = entries
            entries[#entries + 1] = keep < 0 and '+inf' or int(SEC + keep)
            entries[#entries + 1] = job
          end
          if keep >= 0 or not alone then retain(job, keep, alone) end
          return 'finished'
        end

        """
}
