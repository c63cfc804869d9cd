package import HoldfastJobs
import HoldfastRedis

/// Lets a run reach runs and jobs in other partitions.
extension RunStore {
    package var installation: PartitionedRunStore { PartitionedRunStore(whole, keys: keys, archiveType: archiveType) }

    func part(in partition: RedisClient) -> RunStore { installation.part(in: partition) }

    /// The part that has a run, which may be another one than this.
    package func locate(_ run: String) async throws(RunError) -> RunStore {
        try await installation.holding(run, likely: client)
    }

    package func locate(_ job: JobID) async throws(JobsError) -> RunStore {
        part(in: try await whole.partition(of: job, keys, likely: client))
    }

    /// Lua: `wakeRemote(id, queue)` wakes a run of another partition, by a job for the workers of its queue.
    static let remoteLua: String = """
        local function wakeRemote(id, queue)
          local job = 'wake-' .. redis.sha1hex(id .. micros)
          spawn(queue .. '.callbacks', job, '\(RunScripts.alarmFunction)', { run = id, alarm = '' },
            'wakes agent run ' .. id, '60', '10', '[5]', '0')
          call('HSET', $key.job(job), $field.resultTTL, '0')
        end
        """

    static let awaitScript: RedisScript = RedisScript(
        ofRuns: "agent.await", parameters: "id waiter waitersQueue",
        contract: """
            Lets the end of a run wake a run of another partition.

            - ARGV: prefix; id; the id of the run that waits; the queue of its workers.
            - Returns: 1, or 0 if the run has ended already.
            Atomic: the end of the run either wakes the other one, or the caller learns of it.
            """,
        RunLua.prelude + """
            local id = current($arg.id)
            if not live(id) then return 0 end
            local waiters = decode(field(run(id), $run.waiters))
            waiters[$arg.waiter] = $arg.waitersQueue
            call('HSET', run(id), $run.waiters, cjson.encode(waiters))
            return 1
            """)
}
