extension Lua {
    /// A job's status can differ from its place. Python's `job.save()` writes the status that its object last saw, and
    /// the outcome of a job overwrites the status of another that Python has given the same id meanwhile.
    /// - `strayed(job, queue, status)`: whether the status says that the job waits in a place where it is not. It
    ///   searches only the ends of a long queue: a second entry does no harm, because ``JobScripts/take`` skips it.
    /// - `unfinished(job, queue)`: whether a job whose execution has ended without an outcome must run again.
    /// - `counts(job, queue, status)`: whether an entry of a registry counts although the status is another. It does
    ///   unless the job is gone, was canceled or stopped, waits elsewhere, or has been started since it was enqueued.
    /// - `revive(job, queue, status)` undoes what an earlier outcome has left, before such a job enters its queue.
    ///
    /// Includes ``runs``. Needs lenient.
    static let strayed =
        runs + """
            local function strayed(job, queue, status)
              local hash = P .. ':job:' .. job
              local origin = field(hash, 'origin')
              if origin ~= '' then queue = origin end
              local place = status == 'scheduled' and 'scheduled:' .. queue
                or status == 'deferred' and 'deferred:' .. queue
                or status == 'ready_to_enqueue' and 'ready:' .. queue
                or status == 'rate_limited' and 'rl:' .. field(hash, 'rate_limit_key') .. ':rate_limited'
              if place then return not lenient('ZSCORE', P .. ':' .. place, job) end
              local list = P .. ':queue:' .. queue
              return status == 'queued' and not lenient('LPOS', list, job, 'MAXLEN', 1000)
                and not lenient('LPOS', list, job, 'RANK', -1, 'MAXLEN', 1000)
            end
            local function unfinished(job, queue)
              local status = field(P .. ':job:' .. job, 'status')
              return status == 'started' or strayed(job, queue, status)
            end
            local function counts(job, queue, status)
              if status == 'created' then return field(P .. ':job:' .. job, 'hf_batch') == '' end
              if status == 'finished' or status == 'failed' or status == 'started' then
                return field(P .. ':job:' .. job, 'started_at') == '' or status == 'started' and not runs(job, queue)
              end
              return strayed(job, queue, status)
            end
            local function revive(job, queue, status)
              if status ~= 'finished' and status ~= 'failed' then return end
              lenient('ZREM', P .. ':' .. status .. ':' .. queue, job)
              lenient('PERSIST', P .. ':job:' .. job)
            end

            """
}
