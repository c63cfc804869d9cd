import HoldfastRedis

extension Lua {
    /// `settle.value` records a success, and `again` enqueues a job that repeats (``Repetition``).
    static let success: LuaFragment = LuaFragment(
        needs: "ISO P SEC STAMP alone call dropped fewer field finished follow int intervals later "
            + "mark overrule prune record retain settle span spent successes wake", defines: "again",
        names: JobScripts.completeNames,
        """
        local function again(queue, job, left)
          local hash = $key.job(job)
          local pauses = intervals(hash, $field.repeatIntervals)
          local pause = tonumber(pauses[1]) or 0
          if #pauses > 1 then
            table.remove(pauses, 1)
            call('HSET', hash, $field.repeatIntervals, cjson.encode(pauses))
          end
          call('HSET', hash, $field.repeatsLeft, fewer(left),
            $field.repeats, int(span(field(hash, $field.repeats), 0) + 1))
          -- Each run counts its own crashes.
          call('HDEL', hash, $field.crashes)
          later(queue, job, pause, false)
        end
        function settle.value(queue, job, execution, started, ran, _, value, _, keep)
          local hash, plain, repeats = $key.job(job), tonumber(keep), 0
          keep = plain or span(field(hash, $field.resultTTL), 500)
          if not alone and call('EXISTS', $key.readers(job)) == 1 then keep = -1 end
          successes, spent = successes + 1, spent + (tonumber(ran) or 0)
          if plain == 0 and alone then
            mark(job, execution)
            dropped[#dropped + 1] = hash
            dropped[#dropped + 1] = $key.results(job)
            return $reply.finished
          end
          call('HSET', hash, $field.status, $status.finished, $field.endedAt, ISO, $field.completedBy, execution)
          if not plain then
            repeats = tonumber(field(hash, $field.repeatsLeft)) or 0
            follow('success', queue, job, execution, repeats > 0, value)
          end
          if keep == 0 then
            mark(job, execution)
            -- An earlier failure would pass for the job's outcome.
            call('UNLINK', $key.results(job))
          elseif value == '' then
            record(job, keep, $resultField.type, $resultType.successful, $resultField.worker, $arg.worker, $
              $resultField.execution, execution,
              $resultField.startedAt, started, $resultField.endedAt, STAMP)
          else
            record(job, keep, $resultField.type, $resultType.successful, $resultField.worker, $arg.worker, $
              $resultField.value, value,
              $resultField.execution, execution, $resultField.startedAt, started, $resultField.endedAt, STAMP)
          end
          if not alone then
            overrule(job)
            wake(job, $status.finished)
          end
          if repeats > 0 then
            again(queue, job, repeats)
            return $reply.finished
          end
          if keep ~= 0 and not plain then
            call('ZADD', $key.finished(queue), keep < 0 and '+inf' or SEC + keep, job)
            prune(queue, $status.finished, job)
          elseif keep ~= 0 then
            local entries = finished[queue] or {}
            finished[queue] = entries
            entries[#entries + 1] = keep < 0 and '+inf' or int(SEC + keep)
            entries[#entries + 1] = job
          end
          if keep >= 0 or not alone then retain(job, keep, alone) end
          return $reply.finished
        end

        """)
}
