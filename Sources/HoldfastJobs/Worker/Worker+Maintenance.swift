import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension Worker {
    /// Repairs expired executions, moves scheduled jobs that are due into their queues, and cleans up. Any number of
    /// workers may do this at the same time.
    func maintain() async {
        // A round over thousands of limits takes long, and must not delay repairs and scheduled jobs.
        async let limits: Void = keepRefilling()
        // A burst has begun with a pass of its own.
        var hasMore: Bool = configuration.burst ? false : await maintainQueues()
        while hasMore ? !Task.isCancelled : await pauseMaintenance() {
            state.withLock { $0.machine.returnStalled(client.runtime.now) }
            // Nothing else wakes the loop for paused queues, and for those beyond the watched ones.
            checkQueues()
            hasMore = await maintainQueues()
        }
        await limits
    }

    func maintainOnce() async {
        while await maintainQueues() {}
        await maintainLimits()
    }

    private func keepRefilling() async {
        if !configuration.burst { await maintainLimits() }
        while await pauseMaintenance() { await maintainLimits() }
    }

    /// - Returns: false if the worker ends.
    private func pauseMaintenance() async -> Bool {
        try? await client.runtime.sleep(for: configuration.maintenanceInterval)
        return !Task.isCancelled
    }

    private func maintainLimits() async {
        do { try await refill() } catch { emit(.troubled(error)) }
    }

    /// The steps take turns, so that a backlog in one does not delay the others.
    private static let piecesInTurn: Int = 20

    /// - Returns: Whether a step has more to do.
    func maintainQueues() async -> Bool {
        var hasMore: Bool = false
        // A failure of one step must not skip the others.
        for step in [repair, promote, wakeDependents, settleBatches] {
            do { if try await step() { hasMore = true } } catch { emit(.troubled(error)) }
        }
        do { try await sweep() } catch { emit(.troubled(error)) }
        do { try await returnLostTakes() } catch { emit(.troubled(error)) }
        return hasMore
    }

    private func repair() async throws(RedisError) -> Bool {
        let limit = configuration.crashLimit
        let reason = JobResult.encode(
            failure: "the job failed because \(limit) of its executions ended with a worker that crashed or was frozen "
                + "longer than its lease. Find out what the job does to its workers, then requeue it")
        return try await inPieces(of: allQueues) { (queues) throws(RedisError) in
            guard try await mayRepair() else { return false }
            let arguments: [RedisArgument] = [
                prefix, RedisArgument(WorkerConfiguration.repairBatch), RedisArgument(limit), RedisArgument(reason),
            ]
            // Not with `run`, which would repeat an unsent call on the next server.
            let reply = try await call([(JobScripts.repair, arguments + queueArguments(queues))])[0].get()
            let parts = reply.array ?? []
            for recovery in parts.compactMap(Recovery.init) { emit(.recovered(recovery)) }
            emit(trouble: parts.first)
            return parts.count > 1 && parts[1].integer == 1
        }
    }

    private func mayRepair() async throws(RedisError) -> Bool {
        let server: String = try await client.serverIdentity()
        let now: Instant = client.runtime.now
        return state.withLock { $0.repairPause.allowsRepair(on: server, lease: configuration.lease, now: now) }
    }

    private func promote() async throws(RedisError) -> Bool {
        try await inPieces(of: allQueues) { (queues) throws(RedisError) in
            let reply = try await client.run(
                JobScripts.promote, keys: [],
                arguments: [prefix, RedisArgument(WorkerConfiguration.promotionBatch)] + queueArguments(queues),
                idempotent: true)
            emit(trouble: reply.array?.first)
            return reply.array?.last?.integer == 1
        }
    }

    /// Enqueues the dependents that a script has put aside, because they were too many for one call.
    private func wakeDependents() async throws(RedisError) -> Bool {
        try await client.inPieces(limit: Self.piecesInTurn) { () throws(RedisError) in try await wakeSomeDependents() }
    }

    /// Before an orderly end: if only Python's workers are left, nobody else would enqueue them.
    func wakeLastDependents() async {
        // A server that is away must not delay the end.
        guard (try? client.serverInfo()) != nil else { return }
        do {
            while state.withLock({ $0.machine.phase != .stopping }), try await wakeDependents() {}
        } catch { emit(.troubled(error)) }
    }

    /// - Returns: Whether there are more.
    func wakeSomeDependents() async throws(RedisError) -> Bool {
        let reply = try await client.run(JobScripts.wake, keys: [], arguments: [prefix, ""])
        emit(trouble: reply.array?.first)
        return (reply.array ?? []).dropFirst().first?.integer == 1
    }

    /// Enqueues the jobs of large batches whose producers have died.
    private func settleBatches() async throws(RedisError) -> Bool {
        try await client.inPieces(limit: Self.piecesInTurn) { () throws(RedisError) in try await settleSomeBatches() }
    }

    /// - Returns: Whether there are more.
    func settleSomeBatches() async throws(RedisError) -> Bool {
        let reply = try await client.run(JobScripts.settle, keys: [], arguments: [prefix, "", 0], idempotent: true)
        emit(trouble: reply.array?.first)
        return reply.array?.last?.integer == 1
    }

    private func refill() async throws(RedisError) {
        let interval = RedisArgument(max(configuration.maintenanceInterval.milliseconds * 9 / 10, 1))
        var cursor: [RedisArgument] = []
        try await client.inPieces { () throws(RedisError) in
            let reply = try await client.run(JobScripts.refill, keys: [], arguments: [prefix, interval] + cursor)
            cursor = [RedisArgument(reply.array?.last?.text ?? "0")]
            emit(trouble: reply.array?.first)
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
    func sweep() async throws(RedisError) {
        for _ in 0..<WorkerConfiguration.maximumSweeps {
            let reply = try await client.run(
                JobScripts.sweep, keys: [],
                arguments: [prefix] + WorkerConfiguration.sweepSample.map { RedisArgument($0) }, idempotent: true)
            emit(trouble: reply.array?.first)
            if reply.array?.last?.integer != 1 { return }
        }
    }

    /// Reports the error of a script that skipped a broken key and went on.
    func emit(trouble: RedisReply?) {
        if let error = error(trouble: trouble) { emit(.troubled(error)) }
    }

    func error(trouble: RedisReply?) -> RedisError? {
        guard let text = trouble?.text, !text.isEmpty else { return nil }
        let error = RedisError(.server, .answered, text, server: client.server)
        client.noticed(error)
        return error
    }
}
