import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension Worker {
    /// Works until ``shutdown()``, or in burst mode until there is nothing to do.
    ///
    /// When it returns, every handler has ended. A handler that ignores its cancellation therefore delays the return.
    /// It does not delay its job, which returns to its queue after ``WorkerConfiguration/unwinding``.
    ///
    /// Cancelling the calling task is an immediate shutdown. The worker still records outcomes and returns jobs.
    /// - Throws: ``JobsError`` with `redis` when the server cannot be reached at the start; the worker waits until
    ///   later failures of the server are over. With `nameInUse` when a live worker has this name. That can also happen
    ///   later: the worker's record was gone, because it was frozen or the server has lost its data, and another worker
    ///   has taken the name. The worker then shuts down immediately.
    /// - Precondition: called once.
    public func run() async throws(JobsError) {
        let isFirst = state.withLock { state in
            defer { state.hasRun = true }
            return !state.hasRun
        }
        precondition(isFirst, "a worker runs once; make a new one")
        try await checkLockNodes()
        holdLivenessLock()
        defer { state.withLock { $0.livenessLock.take() }?.release() }
        // A dead worker may have had this one's name.
        _ = await endLeasesOfDeadWorkers()
        try await register()
        ChaosProbe.current?.serve(lease: configuration.lease)
        emit(.started(name: name))
        state.withLock { $0.machine.idleSince = client.runtime.now }
        await withTaskCancellationHandler {
            // A cancelled worker must still record outcomes and return jobs.
            try? await client.runtime.shielded { await self.work() }
        } onCancel: {
            shutdown(atOnce: true)
        }
        emit(.stopped)
        if state.withLock({ $0.isReplaced }) {
            throw JobsError(
                .nameInUse,
                "another worker registered as \(name) while this one did not respond. This worker has returned its "
                    + "jobs and stopped. Give each worker its own name, or none")
        }
    }

    /// Works as long as `body` runs, and then shuts down in order. If the worker fails, `body` is cancelled.
    package func run<Value: Sendable>(
        while body: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        try await withThrowingTaskGroup(of: Value?.self) { group in
            group.addTask {
                try await self.run()
                return nil
            }
            group.addTask {
                defer { self.shutdown() }
                return try await body()
            }
            var value: Value?
            while let next = try await group.next() { value = next ?? value }
            guard let value else { throw CancellationError() }
            return value
        }
    }

    private func work() async {
        await withTaskGroup(of: Void.self) { services in
            for partition in partitions {
                services.addTask { await self.renewLeases(in: partition) }
                services.addTask { await self.sendHeartbeats(to: partition) }
                services.addTask { await partition.metaWriter.run() }
            }
            services.addTask { await self.obeyCommands() }
            services.addTask { await self.takeOverFromDeadWorkers() }
            services.addTask { await self.waitForJobs() }
            services.addTask { await self.watchDeadlines() }
            // Otherwise a burst finds its queues empty before the jobs that are due have entered them.
            if configuration.burst { await maintainOnce() }
            for partition in partitions { services.addTask { await self.maintain(partition) } }
            await withDiscardingTaskGroup { runners in await loop(&runners) }
            _ = await partitions.concurrentMap { await self.wakeLastDependents(in: $0) }
            services.cancelAll()
        }
        // A blocking take can bring jobs after the loop has ended. The second loop returns them to their queues.
        shutdown(atOnce: true)
        await withDiscardingTaskGroup { runners in await loop(&runners) }
        _ = await partitions.concurrentMap { await self.deregister(from: $0) }
        await subqueues?.workerHasStopped()
    }

    /// Does what the state machine says.
    ///
    /// One round trip at a time for each partition: all outcomes of jobs that end meanwhile share the next one, which
    /// also takes the next jobs. So batches grow when round trips take longer.
    private func loop(_ runners: inout DiscardingTaskGroup) async {
        let runtime = client.runtime
        while true {
            let now = runtime.now
            let (start, step, events, revoked) = state.withLock {
                ($0.machine.start(now), $0.machine.step(now), $0.machine.takePendingEvents(), $0.machine.takeRevoked())
            }
            for event in events { emit(event) }
            for (runner, execution) in start.started {
                runners.addTask { await self.runHandlers(on: runner, first: execution) }
            }
            if start.isDeadlineEarlier { timerWakeUp.signal() }
            for (index, executions) in Dictionary(grouping: revoked, by: \.partition) {
                await perform(in: &runners) { await self.releaseLimits(of: executions, in: self.partitions[index]) }
            }
            switch step {
            case .end: return
            case .wait(let deadline): await loopWakeUp.wait(until: deadline, runtime)
            case .roundTrip(let completions, let count, let index):
                await perform(in: &runners) { await self.exchange(completions, count, with: self.partitions[index]) }
            }
        }
    }

    /// With several partitions the loop does not wait for one of them, because its shard may be failing over.
    private func perform(in tasks: inout DiscardingTaskGroup, _ work: @escaping @Sendable () async -> Void) async {
        guard partitions.count > 1 else { return await work() }
        tasks.addTask {
            await work()
            self.loopWakeUp.signal()
        }
    }

    private func exchange(_ completions: [Completion], _ count: Int, with partition: WorkerPartition) async {
        let isAway: Bool = partitions.count > 1 && completions.isEmpty && (try? partition.client.serverInfo()) == nil
        let failure: RedisError? =
            isAway
            ? await reconnect(to: partition) : await roundTrip(to: partition, recording: completions, taking: count)
        state.withLock { $0.partitions[partition.index].roundTripFailure = failure }
        if let failure {
            emit(.troubled(failure))
            passTurn(of: partition)
            try? await client.runtime.sleep(for: .milliseconds(20) + client.runtime.jitter(upTo: .milliseconds(250)))
        }
        state.withLock { $0.machine.turns.roundTripEnded(in: partition.index) }
    }

    /// Waits briefly for a partition's connection. A take would wait for a whole failover, and delay a shutdown.
    private func reconnect(to partition: WorkerPartition) async -> RedisError? {
        passTurn(of: partition)
        do { try await partition.client.ready(within: .seconds(1)) } catch { return error }
        return nil
    }

    private func passTurn(of partition: WorkerPartition) {
        state.withLock { $0.machine.turns.takeEnded(in: partition.index) }
        loopWakeUp.signal()
    }
}
