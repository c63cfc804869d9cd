import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// How an idle worker waits on a cluster: with one connection for each partition, however many queues it has.
///
/// No command waits for several lists without taking an entry out, and a job must not leave its queue unclaimed. So a
/// script that pushes into an empty queue also rings the queue's bell: it puts one entry into `P:hf:bell:QUEUE`. That
/// wakes one worker. If its take leaves jobs, it rings for the next one. A bell that is lost with its worker delays
/// jobs until the next maintenance of any worker. On a single store only ``Subqueues`` have bells, because Python's
/// `rq` rings none.
extension Worker {
    /// How long a worker that has a free slot keeps a bell before it passes it on.
    private static let bellPatience: Duration = .milliseconds(50)

    /// - Parameter wasEmpty: Signalled when a take has found the queues empty.
    func waitForBells(of queues: [QueueName], in partition: WorkerPartition, _ wasEmpty: WakeUp) async {
        await wasEmpty.wait()
        await keepWaiting(in: partition) { connection throws(RedisError) in
            try await wait(at: queues, in: partition, wasEmpty, on: connection)
        }
    }

    private func wait(
        at queues: [QueueName], in partition: WorkerPartition, _ wasEmpty: WakeUp, on connection: BlockingConnection
    ) async throws(RedisError) {
        let bells: [RedisArgument] = queues.map { RedisArgument(partition.keys.key(.bell, $0.text)) }
        if try await connection.send(.blpop(bells, timeout: Self.maximumBlocking).splitTolerant).isNull { return }
        wasEmpty.reset()
        let hasFreeSlot: Bool = state.withLock { $0.machine.hasFreeSlot }
        checkQueues(in: partition)
        if hasFreeSlot, await wasEmpty.wait(atMost: Self.bellPatience, partition.client.strand) { return }
        // This worker is busy. It listens again when it has found the queues empty.
        try await partition.run(JobScripts.ring, queueArguments(queues))
        await wasEmpty.wait()
    }
}
