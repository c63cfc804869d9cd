import HoldfastRedis

extension Lua {
    /// RQ counts a dependency without a record as finished. For the jobs that Holdfast has enqueued only a recorded
    /// success counts, so the record of a finished job stays while they may need it. They are its *readers*.
    ///
    /// | key | content |
    /// |---|---|
    /// | `P:hf:readers:JOB` | the readers of a job; the set outlives the job's record |
    /// | `P:hf:passed:JOB` | it exists if an operator has deleted a finished job, or has let its dependents run |
    /// | `P:hf:awaited` | the jobs with readers, by the time at which ``JobScripts/review`` looks at them next |
    ///
    /// - `keepResult(job)` keeps the record and the results of a finished job until that script lets them go.
    /// - `addReader(job, child)` enters a reader, and returns the status of the job.
    static let readers: LuaFragment = LuaFragment(
        needs: "P SEC actual call field int", defines: "keepResult addReader", names: names,
        """
        local function keepResult(job)
          local hash = $key.job(job)
          if call('PERSIST', hash) ~= 1 then return end
          call('PERSIST', $key.results(job))
          call('ZADD', $key.finished(field(hash, $field.origin)), 'XX', '+inf', job)
        end
        local function addReader(job, child)
          local status = actual(job)
          call('SADD', $key.readers(job), child)
          call('ZADD', $key.awaited, 'NX', int(SEC + \(JobScripts.reviewPause.lowerBound)), job)
          if status == $status.finished then keepResult(job) end
          return status
        end

        """)
}
