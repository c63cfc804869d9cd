package import HoldfastAgents
package import HoldfastJobs
package import HoldfastLocks
package import HoldfastRedis

/// Tools for locks, fenced values and jobs. One object serves one host, unless it is
/// shared: the locks that are taken with its tools are
/// renewed until ``close()``.
package final class HoldfastTools: Sendable {
    /// Tells a model how the tools belong together.
    package static let instructions = """
        Use these tools when other agents, people or programs may work on the same thing at the same time.
        To change something that is shared: 1. acquire_lock with a name for the thing. 2. Do the work. 3. release_lock.
        If acquire_lock is refused, do not do the work: wait and try again, or do something else.
        To keep a small text that all of them share: acquire_lock, read_value, write_value, release_lock, all with the \
        same name.
        To let a worker do something in the background: start_job with an id for the work, then get_job.
        """

    /// Locks end so many seconds after this process was killed.
    package static var lockSeconds: Int64 { HostLocks.ttl.components.seconds }

    /// All tools whose servers were given.
    package let all: [AnyTool]
    private let locks: HostLocks?

    /// - Parameters:
    ///   - locks: For the tools of locks; nil leaves them out.
    ///   - store: For the tools of jobs, and with `locks` for those of values. It must know `JobScripts.all`.
    ///   - keys: Those of the jobs.
    ///   - isShared: Whether clients share these tools that do not know each other. Then whoever has a lock's token is
    ///     its holder, and the tools never tell a token to somebody else.
    package convenience init(
        locks cluster: LockCluster?, store: RedisClient?, keys: RQKeys = .standard, isShared: Bool = false
    ) {
        self.init(locks: cluster, store: store, keys: keys, isShared: isShared, jobs: JobGuard())
    }

    /// - Parameter jobs: The exceptions to the rule that callers reach no internal jobs.
    package init(
        locks cluster: LockCluster?, store: RedisClient?, keys: RQKeys = .standard, isShared: Bool = false,
        jobs: JobGuard
    ) {
        let locks = cluster.map { HostLocks($0) }
        self.locks = locks
        var all: [AnyTool] = []
        if let locks { all += LockTools(locks: locks, isShared: isShared).all }
        if let locks, let store { all += ValueTools(locks: locks, store: store, isShared: isShared).all }
        if let store { all += JobTools(store: store, keys: keys, jobGuard: jobs).all }
        self.all = all
    }

    /// Whether a lock that was taken with the tools is still held.
    package var holdsLocks: Bool { locks?.isEmpty == false }

    /// Releases all locks that were taken with the tools.
    package func close() async { await locks?.close() }
}

/// The parameters that several tools have.
enum Parameter {
    /// The name of a lock, or of a value and its lock.
    static func name(_ description: String) -> JSONSchema.Property {
        .required("name", .string(length: 1...LockName.maximumBytes, description: description))
    }

    static func token(_ description: String) -> JSONSchema.Property {
        .required("token", .integer(1...FencingToken.maximum.rawValue, description: description))
    }

    /// Most hosts give up a call after a minute.
    static func wait(_ description: String) -> JSONSchema.Property {
        .optional("wait_seconds", .integer(0...50, description: description, default: 2))
    }
}

extension JSONValue {
    /// An argument that its schema requires, or for which it has a default.
    func text(_ name: String) -> String { self[name]?.string ?? "" }
    func number(_ name: String) -> Int64 { self[name]?.integer ?? 0 }
}
