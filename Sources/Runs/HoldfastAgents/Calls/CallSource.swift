import HoldfastRuntime

/// Tells an executor which calls to make. An agent's calls are fixed, and a workflow's code may add and cancel calls
/// while others run.
protocol CallSource<State>: Sendable {
    associatedtype State: RunProjection

    /// One for each call of the table's last position.
    var orders: [CallOrder] { get }
    /// How many calls may run at the same time.
    var width: Int { get }
    /// Whether each call ends by itself. The executor then looks for answers and results while attempts run.
    var isIndependent: Bool { get }
    /// Whether a call may wait for a question about another call of its answer, or for a missing one.
    var hasAnswers: Bool { get }
    /// Is signalled when the code has something to say.
    var news: WakeUp? { get }

    /// Passes new results to the code, and records what the code wants.
    mutating func exchange(with executor: inout CallExecutor<State>) async throws(RunError) -> CodeStatus
    /// Whether the code has cancelled this call, and no exchange has recorded that.
    func hasWithdrawal(at place: CallPlace) -> Bool
    /// Records what a later execution must know, because the run is about to wait without a worker.
    func prepareWait(_ executor: inout CallExecutor<State>)
    /// Makes the code unwind if it is blocked by a call that waits, because the running attempts need that code.
    /// - Returns: whether it has done so.
    func unwindBlockedCode(_ calls: CallTable, running: Set<Int>) -> Bool
}

/// The state of the code that asks for calls.
struct CodeStatus: Sendable {
    /// Whether the code can do nothing before it gets another result.
    var isIdle: Bool = true
    /// Whether the code has found that it does not fit the journal. No call may begin then.
    var isStopped: Bool = false
    /// When its next pause or time limit ends.
    var due: WallTime?
    /// The same without the pauses for a model that is away, which last longer while other runs probe it.
    var dueBesideOutage: WallTime?
    /// The first call that the exchange has added or cancelled.
    var firstChange: Int?
}

/// The calls of a model's answer.
struct FixedCalls<State: RunProjection>: CallSource {
    let orders: [CallOrder]
    let width: Int
    let hasAnswers: Bool

    init(orders: [CallOrder], width: Int) {
        (self.orders, self.width) = (orders, width)
        hasAnswers = orders.count > 1 && orders.contains { $0.tool.approval.isNeeded(for: $0.arguments) }
    }

    var isIndependent: Bool { false }
    var news: WakeUp? { nil }

    func exchange(with executor: inout CallExecutor<State>) -> CodeStatus { CodeStatus() }

    func hasWithdrawal(at place: CallPlace) -> Bool { false }

    func prepareWait(_ executor: inout CallExecutor<State>) {}

    func unwindBlockedCode(_ calls: CallTable, running: Set<Int>) -> Bool { false }
}

/// Says which open calls need a look although no attempt can begin. Looking at all of them after each result would make
/// a wide position cost the square of its size.
struct CallAgenda: Sendable {
    /// All calls from this index on.
    var first: Int = 0
    /// The next time at which a question expires or a wait ends.
    var alarm: WallTime?
    /// When the executor next asks the store for news.
    var poll: Instant?

    mutating func wake(at time: WallTime) { alarm = min(alarm ?? time, time) }
}
