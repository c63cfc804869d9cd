public import HoldfastRedis
import HoldfastRuntime

/// Jobs that are counted together: RQ's `Group`. ``JobOption/group(_:)-(GroupName)`` adds a job. A job leaves the group
/// when its record expires or is deleted.
///
/// A value without resources of its own.
public struct JobGroup: Sendable {
    public let name: GroupName
    public let client: RedisClient
    public let keys: RQKeys

    fileprivate static let page = 1000
    /// How many jobs a wait looks at each time.
    private static let watched: Int = 100

    public init(_ name: GroupName, client: RedisClient, keys: RQKeys = .standard) {
        self.name = name
        self.client = client
        self.keys = keys.on(client)
    }

    /// Counts the group's jobs in each state. Takes time linear in their number, with one round trip for 1000 jobs.
    /// Also removes jobs that no longer exist, as RQ does.
    /// - Throws: ``JobsError`` with `redis`.
    public func status() async throws(JobsError) -> GroupStatus { try await look().status }

    /// The ids of the group's jobs, in no particular order.
    /// - Throws: ``JobsError`` with `redis`.
    public func members() async throws(JobsError) -> [JobID] { try await look().members.map(\.0) }

    /// Waits until no job of the group is live: each has finished, failed for good, or was stopped or canceled.
    ///
    /// The server does the waiting, on a leased connection, for one job at a time.
    /// - Returns: how the jobs ended. It does not count records that expired meanwhile.
    /// - Throws: ``JobsError`` with `timedOut`, or with `redis`, also if the caller is cancelled.
    public func wait(patience: Duration) async throws(JobsError) -> GroupStatus {
        let runtime = client.runtime
        let deadline = runtime.now.advanced(by: patience)
        while true {
            let (status, members) = try await look(until: deadline)
            if status.live == 0 { return status }
            guard runtime.now < deadline else {
                throw JobsError(.timedOut, "\(status.live) jobs of the group \(name) are still live after \(patience)")
            }
            // The whole group is read again only when these have ended, so the work does not grow with the wait.
            let live: [JobID] = members.filter { !$0.1.isFinal }.map(\.0)
            for start in stride(from: 0, to: live.count, by: Self.watched) {
                try await wait(for: Array(live[start...].prefix(Self.watched)), until: deadline)
            }
        }
    }

    /// Returns when none of the jobs is live, or at the deadline.
    private func wait(for ids: [JobID], until deadline: Instant) async throws(JobsError) {
        let runtime: any Runtime = client.runtime
        var live: [JobID] = ids
        while runtime.now < deadline {
            // Waits a second at most, because a job that is canceled ends without a result.
            let span: Duration = min(runtime.now.duration(to: deadline), .seconds(1))
            do throws(JobsError) {
                live = try await JobsError.wrapping { [live] () async throws(RedisError) in try await states(live) }
                    .filter { !$0.1.isFinal }.map(\.0)
                guard let first = live.first else { return }
                _ = try await Queue(QueueName(unchecked: "any"), client: client, keys: keys)
                    .wait(for: first, patience: span)
            } catch  where error.code == .wrongState {
                // The job waits for one that has failed. That one can still be requeued.
                try await pause(runtime, span)
            } catch {
                guard error.code == .timedOut || error.code == .noSuchJob || error.redis?.isPassing == true else {
                    throw error
                }
            }
            // A job that repeats has a result but is still live.
            try await pause(runtime, .milliseconds(50))
        }
    }

    /// Looks again while the server does not answer, until the deadline.
    private func look(
        until deadline: Instant
    ) async throws(JobsError) -> (status: GroupStatus, members: [(JobID, JobStatus)]) {
        while true {
            do { return try await look() } catch {
                guard error.redis?.isPassing == true, client.runtime.now < deadline else { throw error }
                try await pause(client.runtime, client.runtime.jitter(upTo: .milliseconds(200)))
            }
        }
    }

    private func pause(_ runtime: any Runtime, _ span: Duration) async throws(JobsError) {
        do { try await runtime.sleep(for: span) } catch {
            throw JobsError(.timedOut, "the wait for the group \(name) was cancelled")
        }
    }

    /// The names of all groups, sorted.
    /// - Throws: ``JobsError`` with `redis`.
    public static func names(_ client: RedisClient, keys: RQKeys = .standard) async throws(JobsError) -> [GroupName] {
        let names = try await JobsError.wrapping { () async throws(RedisError) in
            try await JobPartition.all(of: client, keys).gather { part throws(RedisError) in
                try await part.client.members(of: part.keys.groups)
            }
        }
        return Set(names.joined()).sorted().compactMap { try? GroupName($0) }
    }

    /// A limit or a dependency can put jobs of a group into any partition.
    private var partitions: Partitions<JobPartition> { JobPartition.all(of: client, keys) }

    private func look() async throws(JobsError) -> (status: GroupStatus, members: [(JobID, JobStatus)]) {
        let members: [(JobID, JobStatus)] = try await partitions.concurrentMap { part throws(JobsError) in
            try await part.members(of: name)
        }.flatMap(\.self)
        return (GroupStatus(members.map(\.1)), members)
    }

    private func states(_ ids: [JobID]) async throws(RedisError) -> [(JobID, JobStatus)] {
        try await partitions.concurrentMap { part throws(RedisError) in try await part.states(ids, in: name) }
            .flatMap(\.self)
    }
}

/// How many jobs of a group are in each state.
public struct GroupStatus: Sendable, Hashable {
    public let counts: [JobStatus: Int]

    init(_ states: [JobStatus]) { counts = states.reduce(into: [:]) { $0[$1, default: 0] += 1 } }

    public var total: Int { counts.values.reduce(0, +) }
    /// The jobs that have not ended.
    public var live: Int { counts.reduce(0) { $0 + ($1.key.isFinal ? 0 : $1.value) } }
    public var finished: Int { counts[.finished] ?? 0 }
    public var failed: Int { counts[.failed] ?? 0 }
}

extension JobPartition {
    fileprivate func members(of name: GroupName) async throws(JobsError) -> [(JobID, JobStatus)] {
        var members: [(JobID, JobStatus)] = []
        var seen: Set<String> = []
        do {
            var cursor = "0"
            repeat {
                let reply = try await client.send(
                    RedisCommand(
                        "SSCAN", RedisArgument(keys.group(name)), RedisArgument(cursor), "COUNT",
                        RedisArgument(JobGroup.page)
                    ).idempotent)
                let parts = reply.array ?? []
                cursor = parts.first?.text ?? "0"
                let ids = (parts.last?.array ?? []).compactMap(\.text).filter {
                    JobID.mayExist($0) && seen.insert($0).inserted
                }
                members += try await states(ids.map { JobID(unchecked: $0) }, in: name)
            } while cursor != "0"
        } catch {
            throw JobsError(error)
        }
        return members
    }

    fileprivate func states(_ ids: [JobID], in name: GroupName) async throws(RedisError) -> [(JobID, JobStatus)] {
        var states: [(JobID, JobStatus)] = []
        var gone: [RedisArgument] = []
        let statuses: [JobStatus?] = try await client.statuses(of: ids.map(\.text), keys)
        for ((id, status), fields) in zip(zip(ids, statuses), try await client.fields([.status], of: ids, keys)) {
            if fields != nil {
                states.append((id, status ?? .created))
            } else {
                gone.append(RedisArgument(id.text))
            }
        }
        if !gone.isEmpty {
            _ = try await client.send(
                RedisCommand("SREM", arguments: [RedisArgument(keys.group(name))] + gone).idempotent)
        }
        return states
    }
}
