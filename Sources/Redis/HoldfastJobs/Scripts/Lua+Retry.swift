extension Lua {
    /// How a job is tried again after a failure, and when. Needs outcome and fail.
    /// - `later(queue, job, pause, front)` enqueues the job, or schedules it if there is a pause.
    /// - `intervals(hash, name)` reads a list of pauses from the job's record.
    /// - `settle.failure` follows the job's ``RetryPolicy``. `settle.refusal` is a failure without an effect.
    /// - `settle.later` follows the ``RetryLater`` that the handler has thrown.
    static let retry = """
        local function later(queue, job, pause, front)
          -- Python's JSON can hold NaN, which is no score: the job would be in no registry.
          if pause <= 0 or pause ~= pause then
            push(queue, job, front)
            return 'requeued'
          end
          call('HSET', P .. ':job:' .. job, 'status', 'scheduled')
          call('SADD', P .. ':queues', P .. ':queue:' .. queue)
          call('ZADD', P .. ':scheduled:' .. queue, string.format('%.3f', NOW + pause), job)
          return 'scheduled'
        end
        -- Python's sys.maxsize would be written with an exponent, which RQ cannot read.
        local function fewer(left) return int(math.min(left, 1e15) - 1) end
        local function intervals(hash, name)
          local valid, list = pcall(cjson.decode, field(hash, name))
          return valid and type(list) == 'table' and list or {}
        end
        local function failed(queue, job, execution, started, reason, refused)
          if field(P .. ':job:' .. job, 'failure_ttl') == '0' then mark(job, execution) end
          fail(queue, job, ARGV[2], execution, started, reason, refused)
          return 'failed'
        end
        function settle.failure(queue, job, execution, started, ran, kind, reason, rule)
          local hash = P .. ':job:' .. job
          failures, spent = failures + 1, spent + (tonumber(ran) or 0)
          local left = tonumber(field(hash, 'retries_left')) or 0
          if rule == 'never' or left < 1 then
            return failed(queue, job, execution, started, reason, kind == 'refusal')
          end
          local pauses, jitter = intervals(hash, 'retry_intervals'), tonumber(field(hash, 'hf_retry_jitter')) or 0
          local pause = tonumber(pauses[math.max(#pauses - left, 0) + 1]) or 0
          pause = pause * (1 - jitter + jitter * (tonumber(rule) or 1))
          call('HSET', hash, 'retries_left', fewer(left), 'hf_completed_by', execution, 'ended_at', ISO)
          follow('failure', queue, job, execution, true, nil, reason)
          return later(queue, job, pause, field(hash, 'enqueue_at_front_on_retry') == '1')
        end
        settle.refusal = settle.failure
        function settle.later(queue, job, execution, started, ran, _, reason, rule)
          local hash = P .. ':job:' .. job
          local pause, maximum = string.match(rule, '^(%S+) (%S+)$')
          local count = tonumber(field(hash, 'number_of_retries')) or 0
          spent = spent + (tonumber(ran) or 0)
          if count >= tonumber(maximum) then
            failures = failures + 1
            return failed(queue, job, execution, started, reason)
          end
          call('HSET', hash, 'number_of_retries', count + 1, 'hf_completed_by', execution, 'ended_at', ISO)
          record(job, span(field(hash, 'result_ttl'), 500), 'type', '4', 'worker_name', ARGV[2],
            'exc_string', reason, 'execution_id', execution, 'execution_started_at', started,
            'execution_ended_at', STAMP)
          return later(queue, job, tonumber(pause), false)
        end

        """

    /// `fail(queue, job, worker, execution, started, failure, refused)` records the final failure of a job. `failure`
    /// is base64 of zlib, and `refused` says that the function did nothing.
    /// Needs span, record, retain, wake, push, follow and prune.
    ///
    /// `abandon(queue, job, worker, execution)` fails a job that must not run twice, after an execution of it has ended
    /// without an outcome. It returns false for other jobs.
    static let fail = """
        local function fail(queue, job, worker, execution, started, failure, refused)
          local hash = P .. ':job:' .. job
          local keep = span(field(hash, 'failure_ttl'), 31536000)
          call('HSET', hash, 'status', 'failed', 'ended_at', ISO, 'hf_completed_by', execution)
          call('ZADD', P .. ':failed:' .. queue, keep < 0 and keep or SEC + keep, job)
          record(job, keep, 'type', '2', 'worker_name', worker, 'exc_string', failure,
            'hf_refused', refused and '1' or '0',
            'execution_id', execution, 'execution_started_at', started, 'execution_ended_at', STAMP)
          follow('failure', queue, job, execution, false, nil, failure)
          -- Wakes the dependents first: a record with a TTL of zero is deleted together with their list.
          wake(job, 'failed')
          retain(job, keep, false)
          prune(queue, 'failed', job)
        end
        local function abandon(queue, job, worker, execution)
          local hash = P .. ':job:' .. job
          if field(hash, 'hf_at_most_once') == '' then return false end
          fail(queue, job, worker, execution, STAMP, '\(JobResult.encode(failure: abandoned))')
          -- If the worker comes back, its outcome must be refused, and not recognised as a repeat.
          call('HDEL', hash, 'hf_completed_by')
          return true
        end

        """

    /// ``fail`` with all that it needs but push.
    static let failing: String = retain + span + record + wake + follow + prune + fail

    private static let abandoned: String = "its worker ended or lost it while it ran, and it must not run twice"
}
