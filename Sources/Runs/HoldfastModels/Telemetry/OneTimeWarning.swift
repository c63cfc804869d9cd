import Logging
import Synchronization

/// Warns of a mistake in a program, which each of its runs would repeat.
package enum OneTimeWarning {
    private static let logged = Mutex<Set<String>>([])

    /// - Parameter subject: Gets only one warning, even if the message differs.
    package static func log(_ message: String, about subject: String? = nil) {
        guard logged.withLock({ $0.insert(subject ?? message).inserted }) else { return }
        Logger(label: "holdfast.agents").warning("\(message)")
    }
}
