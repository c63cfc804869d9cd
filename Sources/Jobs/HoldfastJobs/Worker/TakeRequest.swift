import HoldfastRedis
import HoldfastRuntime

/// One call of ``JobScripts/take``.
struct TakeRequest {
    /// 24 hexadecimal digits that no other take has. The ids of its executions begin with them.
    let digits: String
    /// This machine's time before the request was sent. The leases of the jobs count from then.
    let sentAt: Instant
    let lease: Duration
    /// After this time the server has run the take, or never will.
    let latest: Instant
    let arguments: [RedisArgument]
    /// The index of a ``WorkerPartition``.
    var partition: Int = 0

    /// Whether the server runs it later, when a queue gets a job.
    var isDelayed: Bool { latest > sentAt }

    /// A take without a reply. The server may have claimed jobs for it, or may still do so before `until`.
    struct Lost: Hashable {
        let digits: String
        let until: Instant
    }
}
