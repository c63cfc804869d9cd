public import HoldfastRuntime
public import HoldfastValues

/// A tool throws this when its result comes later. A durable run then waits without a worker. Other runs cannot wait,
/// so for them the outcome of the call is unknown.
public enum ToolWait: Error, Sendable, Hashable {
    /// Call the tool again at this time, with the next attempt's number and the same key. The reason is for people.
    ///
    /// This says that the call has had no effect yet, so the wait may be longer than the lifetime of its key.
    case until(WallTime, because: String? = nil)
    /// The result is the result of a job.
    case job(JobID, queue: QueueName)
    /// The result is the answer of another run.
    case run(String)
}

/// A tool throws this when the other side asks for another attempt at some time, and may have acted on this one.
package struct RetryRequest: Error {
    let time: WallTime
    package let reason: String

    package init(at time: WallTime, because reason: String) { (self.time, self.reason) = (time, reason) }
}
