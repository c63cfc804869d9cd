import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension Worker {
    /// Repairs expired executions, moves scheduled jobs that are due into their queues, and cleans up. Any number of
    /// workers may do this at the same time.
    func maintain(_ partition: WorkerPartition) async {
        // A round over thousands of limits takes long, and must not delay repairs and scheduled jobs.
        async let limits: Void = keepRefilling(partition)
        // A burst has begun with a pass of its own.
        var hasMore: Bool = configuration.burst ? false : await maintainQueues(in: partition)
        var round: Int = 0
        while hasMore ? !Task.isCancelled : await pauseMaintenance() {
            state.withLock { $0.machine.returnStalled(client.runtime.now) }
            loopWakeUp.signal()
            round += 1
            let maySkip: Bool = !hasMore && round % Self.idleRounds != 0
            let isIdle: Bool = maySkip ? await self.isIdle(partition) : false
            state.withLock { $0.partitions[partition.index].isIdle = isIdle }
            if isIdle { continue }
            // Nothing else wakes the loop for paused queues, and for those beyond the watched ones.
            checkQueues(in: partition)
            hasMore = await maintainQueues(in: partition)
        }
        await limits
    }

    /// An idle worker cleans up a partition once in so many rounds.
    private static let idleRounds: Int = 100

    /// Whether no job of the worker's queues waits, runs or is scheduled in a partition, and it has no limits. It takes
    /// one command.
    private func isIdle(_ partition: WorkerPartition) async -> Bool {
        guard state.withLock({ $0.partitions[partition.index].lostTakes.isEmpty }) else { return false }
        let names: RQKeys = partition.keys
        var keys: [String] = [.wakes, .batches, .staged, .limits].map { names.key($0) }
        for queue in allQueues {
            keys += [names.queue(queue), names.key(.ready, queue.text)]
            keys += [.started, .leases, .scheduled].map { names.registry($0, of: queue) }
        }
        if let absent = subqueues?.absentKey(in: partition.client) { keys.append(absent) }
        let command: RedisCommand = RedisCommand("EXISTS", arguments: keys.map { RedisArgument($0) })
        // A partition that is split could not be maintained anyway.
        return (try? await partition.client.send(command.idempotent.splitTolerant))?.integer == 0
    }

    func maintainOnce() async {
        _ = await partitions.concurrentMap { [self] partition in
            await subqueues?.refresh(in: partition.client, isIdle: false)
            while await maintainQueues(in: partition) {}
            await maintainLimits(in: partition)
        }
    }

    private func keepRefilling(_ partition: WorkerPartition) async {
        if !configuration.burst { await maintainLimits(in: partition) }
        while await pauseMaintenance() {
            if !state.withLock({ $0.partitions[partition.index].isIdle }) { await maintainLimits(in: partition) }
        }
    }

    /// - Returns: false if the worker ends.
    private func pauseMaintenance() async -> Bool {
        try? await client.runtime.sleep(for: configuration.maintenanceInterval)
        return !Task.isCancelled
    }

    private func maintainLimits(in partition: WorkerPartition) async {
        do { try await refill(partition) } catch { emit(.troubled(error)) }
    }

    /// The steps take turns, so that a backlog in one does not delay the others.
    private static let piecesInTurn: Int = 20

    /// - Returns: Whether a step has more to do.
    func maintainQueues(in partition: WorkerPartition) async -> Bool {
        var hasMore: Bool = false
        // A failure of one step must not skip the others.
        for step in [repair, promote, wakeDependents, settleBatches, reviewDependencies] {
            do { if try await step(partition) { hasMore = true } } catch { emit(.troubled(error)) }
        }
        do { try await sweep(partition) } catch { emit(.troubled(error)) }
        do { try await returnLostTakes(in: partition) } catch { emit(.troubled(error)) }
        return hasMore
    }

    private func repair(_ partition: WorkerPartition) async throws(RedisError) -> Bool {
        let limit = configuration.crashLimit
        let reason = JobResult.encode(
            failure: "the job failed because \(limit) of its executions ended with a worker that crashed or was frozen "
                + "longer than its lease. Find out what the job does to its workers, then requeue it")
        return try await inPieces(of: allQueues) { (queues) throws(RedisError) in
            guard try await mayRepair(partition) else { return false }
            let terms = JobScripts.Repair.arguments {
                switch $0 {
                case .most: RedisArgument(WorkerConfiguration.repairBatch)
                case .crashLimit: RedisArgument(limit)
                case .reason: RedisArgument(reason)
                }
            }
            let arguments = [partition.prefix] + terms
            // Not with `run`, which would repeat an unsent call on the next server.
            let reply = try await partition.call([(JobScripts.repair, arguments + queueArguments(queues))])[0].get()
            let parts = reply.array ?? []
            for recovery in parts.compactMap(Recovery.init) { emit(.recovered(recovery)) }
            emit(trouble: parts.first, in: partition)
            return parts.count > 1 && parts[1].integer == 1
        }
    }

    private func mayRepair(_ partition: WorkerPartition) async throws(RedisError) -> Bool {
        let server: String = try await partition.client.serverIdentity()
        let now: Instant = client.runtime.now
        return state.withLock {
            $0.partitions[partition.index].repairPause.allowsRepair(on: server, lease: configuration.lease, now: now)
        }
    }

    private func promote(_ partition: WorkerPartition) async throws(RedisError) -> Bool {
        try await inPieces(of: allQueues) { (queues) throws(RedisError) in
            let reply = try await partition.run(
                JobScripts.promote, [RedisArgument(WorkerConfiguration.promotionBatch)] + queueArguments(queues))
            emit(trouble: reply.array?.first, in: partition)
            return reply.array?.last?.integer == 1
        }
    }

    /// Enqueues the dependents that a script has put aside, because they were too many for one call.
    private func wakeDependents(_ partition: WorkerPartition) async throws(RedisError) -> Bool {
        try await client.inPieces(limit: Self.piecesInTurn) { () throws(RedisError) in
            try await wakeSomeDependents(in: partition)
        }
    }

    /// Before an orderly end: if only Python's workers are left, nobody else would enqueue them.
    func wakeLastDependents(in partition: WorkerPartition) async {
        // A server that is away must not delay the end.
        guard (try? partition.client.serverInfo()) != nil else { return }
        do {
            while state.withLock({ $0.machine.phase != .stopping }), try await wakeDependents(partition) {}
        } catch { emit(.troubled(error)) }
    }

    /// - Returns: Whether there are more.
    func wakeSomeDependents(in partition: WorkerPartition) async throws(RedisError) -> Bool {
        let reply = try await partition.run(JobScripts.wake, [""], idempotent: false)
        emit(trouble: reply.array?.first, in: partition)
        return (reply.array ?? []).dropFirst().first?.integer == 1
    }

    private func reviewDependencies(_ partition: WorkerPartition) async throws(RedisError) -> Bool {
        try await client.inPieces(limit: Self.piecesInTurn) { () throws(RedisError) in
            let reply = try await partition.run(JobScripts.review, [])
            emit(trouble: reply.array?.first, in: partition)
            return reply.array?.last?.integer == 1
        }
    }

    /// Enqueues the jobs of large batches whose producers have died.
    private func settleBatches(_ partition: WorkerPartition) async throws(RedisError) -> Bool {
        try await client.inPieces(limit: Self.piecesInTurn) { () throws(RedisError) in
            try await settleSomeBatches(in: partition)
        }
    }

    /// - Returns: Whether there are more.
    func settleSomeBatches(in partition: WorkerPartition) async throws(RedisError) -> Bool {
        let arguments = JobScripts.Settle.arguments {
            switch $0 {
            case .batch: ""
            case .deletes: 0
            }
        }
        let reply = try await partition.run(JobScripts.settle, arguments)
        emit(trouble: reply.array?.first, in: partition)
        return reply.array?.last?.integer == 1
    }

    private func refill(_ partition: WorkerPartition) async throws(RedisError) {
        let interval = RedisArgument(max(configuration.maintenanceInterval.milliseconds * 9 / 10, 1))
        var cursor: [RedisArgument] = []
        try await client.inPieces { () throws(RedisError) in
            let reply = try await partition.run(JobScripts.refill, [interval] + cursor, idempotent: false)
            cursor = [RedisArgument(reply.array?.last?.text ?? "0")]
            emit(trouble: reply.array?.first, in: partition)
            return reply.array?.dropFirst().first?.integer == 1
        }
    }

    /// Repeats `piece` for some of the queues at a time, for one turn.
    /// - Returns: Whether there is more to do.
    private func inPieces(
        of queues: [QueueName], _ piece: ([QueueName]) async throws(RedisError) -> Bool
    ) async throws(RedisError) -> Bool {
        var hasMore: Bool = false
        for start in stride(from: 0, to: queues.count, by: WorkerConfiguration.maintainedQueues) {
            let some = Array(queues[start..<min(start + WorkerConfiguration.maintainedQueues, queues.count)])
            let isCut: Bool = try await client.inPieces(limit: Self.piecesInTurn) { () throws(RedisError) in
                try await piece(some)
            }
            if isCut { hasMore = true }
        }
        return hasMore
    }

    /// Repeats the sweep while it finds much to remove. So it keeps up with producers that use many keys only once, and
    /// costs next to nothing otherwise.
    func sweep(_ partition: WorkerPartition) async throws(RedisError) {
        for _ in 0..<WorkerConfiguration.maximumSweeps {
            let reply = try await partition.run(
                JobScripts.sweep, JobScripts.Sweep.arguments { RedisArgument(WorkerConfiguration.sweepSample(of: $0)) })
            emit(trouble: reply.array?.first, in: partition)
            if reply.array?.last?.integer != 1 { return }
        }
    }
}
