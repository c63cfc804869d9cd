import CoreMetrics
package import HoldfastValues
import Logging
package import HoldfastRuntime
import Synchronization

/// Tells the log and the metrics that work in this process waits for a server.
///
/// The counter `holdfast_server_waits_total`, with the dimension `server`, grows while that lasts.
package enum ServerWaits {
    package enum Server: String, Sendable, CaseIterable {
        case store, locks, archive

        fileprivate var phrase: String { self == .locks ? "the lock nodes" : "the \(rawValue)" }
    }

    private struct State {
        var told: [Server: Instant] = [:]
        var counted: [Server: Instant] = [:]
        var listeners: [Int64: @Sendable (String) -> Void] = [:]
    }

    /// Each waiting call tries again several times a second.
    private static let reminder: Duration = .seconds(30)
    private static let state: Mutex<State> = Mutex(State())

    package static func note(_ server: Server, _ reason: @autoclosure () -> String, _ runtime: any Runtime) {
        count(server, runtime)
        guard state.withLock({ isDue(&$0.told[server], after: reminder, runtime.now) }) else { return }
        let message: String = "work waits for \(server.phrase): \(reason())"
        let listeners: [@Sendable (String) -> Void] = state.withLock { Array($0.listeners.values) }
        if listeners.isEmpty { Logger(label: "holdfast").warning("\(message)") }
        for listener in listeners { listener(message) }
    }

    /// Notes a wait for the store or for its archive, whichever has failed.
    package static func note(_ error: RedisError, _ runtime: any Runtime) {
        note(error.source == .archive ? .archive : .store, "\(error)", runtime)
    }

    /// Like `note`, for a caller that logs the wait itself.
    package static func count(_ server: Server, _ runtime: any Runtime) {
        guard state.withLock({ isDue(&$0.counted[server], after: .seconds(1), runtime.now) }) else { return }
        counter(of: server).increment()
    }

    /// Sends the messages to a listener in place of the log. Nil removes it.
    package static func listen(as id: Int64, _ listener: (@Sendable (String) -> Void)?) {
        state.withLock { $0.listeners[id] = listener }
    }

    /// Publishes the counters at zero, because an alert on their growth would miss the first value.
    package static func publish() {
        for server in Server.allCases { counter(of: server).increment(by: 0) }
    }

    private static func isDue(_ last: inout Instant?, after pause: Duration, _ now: Instant) -> Bool {
        if let last, last.duration(to: now) < pause { return false }
        last = now
        return true
    }

    private static func counter(of server: Server) -> Counter {
        Counter(label: "holdfast_server_waits", dimensions: [("server", server.rawValue)])
    }
}
