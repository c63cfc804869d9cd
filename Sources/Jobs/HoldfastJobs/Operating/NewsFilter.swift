package import HoldfastRuntime
import Synchronization

/// Lets the same message through once a minute. While a server is down, each of a worker's services fails again and
/// again.
package final class NewsFilter: Sendable {
    private let runtime: any Runtime
    private let told = Mutex<[String: Instant]>([:])

    package init(_ runtime: any Runtime) { self.runtime = runtime }

    package func isNews(_ message: String) -> Bool {
        let now = runtime.now
        return told.withLock { told in
            told = told.filter { $0.value.duration(to: now) < .seconds(60) }
            if told[message] != nil { return false }
            told[message] = now
            return true
        }
    }
}
