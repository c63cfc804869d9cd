/// The names of RQ's keys, and of the few that Holdfast adds.
///
/// All of them must be on one Redis node, because the scripts build key names from ids that they find in lists. With a
/// client of a Redis Cluster, queues and workers put the hash tag of its partition before the prefix.
public struct RQKeys: Sendable, Hashable {
    /// `rq`, unless Python's side uses another prefix (RQ 3.0: environment variable `RQ_KEY_PREFIX`).
    public let prefix: String

    public static let standard = RQKeys(unchecked: "rq")

    /// - Throws: ``JobsError`` with `invalid` unless `prefix` has 1 to 256 characters of `[A-Za-z0-9_.:/{}-]`, as in
    ///   RQ.
    public init(prefix: String) throws(JobsError) {
        let allowed = Set("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.:/{}-")
        guard (1...256).contains(prefix.count), prefix.allSatisfy(allowed.contains) else {
            throw JobsError(.invalid, "\"\(prefix.prefix(80))\" is not a key prefix: use letters, digits and _.:/{}-")
        }
        self.prefix = prefix
    }

    init(unchecked prefix: String) { self.prefix = prefix }

    /// A key, with a name for each `*`. With fewer names, it is the beginning of such keys.
    package func key(_ key: JobKey, _ names: String...) -> String { prefix + key.text(names) }

    public var queues: String { key(.queues) }
    public var workers: String { key(.workers) }
    public var suspended: String { key(.suspended) }

    /// Holdfast's own: exists while a queue is paused.
    public func paused(_ name: QueueName) -> String { key(.paused, name.text) }
    /// The channel on which a worker receives RQ's commands.
    public func pubsub(_ worker: String) -> String { key(.pubsub, worker) }

    public var groups: String { key(.groups) }
    /// Holdfast's own: the job that has each unique key.
    var unique: String { key(.unique) }

    /// Holdfast's own: how many ended jobs a queue keeps.
    func retained(_ name: QueueName) -> String { key(.retained, name.text) }
    public func group(_ name: GroupName) -> String { key(.group, name.text) }
    public func queue(_ name: QueueName) -> String { key(.queue, name.text) }
    public func job(_ id: JobID) -> String { key(.job, id.text) }
    public func results(_ id: JobID) -> String { key(.results, id.text) }
    func executions(_ id: JobID) -> String { key(.executions, id.text) }
    public func worker(_ name: String) -> String { key(.worker, name) }
    /// Holdfast's own: the executions that a worker has claimed, as `job:execution`. RQ's set has those that were
    /// renewed.
    public func claims(_ worker: String) -> String { key(.claims, worker) }
    public func workers(of queue: QueueName) -> String { key(.queueWorkers, queue.text) }

    /// The sorted set of a queue's jobs in one state.
    public func registry(_ registry: Registry, of queue: QueueName) -> String {
        key(.registry, registry.rawValue, queue.text)
    }

    public enum Registry: String, Sendable, Hashable, CaseIterable {
        /// Running executions, as `job:execution`. The score is the second after which RQ's maintenance gives the
        /// execution up.
        case started = "wip"
        /// Holdfast's own: running executions. The score is the exact end of the lease.
        case leases = "lease"
        case finished, failed, deferred, scheduled, canceled
    }
}
