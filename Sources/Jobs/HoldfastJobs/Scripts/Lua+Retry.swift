import HoldfastRedis

extension Lua {
    /// How a job is tried again after a failure, and when.
    /// - `later(queue, job, pause, front)` enqueues the job, or schedules it if there is a pause.
    /// - `intervals(hash, name)` reads a list of pauses from the job's record.
    /// - `settle.failure` follows the job's ``RetryPolicy``. `refusal` and `unsuited` have had no effect.
    /// - `settle.later` follows the ``RetryLater`` that the handler has thrown.
    static let retry: LuaFragment = LuaFragment(
        needs: "ISO NOW P STAMP call fail failures field follow int mark push record settle span spent",
        defines: "later fewer intervals failed", names: JobScripts.completeNames,
        """
        local function later(queue, job, pause, front)
          -- Python's JSON can hold NaN, which is no score: the job would be in no registry.
          if pause <= 0 or pause ~= pause then
            push(queue, job, front)
            return $reply.requeued
          end
          call('HSET', $key.job(job), $field.status, $status.scheduled)
          call('SADD', $key.queues, $key.queue(queue))
          call('ZADD', $key.scheduled(queue), string.format('%.3f', NOW + pause), job)
          return $reply.scheduled
        end
        -- Python's sys.maxsize would be written with an exponent, which RQ cannot read.
        local function fewer(left) return int(math.min(left, 1e15) - 1) end
        local function intervals(hash, name)
          local valid, list = pcall(cjson.decode, field(hash, name))
          return valid and type(list) == 'table' and list or {}
        end
        local function failed(queue, job, execution, started, reason, refused)
          if field($key.job(job), $field.failureTTL) == '0' then mark(job, execution) end
          fail(queue, job, $arg.worker, execution, started, reason, refused)
          return $reply.failed
        end
        function settle.failure(queue, job, execution, started, ran, kind, reason, rule)
          local hash = $key.job(job)
          failures, spent = failures + 1, spent + (tonumber(ran) or 0)
          local left = tonumber(field(hash, $field.retriesLeft)) or 0
          if rule == 'never' or left < 1 then
            return failed(queue, job, execution, started, reason, kind ~= 'failure' and kind)
          end
          local pauses, jitter = intervals(hash, $field.retryIntervals), tonumber(field(hash, $field.retryJitter)) or 0
          local pause = tonumber(pauses[math.max(#pauses - left, 0) + 1]) or 0
          pause = pause * (1 - jitter + jitter * (tonumber(rule) or 1))
          call('HSET', hash, $field.retriesLeft, fewer(left), $field.completedBy, execution, $field.endedAt, ISO)
          follow('failure', queue, job, execution, true, nil, reason)
          return later(queue, job, pause, field(hash, $field.atFrontOnRetry) == '1')
        end
        settle.refusal, settle.unsuited = settle.failure, settle.failure
        function settle.later(queue, job, execution, started, ran, _, reason, rule)
          local hash = $key.job(job)
          local pause, maximum = string.match(rule, '^(%S+) (%S+)$')
          local count = tonumber(field(hash, $field.postponements)) or 0
          spent = spent + (tonumber(ran) or 0)
          if count >= tonumber(maximum) then
            failures = failures + 1
            return failed(queue, job, execution, started, reason)
          end
          call('HSET', hash, $field.postponements, count + 1, $field.completedBy, execution, $field.endedAt, ISO)
          record(job, span(field(hash, $field.resultTTL), 500), $resultField.type, $resultType.retried, $
            $resultField.worker, $arg.worker,
            $resultField.failure, reason, $resultField.execution, execution, $resultField.startedAt, started,
            $resultField.endedAt, STAMP)
          return later(queue, job, tonumber(pause), false)
        end

        """)

    /// `fail(queue, job, worker, execution, started, failure, refused)` records the final failure of a job. `failure`
    /// is base64 of zlib, and `refused` is `refusal` or `unsuited` if the function did nothing.
    ///
    /// `abandon(queue, job, worker, execution)` fails a job that must not run twice, after an execution of it has ended
    /// without an outcome. It returns false for other jobs.
    static let fail: LuaFragment = LuaFragment(
        needs: "ISO P SEC STAMP call field follow prune record retain span wake", defines: "fail abandon", names: names,
        """
        local function fail(queue, job, worker, execution, started, failure, refused)
          local hash = $key.job(job)
          local keep = $failureKeep(hash)
          call('HSET', hash, $field.status, $status.failed, $field.endedAt, ISO, $field.completedBy, execution)
          call('ZADD', $key.failed(queue), keep < 0 and keep or SEC + keep, job)
          record(job, keep, $resultField.type, $resultType.failed, $resultField.worker, worker, $resultField.failure, $
            failure,
            $resultField.refused, refused and '1' or '0', $resultField.unsuited, refused == 'unsuited' and '1' or '0',
            $resultField.execution, execution, $resultField.startedAt, started, $resultField.endedAt, STAMP)
          follow('failure', queue, job, execution, false, nil, failure)
          -- Wakes the dependents first: a record with a TTL of zero is deleted together with their list.
          wake(job, $status.failed)
          retain(job, keep, false)
          prune(queue, $status.failed, job)
        end
        local function abandon(queue, job, worker, execution)
          local hash = $key.job(job)
          if field(hash, $field.atMostOnce) == '' then return false end
          fail(queue, job, worker, execution, STAMP, '\(JobResult.encode(failure: abandoned))')
          -- If the worker comes back, its outcome must be refused, and not recognised as a repeat.
          call('HDEL', hash, $field.completedBy)
          return true
        end

        """)

    /// ``fail`` with all that it needs but push.
    static let failing: LuaFragment = LuaFragment(
        needs: "ISO NOW P SEC STAMP actual call counts field int push revive ring startTTL",
        LuaText([retain, span, record, wake, follow, prune, fail]))

    private static let abandoned: String = "its worker ended or lost it while it ran, and it must not run twice"
}
