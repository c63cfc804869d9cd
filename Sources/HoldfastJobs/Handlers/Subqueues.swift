package import HoldfastRedis

/// Parts of a queue that only some of its workers serve, because only their handlers can run those jobs.
///
/// A subqueue is named `PARENT:hf:NAME`. It is paused with its parent, and shares that one's place in a worker's order.
package protocol Subqueues: Sendable {
    var parent: QueueName { get }
    /// The subqueues to take jobs from now.
    var all: [QueueName] { get }
    /// The ones among them at which an idle worker waits.
    var watched: Set<QueueName> { get }

    /// Learns of new subqueues in one partition.
    func refresh(in partition: RedisClient) async
}
