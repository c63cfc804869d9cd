import HoldfastRedis
import HoldfastRuntime
import HoldfastValues
import Synchronization

/// Wakes one waiter when nodes report that its turn may have come, or that they have granted its standing request.
///
/// Every wait has a time limit, so a lost message costs time and nothing else.
final class TurnSignal: Sendable {
    /// How long to wait for a majority after the first report.
    static let grace: Duration = .milliseconds(5)

    private struct State {
        var reports: TurnReports
        var grace: (any StrandTimer)?
    }

    private let quorum: Quorum
    private let strand: any Strand
    private let state: Mutex<State>
    private let wakeUp: WakeUp = WakeUp()

    init(_ quorum: Quorum, _ strand: any Strand) {
        self.quorum = quorum
        self.strand = strand
        state = Mutex(State(reports: TurnReports(quorum)))
    }

    /// The first report only starts a timer: waking a thread for it would delay the other reports.
    func report(_ grant: NodeGrant? = nil, from node: Int) {
        let isCalled: Bool = state.withLock { state in
            state.reports.add(grant, from: node)
            if state.grace == nil, state.reports.count > 0, !state.reports.isCalled {
                state.grace = strand.schedule(after: Self.grace, wakeUp.signal)
            }
            return state.reports.isCalled
        }
        if isCalled { wakeUp.signal() }
    }

    /// A report may have been missed, so the waiter should ask.
    func interrupt() { wakeUp.signal() }

    /// Forgets all reports. Call it before a request, which sees what was reported until then.
    /// - Parameter owner: The owner value of the standing request that goes with it.
    func reset(owner: String? = nil) {
        // In this order no report is kept without its signal.
        wakeUp.reset()
        state.withLock { exchange(&$0, with: State(reports: TurnReports(quorum, owner: owner))) }.grace?.cancel()
    }

    /// Waits for reports, at most `limit`. A cancelled task stops waiting at once.
    func wait(atMost limit: Duration) async -> TurnReports {
        await wakeUp.wait(atMost: limit, strand)
        return state.withLock { $0.reports }
    }
}
