import CProcess
import Glibc

extension SignalHandler {
    /// Makes control-Z suspend the children's kept groups (`Command.keepsGroup`) together with this process. They would
    /// go on without anybody who renews their leases or ends them at their time limits.
    ///
    /// The handler runs on the thread that starts children, so it cannot miss one that is just starting.
    ///
    /// - Returns: nil if this process ignores control-Z.
    package static func suspendingKeptGroups() throws(ProcessError) -> SignalHandler? {
        let suspend: Signal = Signal(rawValue: SIGTSTP)
        if suspend.wasIgnored { return nil }
        return try SignalHandler(suspend) {
            ProcessThread.shared.withKeptGroups { groups in
                for group in groups { kill(-group, SIGSTOP) }
                cprocess_raise_by_default(SIGTSTP)
                for group in groups { kill(-group, SIGCONT) }
            }
        }
    }
}
