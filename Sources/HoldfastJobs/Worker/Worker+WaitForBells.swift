import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// How an idle worker waits on a cluster: with one connection for each partition, however many queues it has.
///
/// No command waits for several lists without taking an entry out, and a job must not leave its queue unclaimed. So a
/// script that pushes into an empty queue also rings the queue's bell: it puts one entry into `P:hf:bell:QUEUE`. That
/// wakes one worker. If its take leaves jobs, it rings for the next one. A bell that is lost with its worker delays
/// jobs until the next maintenance of any worker. A single store cannot use bells, because Python's `rq` rings none.
extension Worker {
    /// How long a worker that has a free slot keeps a bell before it passes it on.
    private static let bellPatience: Duration = .milliseconds(50)

    func waitForBells(in partition: WorkerPartition) async {
        let bells: [RedisArgument] = allQueues.map { RedisArgument("\(partition.keys.prefix):hf:bell:\($0)") }
        await partition.wasEmpty.wait()
        await keepWaiting(in: partition) { connection throws(RedisError) in
            try await wait(for: bells, in: partition, on: connection)
        }
    }

    private func wait(
        for bells: [RedisArgument], in partition: WorkerPartition, on connection: BlockingConnection
    ) async throws(RedisError) {
        if try await connection.send(.blpop(bells, timeout: Self.maximumBlocking)).isNull { return }
        partition.wasEmpty.reset()
        let hasFreeSlot: Bool = state.withLock { $0.machine.hasFreeSlot }
        checkQueues(in: partition)
        if hasFreeSlot, await partition.wasEmpty.wait(atMost: Self.bellPatience, partition.client.strand) { return }
        // This worker is busy. It listens again when it has found the queues empty.
        try await partition.run(JobScripts.ring, queueArguments(allQueues))
        await partition.wasEmpty.wait()
    }
}
