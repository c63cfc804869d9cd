package import HoldfastRedis

// Where a queue that RQ shares behaves differently:
//
// - If Python enqueues the id of a failed job again, the id stays in RQ's registry of failed jobs. Holdfast's lists
//   leave it out, but `holdfast info` and the dashboard still count it. Once the new job has finished,
//   `holdfast failed requeue QUEUE --all` removes the entry. If the new job fails in another queue, it is listed under
//   both queues.
// - A repeated job is not listed as finished between its executions; RQ lists it as finished and as scheduled. The
//   results are in its result stream. As in RQ, retries that one execution has used are not available to the next.
// - `job.get_executions()` and `worker.get_current_job_id()` show a Holdfast worker's execution only after the worker
//   has first renewed the job's lease, some seconds after the start.
// - Python can cancel a job that is running. The job is then not run again, and jobs that wait for it stay deferred.
//   Its current execution may still finish. Holdfast's own `holdfast job cancel` refuses a running job; use
//   `holdfast job stop` to end one.

/// The Redis keys of jobs, behind the prefix of `RQKeys`. Each `*` stands for a name. The keys with `hf` are
/// Holdfast's own, and so are `paused` and `claims`. `RQKeys.Registry` has the sorted sets of a queue.
///
/// RQ's keys never change. A change of Holdfast's own needs a migration; see `StoreFormat`.
package enum JobKey: String, Sendable, CaseIterable {
    /// A hash of ``JobRecordField``.
    case job = ":job:*"
    /// The sets of the jobs that wait for a job, and of those for which it waits.
    case dependents = ":job:*:dependents"
    case dependencies = ":job::*:dependencies"
    /// See `Lua.readers`.
    case readers = ":hf:readers:*"
    case passed = ":hf:passed:*"
    case awaited = ":hf:awaited"
    /// A stream of ``ResultField``.
    case results = ":results:*"
    /// The executions of a job. The score is the second after which RQ's maintenance gives the execution up.
    case executions = ":executions:*"
    /// For `job:execution`, a hash of ``ExecutionField``.
    case execution = ":execution:*"

    /// The set of the keys of all queues.
    case queues = ":queues"
    case queue = ":queue:*"
    /// For the name of a registry and a queue.
    case registry = ":*:*"
    /// The jobs whose dependencies are met, which a Python worker has yet to enqueue.
    case ready = ":ready:*"
    /// These exist under `rq suspend`, while a queue is paused, and while Python's scheduler works on it.
    case suspended = ":suspended"
    case paused = ":paused:*"
    case schedulerLock = ":scheduler-lock:*"
    /// The list on which the idle workers of a queue wait.
    case bell = ":hf:bell:*"
    /// The last job of each name in a queue; see `Lua.takeTurn`.
    case turns = ":hf:turns:*"
    /// How many ended jobs a queue keeps, by their status; and for a status and a queue, these jobs.
    case retained = ":hf:keep:*"
    case ended = ":hf:ended:*:*"
    /// The canceled jobs of a queue, by the second after which their records are gone.
    case expiring = ":hf:expiring:*"

    /// The sets of the keys of all workers, and of those of a queue.
    case workers = ":workers"
    case queueWorkers = ":workers:*"
    /// A hash of ``WorkerField``.
    case worker = ":worker:*"
    /// The executions that a worker has claimed, and those that it has renewed, as `job:execution`.
    case claims = ":claims:*"
    case workerExecutions = ":worker:*:executions"
    /// The jobs of dead workers, by the time at which their leases would have ended; see `JobScripts.forfeit`.
    case forfeited = ":hf:forfeited"
    /// The last executions of a worker whose records are deleted.
    case completed = ":completed:*"
    /// The channel on which a worker receives RQ's commands.
    case pubsub = ":pubsub:*"
    /// See `Lua.suspects`.
    case suspect = ":hf:suspect:*"
    case postponed = ":hf:postponed:*"

    case groups = ":groups"
    case group = ":group:*"
    /// The job that has each unique key.
    case unique = ":hf:unique"
    /// The functions that only guarded producers may enqueue.
    case guarded = ":hf:guarded"
    /// For the digest of an id that a caller has chosen, the digest of its job's call; see `Lua.create`.
    case used = ":hf:used:*"
    /// For a kind and an id; see `IDReservation`.
    case reserved = ":hf:reserved:*:*"

    /// See `Lua.limits`. `limit` is a hash of ``LimitField``.
    case limits = ":rl-keys"
    case limit = ":rl:*"
    case allowed = ":rl:*:allowed"
    case rateLimited = ":rl:*:rate_limited"
    case bucket = ":hf:due:*"
    case starts = ":hf:starts:*"
    /// It exists for a while after a round of `JobScripts.refill` has begun.
    case refill = ":hf:refill"

    /// See `JobScripts.stage`.
    case batch = ":hf:batch:*"
    case staged = ":hf:staged"
    case batches = ":hf:batches"

    /// The entries of dependents that were put aside, and those of one failed job; see `Lua.wake`.
    case wakes = ":hf:wakes"
    case jobWakes = ":hf:wakes:*"
    /// For such an entry, its dependents, and the count of those that were worked off.
    case wake = ":hf:wake:*"
    case woken = ":hf:woken:*"

    /// The cron entries, their next times, and the paused ones.
    case cron = ":hf:cron"
    case cronTimes = ":hf:cron:next"
    case cronPaused = ":hf:cron:paused"
    /// RQ's history: the last tick of each entry, and the jobs of one entry.
    case cronJobs = ":cron_jobs"
    case cronHistory = ":cron_job:*:jobs"

    /// The number of the data's format; see `StoreFormat`.
    case format = ":hf:format"
    /// See `Lua.passMemoryLimit`. Scripts delete `nothing` to find out whether they may write.
    case full = ":hf:full"
    case nothing = ":hf:nothing"
    /// The microseconds that a `TestClock` has skipped.
    case skipped = ":hf:skipped"

    /// The key behind the prefix. Without a name for a `*`, it ends there, as the beginning of such keys.
    package func text(_ names: [String]) -> String {
        let parts = rawValue.utf8.split(separator: UInt8(ascii: "*"), omittingEmptySubsequences: false)
        var text = String(Substring(parts[0]))
        for (name, part) in zip(names, parts.dropFirst()) { text += name + Substring(part) }
        return text
    }

    /// The names of these keys and of the registries in Lua, for a script that has the prefix in `P`.
    ///
    /// | written | code |
    /// |---|---|
    /// | `$key.dependents(id)` | `P .. ':job:' .. id .. ':dependents'` |
    /// | `$bare.job(id)`, without the prefix and its colon | `'job:' .. id` |
    /// | `$head.job`, to compute it once for many keys | `':job:'` |
    /// | `$tail.dependents`, to append it to a key at hand | `':dependents'` |
    /// | `$registry.wip` | `'wip'` |
    package static func luaNames(registries: [String]) -> LuaNames {
        let own = allCases.map { ("\($0)", $0.rawValue) } + registries.map { ($0, registry.text([$0, "*"])) }
        let patterns = Dictionary(uniqueKeysWithValues: own)
        let keys = LuaNames.group("key") { name, values in
            patterns[name].flatMap { lua($0[...], values) }.map { "P .. " + $0 }
        }
        let bare = LuaNames.group("bare") { name, values in patterns[name].flatMap { lua($0.dropFirst(), values) } }
        let heads = LuaNames.group("head") { name, _ in patterns[name].map { "'\($0.prefix { $0 != "*" })'" } }
        let tails = LuaNames.group("tail") { name, _ in patterns[name]?.split(separator: ":").last.map { "':\($0)'" } }
        let names = Dictionary(uniqueKeysWithValues: (registries + ["\(ready)"]).map { ($0, LuaNames.quoted($0)) })
        return keys + bare + heads + tails + .constants("registry", names)
    }

    /// Nil unless there is one expression for each `*`.
    private static func lua(_ pattern: Substring, _ expressions: [String]) -> String? {
        let parts = pattern.utf8.split(separator: UInt8(ascii: "*"), omittingEmptySubsequences: false)
        guard parts.count == expressions.count + 1 else { return nil }
        var code = "'\(Substring(parts[0]))'"
        for (expression, part) in zip(expressions, parts.dropFirst()) {
            code += " .. \(expression)" + (part.isEmpty ? "" : " .. '\(Substring(part))'")
        }
        return code
    }
}
