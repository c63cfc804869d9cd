public import HoldfastLocks
public import HoldfastRedis
import HoldfastRuntime
public import Logging

/// Enqueues the jobs of cron entries when they are due.
///
/// You can run any number of schedulers: a tick creates one job, however many of them see it. With lock nodes they
/// elect a leader, and the others wait. If ticks were missed because no scheduler ran, one job makes up for all of
/// them. All times are those of the Redis server.
public struct CronScheduler: Sendable {
    public let table: CronTable
    private let entries: [CronEntry]
    private let locks: LockCluster?
    private let logger: Logger
    private let observe: @Sendable (CronEvent) -> Void
    private let news: NewsFilter
    /// False if the observer tells people of the events. Then the log does not repeat them.
    package var logsEvents = true

    /// The maximum time until the scheduler notices entries that others have defined.
    static let patience: Duration = .seconds(5)
    /// How many entries one round trip reads.
    static let batch = 100

    /// - Parameters:
    ///   - entries: Added to the table when the scheduler starts to run.
    ///   - locks: The lock nodes for the election of a leader.
    ///   - observe: Receives every event, in the scheduler's task. It must return quickly.
    public init(
        _ entries: [CronEntry] = [], client: RedisClient, keys: RQKeys = .standard, locks: LockCluster? = nil,
        logger: Logger = Logger(label: "holdfast.cron"), observe: @escaping @Sendable (CronEvent) -> Void = { _ in }
    ) {
        table = CronTable(client: client, keys: keys)
        self.entries = entries
        self.locks = locks
        self.logger = logger
        self.observe = observe
        news = NewsFilter(client.runtime)
    }

    /// The name of the leader's lock. Schedulers with the same key prefix share it.
    public func electionName() throws(JobsError) -> LockName {
        do { return try LockName("\(table.keys.prefix):cron") } catch {
            throw JobsError(.invalid, "the prefix \(table.keys.prefix) cannot be part of a lock's name: \(error)")
        }
    }

    /// Works until the task is cancelled. If Redis or the lock nodes fail, it waits and tries again.
    /// - Throws: ``JobsError`` with `invalid`, `unreadable`, `tooLarge` or `redis` if the given entries cannot be
    ///   defined at the start.
    public func run() async throws(JobsError) {
        for entry in entries { try await table.define(entry) }
        guard let locks else { return await work() }
        let election = Election(try electionName(), on: locks)
        while !Task.isCancelled {
            do {
                try await election.lead { _ in await work() }
            } catch {
                if Task.isCancelled { return }
                note(.troubled(String(describing: error)))
                try? await runtime.sleep(for: .milliseconds(100) + runtime.jitter(upTo: .milliseconds(400)))
            }
        }
    }

    /// Enqueues the jobs that are due now, for a test whose clock has just moved.
    package func catchUp() async throws(JobsError) {
        for partition in table.partitions.all { while try await pass(partition) == .zero {} }
    }

    private var runtime: any Runtime { table.client.runtime }

    private func work() async {
        note(.working)
        _ = await table.partitions.concurrentMap { await work(on: $0) }
    }

    private func work(on table: JobPartition) async {
        while !Task.isCancelled {
            var pause = Self.patience
            do {
                pause = try await pass(table)
            } catch {
                note(.troubled(error.message))
                pause = .milliseconds(100) + runtime.jitter(upTo: .milliseconds(400))
            }
            do { try await runtime.sleep(for: pause) } catch { return }
        }
    }

    /// Enqueues the jobs that are due. Returns how long to wait until the next pass.
    private func pass(_ table: JobPartition) async throws(JobsError) -> Duration {
        let reply = try await JobsError.wrapping { () async throws(RedisError) in
            try await table.client.run(
                JobScripts.cronDue, keys: [], arguments: [RedisArgument(table.keys.prefix), RedisArgument(Self.batch)])
        }
        guard let parts = reply.array, parts.count >= 2, let now = parts[0].text.flatMap(CronTable.time) else {
            throw JobsError(.unreadable, "the cron script answered \(reply)")
        }
        var ticks = 0
        for part in parts.dropFirst(2) {
            guard let texts = part.array?.compactMap(\.text), texts.count == 3, let due = CronTable.time(texts[1])
            else {
                continue
            }
            do {
                let entry: StoredCronEntry = try StoredCronEntry(name: texts[0], json: texts[2], due: due)
                try await tick(entry, of: table, due: due, now: now)
                ticks += 1
            } catch  where error.code == .unreadable {
                note(.unreadable(error))
            }
        }
        // Looks again immediately: there may be more, and the entries have new due times.
        if ticks > 0 { return .zero }
        guard let next = parts[1].text.flatMap(CronTable.time) else { return Self.patience }
        // One millisecond more, so that the entry is due by then.
        return min(next.duration(since: now) + .milliseconds(1), Self.patience)
    }

    private func tick(_ entry: StoredCronEntry, of table: JobPartition, due: WallTime, now: WallTime)
        async throws(JobsError)
    {
        let job = JobID(unchecked: "\(entry.name)-\(CronTable.seconds(due))")
        let postponed: WallTime? = entry.schedule.postponed(due).flatMap { $0 > now ? $0 : nil }
        let next = CronTable.seconds(postponed ?? entry.schedule.next(after: max(due, now)))
        let arguments = JobScripts.CronTick.arguments {
            switch $0 {
            case .name: RedisArgument(entry.name)
            case .entry: RedisArgument(entry.json)
            case .due: RedisArgument(CronTable.seconds(due))
            case .next: RedisArgument(next)
            case .queue: RedisArgument(entry.queue.text)
            case .job: RedisArgument(postponed == nil ? job.text : "")
            case .placement: RedisArgument(entry.placement)
            }
        }
        let call = [RedisArgument(table.keys.prefix)] + arguments + entry.fields.joined().map { RedisArgument($0) }
        let reply = try await JobsError.wrapping { () async throws(RedisError) in
            try await table.client.run(JobScripts.cronTick, keys: [], arguments: call)
        }
        switch JobReply(reply) {
        case .enqueued: note(.enqueued(entry: entry.name, job: job, due: due))
        case .live: note(.skipped(entry: entry.name, due: due))
        default: break
        }
    }

    private func note(_ event: CronEvent) {
        if logsEvents { log(event) }
        observe(event)
    }

    private func log(_ event: CronEvent) {
        switch event {
        case .working: logger.info("working")
        case .enqueued(let entry, let job, _):
            logger.info("enqueued", metadata: ["entry": "\(entry)", "job": "\(job)"])
        case .skipped(let entry, _):
            logger.warning("tick skipped, an earlier job is still live", metadata: ["entry": "\(entry)"])
        case .unreadable(let error): logger.error("\(error)")
        case .troubled(let reason): if news.isNews(reason) { logger.warning("failed, trying again: \(reason)") }
        }
    }
}
