import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// Wakes one waiter when nodes report that its turn may have come.
///
/// The reports are hints only. Every wait has a time limit, so a lost message costs time and nothing else.
final class TurnSignal: Sendable {
    /// How long to wait for a majority after the first report.
    static let grace: Duration = .milliseconds(5)

    private let majority: Int
    private let reported: Mutex<NodeSet> = Mutex([])
    private let wakeUp: WakeUp = WakeUp()

    init(_ quorum: Quorum) { majority = quorum.majority }

    func report(from node: Int) {
        let count = reported.withLock { reported in
            reported.insert(node)
            return reported.count
        }
        if count == 1 || count >= majority { wakeUp.signal() }
    }

    /// A report may have been missed, so the waiter should ask.
    func interrupt() { wakeUp.signal() }

    /// Forgets all reports. Call it before a request, which sees what was reported until then.
    func reset() {
        // In this order no report is kept without its signal.
        wakeUp.reset()
        reported.withLock { $0 = [] }
    }

    /// Waits for reports, at most `limit` and the ``grace``. A cancelled task stops waiting at once.
    /// - Returns: Whether a majority has reported.
    func wait(atMost limit: Duration, _ strand: any Strand) async -> Bool {
        await wakeUp.wait(atMost: limit, strand)
        if (1..<majority).contains(reports) { await wakeUp.wait(atMost: Self.grace, strand) }
        return reports >= majority
    }

    private var reports: Int { reported.withLock { $0.count } }
}
