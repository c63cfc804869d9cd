import HoldfastRedis
import HoldfastRuntime

/// A queue at which an idle worker waits for jobs.
struct WatchedQueue {
    let name: QueueName
    let key: RedisArgument
    /// Signalled when a take has found the queue empty.
    let wasEmpty = WakeUp()

    init(_ name: QueueName, _ keys: RQKeys) {
        self.name = name
        key = RedisArgument(keys.queue(name))
    }
}
