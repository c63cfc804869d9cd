import HoldfastJobs
import HoldfastRedis

/// A run lives in one partition of a cluster, with its journal, its thread and the runs below it. The functions of
/// ``RunStore`` work on the partition of its client, so a caller first finds the store that has the run.
extension RunStore {
    /// The store of each partition. One that has a single partition is its own only part.
    var partitions: Partitions<RunStore> { Partitions(of: client, part(in:)) }

    /// The part with the data that an installation has only once.
    var first: RunStore { part(in: whole.partitions[0]) }

    func part(in partition: RedisClient) -> RunStore { RunStore(partition, of: whole, keys: keys) }

    /// The part that has a running job.
    func part(of job: JobContext) -> RunStore { part(in: whole.partition(like: job.client)) }

    /// The part that has a run. Without such a run, any part. A part trusts its caller, and returns itself.
    func holding(_ run: String) async throws(RunError) -> RunStore {
        client.isPartitioned ? try await locate(run) : self
    }

    /// The part that has a run, which may be another one than this.
    func locate(_ run: String) async throws(RunError) -> RunStore {
        do {
            return part(in: try await whole.partition(holding: key("run", run), named: run, likely: likely))
        } catch { throw .store(error) }
    }

    func locate(_ job: JobID) async throws(JobsError) -> RunStore {
        part(in: try await whole.partition(of: job, keys, likely: likely))
    }

    private var likely: RedisClient? { client === whole ? nil : client }

    /// The partition that a new run needs. Nil if any will do.
    func requiredPartition(for request: RunRequest) async throws(RunError) -> RedisClient? {
        guard whole.isPartitioned else { return nil }
        if let parent = request.parent {
            guard request.thread == nil else {
                throw .invalid("with several partitions a run cannot have both a parent and a thread: leave one out")
            }
            return try await locate(parent).client
        }
        guard let thread = request.thread else { return nil }
        return try await owning(thread: thread).client
    }

    func owning(thread: String) async throws(RunError) -> RunStore {
        do { return part(in: try await whole.partition(owning: thread)) } catch { throw .store(error) }
    }

    /// Lua: `wakeRemote(id, queue)` wakes a run of another partition, by a job for the workers of its queue.
    static let remoteLua: String = """
        local function wakeRemote(id, queue)
          local job = 'wake-' .. redis.sha1hex(id .. micros)
          spawn(queue .. '.callbacks', job, '\(RunScripts.alarmFunction)', { run = id, alarm = '' },
            'wakes agent run ' .. id, '60', '10', '[5]', '0')
          call('HSET', P .. ':job:' .. job, 'result_ttl', '0')
        end
        """

    /// Lets the end of a run wake a run of another partition.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; id; the id of the run that waits; the queue of its workers.
    /// - Returns: 1, or 0 if the run has ended already.
    /// Atomic: the end of the run either wakes the other one, or the caller learns of it.
    static let awaitScript: RedisScript = RedisScript(
        name: "agent.await",
        RunLua.prelude + """
            if not live(ARGV[2]) then return 0 end
            local waiters = decode(field(run(ARGV[2]), 'waiters'))
            waiters[ARGV[3]] = ARGV[4]
            call('HSET', run(ARGV[2]), 'waiters', cjson.encode(waiters))
            return 1
            """)
}

extension AgentRuns {
    /// These runs in each partition.
    var partitions: [AgentRuns] { store.partitions.all.map(with) }

    /// These runs in the partition that has one of them, for a caller that asks about it many times.
    package func holding(_ run: String) async throws(RunError) -> AgentRuns { with(try await store.holding(run)) }

    func with(_ store: RunStore) -> AgentRuns {
        var runs: AgentRuns = self
        runs.store = store
        return runs
    }
}
