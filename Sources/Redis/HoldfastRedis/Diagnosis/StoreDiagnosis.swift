/// The state of a store, and what it promises with this set-up. Get one with ``examine(_:transport:runtime:)``.
package struct StoreDiagnosis: Sendable, Hashable, Codable {
    package struct Replica: Sendable, Hashable, Codable {
        /// `host:port`.
        package var server: String
        /// Whether it has loaded the primary's data and receives its writes.
        package var isOnline: Bool
        /// The seconds since it last answered the primary, which it does every second.
        package var lagSeconds: Int
    }

    package struct Sentinel: Sendable, Hashable, Codable {
        package var server: String
        /// The primary that it names; nil if it does not.
        package var primary: String?
        /// Why it names none.
        package var failure: String?
    }

    /// Something that endangers data or work.
    package struct Problem: Sendable, Hashable, Codable {
        /// True if the store does not work or deletes data now; false for a warning.
        package var isError: Bool
        package var what: String
        package var remedy: String
    }

    /// What happens to acknowledged writes if the primary is lost. New cases may be added; switch with a default.
    package enum Promise: String, Sendable, Hashable, Codable {
        /// Replicas have them, because the commit barrier is on.
        case replicated
        /// There are replicas but no barrier, so a failover can lose the newest.
        case asynchronous
        /// They are on the server's disk.
        case synced
        /// All but the newest are on the server's disk.
        case persisted
        /// They are only in the server's memory.
        case volatile
        /// The server does not answer, or does not tell its settings.
        case unknown
    }

    /// The server that takes writes, or the Sentinels if they name none.
    package var server: String
    /// Why it could not be examined; nil if it answered.
    package var failure: String?
    package var version: String?
    /// The server's `appendfsync`, `off` without an append-only file, or nil if it does not tell.
    package var fsync: String?
    package var replicas: [Replica] = []
    /// How many replicas must confirm; see ``RedisConfiguration/replicas``.
    package var requiredReplicas: Int
    package var sentinels: [Sentinel] = []
    /// The other primaries that have partitions; nil unless the store is a cluster.
    package var shards: [StoreDiagnosis]?
    package var promise: Promise = .unknown
    package var problems: [Problem] = []
}

extension StoreDiagnosis.Promise {
    /// The promise in words.
    package var sentence: String {
        switch self {
        case .replicated: "what was acknowledged survives the death of any one server"
        case .asynchronous: "a failover can lose writes that were acknowledged"
        case .synced: "what was acknowledged survives a crash or a power failure, but not the loss of the disk"
        case .persisted: "a crash or a power failure can lose the last seconds, and the loss of the disk everything"
        case .volatile: "a restart loses everything since the last snapshot"
        case .unknown: "it is not known what survives a failure"
        }
    }
}
