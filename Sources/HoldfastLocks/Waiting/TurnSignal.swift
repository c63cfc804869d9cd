import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// Wakes one waiter when nodes report that its turn may have come, or that they have granted its standing request.
///
/// Every wait has a time limit, so a lost message costs time and nothing else.
final class TurnSignal: Sendable {
    /// How long to wait for a majority after the first report.
    static let grace: Duration = .milliseconds(5)

    private let quorum: Quorum
    private let reports: Mutex<TurnReports>
    private let wakeUp: WakeUp = WakeUp()

    init(_ quorum: Quorum) {
        self.quorum = quorum
        reports = Mutex(TurnReports(quorum))
    }

    func report(_ grant: NodeGrant? = nil, from node: Int) {
        let wakes = reports.withLock { reports in
            let wasEmpty = reports.count == 0
            reports.add(grant, from: node)
            return wasEmpty && reports.count > 0 || reports.isCalled
        }
        if wakes { wakeUp.signal() }
    }

    /// A report may have been missed, so the waiter should ask.
    func interrupt() { wakeUp.signal() }

    /// Forgets all reports. Call it before a request, which sees what was reported until then.
    /// - Parameter owner: The owner value of the standing request that goes with it.
    func reset(owner: String? = nil) {
        // In this order no report is kept without its signal.
        wakeUp.reset()
        reports.withLock { $0 = TurnReports(quorum, owner: owner) }
    }

    /// Waits for reports, at most `limit` and the ``grace``. A cancelled task stops waiting at once.
    func wait(atMost limit: Duration, _ strand: any Strand) async -> TurnReports {
        await wakeUp.wait(atMost: limit, strand)
        if current.count > 0, !current.isCalled { await wakeUp.wait(atMost: Self.grace, strand) }
        return current
    }

    private var current: TurnReports { reports.withLock { $0 } }
}
