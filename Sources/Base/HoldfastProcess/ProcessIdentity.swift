import CProcess
import Glibc

/// Identifies one process uniquely, even after a restart of the program that stored the identity. It contains the start
/// time, because process ids are reused.
public struct ProcessIdentity: Sendable, Hashable, Codable {
    public let pid: Int32
    /// The start time in clock ticks since the machine's boot, from /proc/PID/stat.
    public let startTicks: UInt64
    /// The id of the machine's boot. Start times of different boots cannot be compared.
    public let boot: String

    /// The identity of the current process with this id; nil if there is none or it is a zombie.
    public init?(pid: Int32) {
        guard let stat = ProcessStat(pid: pid), !stat.hasEnded else { return nil }
        self.pid = pid
        startTicks = stat.startTicks
        boot = ProcessStat.contents("/proc/sys/kernel/random/boot_id")?.filter { !$0.isWhitespace } ?? ""
    }

    /// Whether exactly this process exists and is not a zombie.
    public var isAlive: Bool { ProcessIdentity(pid: pid) == self }

    /// Sends a signal to exactly this process.
    /// - Returns: False when the process has ended or may not be signalled.
    @discardableResult
    public func signal(_ signal: Signal) -> Bool {
        let pidfd = cprocess_open(pid)
        guard pidfd >= 0 else { return false }
        defer { close(pidfd) }
        // The descriptor holds on to whoever has the number now; if that is not ours, it is left alone.
        guard isAlive else { return false }
        return cprocess_signal(pidfd, signal.rawValue) == 0
    }

    /// Whether the process is suspended, by SIGSTOP or by a debugger.
    public var isStopped: Bool { ProcessStat(pid: pid)?.isStopped == true && isAlive }

    /// Waits until the process has ended. It need not be a child of this process.
    ///
    /// - Throws: `CancellationError`.
    public func waitForEnd() async throws(CancellationError) {
        let descriptor = cprocess_open(pid)
        guard descriptor >= 0 else { return }
        let pidfd = Pipe(descriptor)
        while isAlive { try await pidfd.ready() }
    }
}
