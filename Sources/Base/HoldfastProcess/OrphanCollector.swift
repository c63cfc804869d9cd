import CProcess
import Glibc

/// Collects ended processes that became children of this process because their own parent had ended first. That happens
/// to the first process of a container and to a subreaper (prctl(2)). Without the collection, zombies would accumulate
/// until no new process can be started. Processes that this process has started itself are left to their
/// `ChildProcess`.
public final class OrphanCollector: Sendable {
    private let handler: SignalHandler

    /// Returns nil when orphans go to another process.
    ///
    /// - Precondition: Every child of this process is a `ChildProcess`.
    /// - Throws: `ProcessError.system` when another handler catches SIGCHLD.
    public init?() throws(ProcessError) {
        guard cprocess_adopts_orphans() else { return nil }
        handler = try SignalHandler(Signal(rawValue: SIGCHLD)) { ProcessThread.shared.collectOrphans() }
    }
}
