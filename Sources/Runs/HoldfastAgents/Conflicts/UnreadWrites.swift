import Logging
import Synchronization

/// Tells an operator once of each tool whose model has written a name without reading it.
enum UnreadWrites {
    private static let reported: Mutex<Set<String>> = Mutex([])

    static func warn(of tool: String) {
        guard reported.withLock({ $0.insert(tool).inserted }) else { return }
        Logger(label: "holdfast.agents").warning(
            """
            \(tool) writes a name that its agent has not read, so nothing checks that write. If the agent must read \
            first, give \(tool) must_read: true
            """)
    }
}
