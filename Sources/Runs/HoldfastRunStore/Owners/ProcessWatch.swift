import Foundation
import HoldfastProcess

/// Names processes for the journal, and proves that one has ended. A lease that has lapsed proves no such thing,
/// because a paused process can still send.
package struct ProcessWatch: Sendable {
    /// The name of this process. Nil if it has none that another process could check.
    package var own: String?
    /// False also if nothing is known, as for a process on another machine or in another container.
    package var hasEnded: @Sendable (String) -> Bool

    package static let live: ProcessWatch = ProcessWatch(own: name(of: getpid()), hasEnded: { isGone($0) })

    /// The name of this process's parent, if that has this id.
    package static func name(ofParent pid: Int64) -> String? {
        guard pid == getppid(), let name = name(of: getppid()) else { return nil }
        // The parent may have ended meanwhile, and left its id to another process.
        return pid == getppid() ? name : nil
    }

    static func name(of pid: Int32) -> String? {
        guard let scope, let identity = ProcessIdentity(pid: pid) else { return nil }
        return "\(scope) \(pid) \(identity.startTicks)"
    }

    /// Ids and start times mean the same only within one boot, one namespace of ids, and one of time.
    private static let scope: String? = {
        func link(_ path: String) -> String? { try? FileManager.default.destinationOfSymbolicLink(atPath: path) }
        // Otherwise /proc shows the ids of another namespace.
        guard link("/proc/self") == "\(getpid())", let ids = link("/proc/self/ns/pid"),
            let boot = ProcessIdentity(pid: getpid())?.boot, !boot.isEmpty
        else { return nil }
        return "\(boot)/\(ids)/\(link("/proc/self/ns/time") ?? "")"
    }()

    private static func isGone(_ name: String) -> Bool {
        let parts: [Substring] = name.split(separator: " ")
        guard parts.count == 3, String(parts[0]) == scope, let pid = Int32(parts[1]), pid > 0,
            let start = UInt64(parts[2])
        else { return false }
        if let stat = ProcessStat(pid: pid) { return stat.hasEnded || stat.startTicks != start }
        // /proc may hide the processes of other users. Signal 0 is not delivered, and only asks whether one exists.
        return kill(pid, 0) != 0 && errno == ESRCH
    }
}
