import Glibc
import HoldfastRuntime

/// The error of a local cluster. Each description says in one sentence what happened and what to do.
public enum ClusterError: Error, Sendable, Hashable, CustomStringConvertible {
    /// There is neither redis-server nor valkey-server.
    case serverNotFound(String)
    case invalidConfiguration(String)
    /// The directory, or a file in it, cannot be created, read or written.
    case directory(path: String, reason: String)
    /// Another process is using this directory.
    case inUse(path: String, by: String)
    /// Servers from an earlier `detached` start are running here, but the request needs a different start.
    case running(path: String)
    /// The cluster in this directory has a different configuration.
    case differs(path: String, what: String)
    /// No cluster was ever started in this directory.
    case noCluster(path: String)
    /// The state file is damaged.
    case unreadableState(path: String, reason: String)
    /// A server ended while it started.
    case didNotStart(member: String, reason: String, log: String)
    /// No free port was found in `tries` attempts.
    case noFreePort(tries: Int)
    /// Another task is starting or stopping the member.
    case busy(member: String)
    /// The caller's task was cancelled. No server that it started keeps running.
    case cancelled

    public var description: String {
        switch self {
        case .serverNotFound(let why):
            "\(why); install one with 'sudo apt-get install redis-server', or name one in HOLDFAST_REDIS_SERVER"
        case .invalidConfiguration(let rule):
            rule
        case .directory(let path, let reason):
            "the cluster directory '\(path)' cannot be used: \(reason); choose another with --dir"
        case .inUse(let path, let holder):
            "the cluster directory '\(path)' is in use by \(holder); stop it first or choose another with --dir"
        case .running(let path):
            "a cluster runs in '\(path)'; stop it with 'holdfast cluster down --dir \(path.shellWord)' "
                + "or choose another --dir"
        case .differs(let path, let what):
            "the cluster in '\(path)' has \(what); give the same numbers, or choose another --dir"
        case .noCluster(let path):
            "there is no cluster in '\(path)'; start one with 'holdfast cluster up --dir \(path.shellWord)'"
        case .unreadableState(let path, let reason):
            "the cluster's state file '\(path)' cannot be read (\(reason)); stop its servers and remove the file"
        case .didNotStart(let member, let reason, let log):
            "\(member) did not start: \(reason)" + (log.isEmpty ? "" : "; the end of its log:\n\(log)")
        case .noFreePort(let tries):
            "no free port was found in \(tries) attempts; free some ports below the ephemeral range"
        case .busy(let member):
            "\(member) is already being started or stopped; wait until that has ended and try again"
        case .cancelled:
            "the start was cancelled"
        }
    }

    static func text(_ errno: Int32) -> String { String(cString: strerror(errno)) }
}
