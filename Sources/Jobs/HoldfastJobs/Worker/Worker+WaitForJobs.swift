import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension Worker {
    /// The longest time that the server blocks before it answers. So the worker notices a dead connection, and a take
    /// that a frozen worker has sent is over after this time.
    static let maximumBlocking: Duration = .seconds(5)

    /// Waits at the queues for jobs until a shutdown is requested. Then running jobs have their grace time.
    func waitForJobs() async {
        let isDraining = await withTaskGroup(of: Void.self) { group in
            for queue in watchedQueues { group.addTask { await self.waitForJobs(in: queue) } }
            for partition in partitions where !configuration.burst && client.configuration.partition != nil {
                group.addTask {
                    await self.waitForBells(of: self.followUpQueues + self.queues, in: partition, partition.wasEmpty)
                }
            }
            if let subqueues, !configuration.burst {
                for partition in partitions { group.addTask { await self.watch(subqueues, in: partition) } }
                group.addTask { await subqueues.workerIsWaiting() }
            }
            defer { group.cancelAll() }
            return await drainRequest.value { drainRequest.resolve(false) }
        }
        guard isDraining else { return }
        do { try await client.runtime.sleep(for: configuration.grace) } catch { return }
        shutdown(atOnce: true)
    }

    private func waitForJobs(in queue: WatchedQueue) async {
        await queue.wasEmpty.wait()
        await keepWaiting(in: partitions[0]) { connection throws(RedisError) in
            try await takeNextJobs(of: queue, on: connection)
        }
    }

    /// Repeats a blocking command until the task is cancelled. While it fails, the worker polls.
    func keepWaiting(
        in partition: WorkerPartition, _ wait: @Sendable (BlockingConnection) async throws(RedisError) -> Void
    ) async {
        while !Task.isCancelled {
            do {
                try await partition.client.withBlockingConnection { connection in
                    while !Task.isCancelled { try await wait(connection) }
                }
            } catch {
                // The loop reports what its own commands meet. But a server that is full, or an ACL, may refuse only
                // the blocking command.
                if let error = error as? RedisError, ["OOM", "NOPERM"].contains(error.serverPrefix) {
                    emit(.troubled(error))
                }
                try? await client.runtime.sleep(for: client.runtime.jitter(upTo: .milliseconds(500)))
                checkQueues(in: partition)
            }
        }
    }

    /// Waits until a queue has a job, and takes it without another round trip.
    ///
    /// `BLMOVE q q LEFT LEFT` moves the head onto its own place: it returns when the queue has an entry, and changes
    /// nothing. The take is sent right behind it, so the server runs the take before it answers any client.
    ///
    /// The leases of the jobs count from when the take was sent, as for any take. So a worker that was frozen meanwhile
    /// finds the leases expired, and does not start the jobs.
    private func takeNextJobs(
        of queue: WatchedQueue, on connection: BlockingConnection
    ) async throws(RedisError) {
        let timeout = min(Self.maximumBlocking, configuration.lease / 3)
        let count = state.withLock { $0.machine.maximumDelayedTake }
        let request = takeRequest(count, from: partitions[0], delay: timeout)
        let (move, answer) = try await connection.send(
            .blmove(queue.key, queue.key, from: .left, to: .left, timeout: timeout),
            then: JobScripts.take.command(keys: [], arguments: request.arguments))
        // Earlier signals are out of date. Only a take from now on may make this task wait at the queue again.
        queue.wasEmpty.reset()
        do {
            if try receive(answer, of: request) { loopWakeUp.signal() } else { checkQueues(in: partitions[0]) }
        } catch  where error.outcome == .answered {
            // The loop takes again, and reports the error and pauses if it lasts.
            checkQueues(in: partitions[0])
        }
        _ = try move.get()
        await queue.wasEmpty.wait()
    }
}
