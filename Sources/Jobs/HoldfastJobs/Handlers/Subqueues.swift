package import HoldfastRedis

/// Parts of a queue that only some of its workers serve, because only their handlers can run those jobs.
///
/// A subqueue is named `PARENT:hf:NAME`. It is paused with its parent, and shares that one's place in a worker's order.
///
/// A lane, `PARENT:hf:@NAME`, is a subqueue that lets one worker take scheduled jobs of the parent before their time.
/// They remain jobs of the parent, so the other workers get and repair them without knowing of the lane.
package protocol Subqueues: Sendable {
    var parent: QueueName { get }
    /// The subqueues to take jobs from now.
    var all: [QueueName] { get }
    /// The ones among them at which an idle worker waits.
    var watched: Set<QueueName> { get }

    /// A key that appears with the first subqueue of a partition. Nil if it may have one.
    func absentKey(in partition: RedisClient) -> String?
    /// Learns of new subqueues in one partition.
    /// - Parameter isIdle: Whether the worker has just found neither a job nor the ``absentKey(in:)``.
    func refresh(in partition: RedisClient, isIdle: Bool) async
    /// Runs beside a worker that waits for jobs, until its task is cancelled.
    func workerIsWaiting() async
    /// Is called when the worker has ended its last job.
    func workerHasStopped() async
}
