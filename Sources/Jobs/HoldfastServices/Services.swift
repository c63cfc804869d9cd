public import HoldfastJobs
public import HoldfastLocks
public import HoldfastRedis
public import ServiceLifecycle

/// Runs a worker in a `ServiceGroup` of
/// [swift-service-lifecycle](https://github.com/swift-server/swift-service-lifecycle).
///
/// There is a service for everything else in Holdfast that runs as long as a server does:
///
///     let group = ServiceGroup(
///         services: [
///             RedisClientService(client),
///             LockClusterService(locks),
///             ElectionService(election) { leadership in try await sendReminders(leadership.term) },
///             CronSchedulerService(scheduler),
///             worker,
///         ],
///         gracefulShutdownSignals: [.sigterm])
///     try await group.run()
///
/// The group shuts its services down in reverse order, one after the other. So list clients before the services that
/// use them: then they close last.
///
/// A graceful shutdown is a `Worker.shutdown()`: the worker stops taking jobs and gives the running ones
/// `WorkerConfiguration.grace` to finish. After that it cancels them and gives them back to their queues. If the
/// group is cancelled, the worker gives its jobs back at once.
extension Worker: Service {
    // The worker's own `run()` cannot hear of the shutdown, because its module does not depend on the package.
    @_implements(Service,run())
    public func runAsService() async throws {
        let work: () async throws(JobsError) -> Void = run
        try await withGracefulShutdownHandler(operation: work) { self.shutdown() }
    }
}

/// A worker as a service, which it also is by itself.
public struct WorkerService: Service {
    private let worker: Worker

    public init(_ worker: Worker) { self.worker = worker }

    public func run() async throws { try await worker.runAsService() }
}

/// Runs a cron scheduler in a `ServiceGroup`. If the scheduler is the elected leader, it resigns at the shutdown.
public struct CronSchedulerService: Service {
    private let scheduler: CronScheduler

    public init(_ scheduler: CronScheduler) { self.scheduler = scheduler }

    public func run() async throws {
        try await runUntilShutdown { [scheduler] in try await scheduler.run() }
    }
}

/// Takes part in an election in a `ServiceGroup`, and runs `body` while it leads.
///
/// If the leadership is lost, the service cancels `body` and campaigns again. A shutdown cancels the campaign or
/// `body`. When `body` has returned, the service resigns, so that another candidate can lead at once.
public struct ElectionService: Service {
    private let election: Election
    private let candidate: String?
    private let body: @Sendable (Leadership) async throws -> Void

    /// - Parameters:
    ///   - candidate: The name that observers of the election see. Nil for the label of the lock cluster.
    ///   - body: The work of the leader. The service ends when `body` returns or throws. Errors after the begin of a
    ///     shutdown are ignored, because they usually come from the cancellation.
    public init(
        _ election: Election, as candidate: String? = nil, body: @escaping @Sendable (Leadership) async throws -> Void
    ) {
        self.election = election
        self.candidate = candidate
        self.body = body
    }

    public func run() async throws {
        try await runUntilShutdown { [election, candidate, body] in
            try await election.lead(as: candidate, campaignAgain: true, body)
        }
    }
}

/// Closes a Redis client at the shutdown of a `ServiceGroup`. List it before the services that use the client.
///
/// If the group is cancelled, the client stays open, because a cancelled worker still needs it to give its jobs back.
/// The connections end when the client is released.
public struct RedisClientService: Service {
    private let client: RedisClient

    public init(_ client: RedisClient) { self.client = client }

    public func run() async throws {
        do { try await gracefulShutdown() } catch { return }
        await client.close()
    }
}

/// Closes a lock cluster at the shutdown of a `ServiceGroup`. List it before the services that use its locks.
///
/// If the group is cancelled, the connections stay open, because cancelled services still need them to release their
/// locks. They end when the lock cluster is released.
public struct LockClusterService: Service {
    private let locks: LockCluster

    public init(_ locks: LockCluster) { self.locks = locks }

    public func run() async throws {
        do { try await gracefulShutdown() } catch { return }
        await locks.close()
    }
}

/// Runs `body` until it returns, or cancels it at the shutdown.
private func runUntilShutdown(_ body: @escaping @Sendable () async throws -> Void) async throws {
    do {
        try await cancelWhenGracefulShutdown(body)
    } catch {
        // The shutdown has caused this error. If it were thrown, the group would cancel the other services.
        if Task.isCancelled || Task.isShuttingDownGracefully { return }
        throw error
    }
}
