/// Tells an executor which calls to make. An agent's calls are fixed, and a workflow's code may add and cancel calls
/// while others run.
protocol CallSource<State>: Sendable {
    associatedtype State: RunProjection

    /// One for each call of the table's last position.
    var orders: [CallOrder] { get }
    /// How many calls may run at the same time.
    var width: Int { get }
    /// See ``ExecutorStateMachine/Facts``.
    var isIndependent: Bool { get }
    var hasAnswers: Bool { get }

    /// Passes new results to the code, and records what the code wants.
    mutating func exchange(with executor: inout CallExecutor<State>) async throws(RunError) -> CodeStatus
    /// Whether the code has cancelled this call, and no exchange has recorded that.
    func hasWithdrawal(at place: CallPlace) -> Bool
    /// Records what a later execution must know, because the run is about to wait without a worker.
    func prepareWait(_ executor: inout CallExecutor<State>, keepsExecution: Bool)
    /// Makes the code unwind if it is blocked by a call that waits, because the running attempts need that code.
    /// - Returns: whether it has done so.
    func unwindBlockedCode(_ calls: CallTable, _ isRunning: (Int) -> Bool) -> Bool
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

    func exchange(with executor: inout CallExecutor<State>) -> CodeStatus { CodeStatus() }

    func hasWithdrawal(at place: CallPlace) -> Bool { false }

    func prepareWait(_ executor: inout CallExecutor<State>, keepsExecution: Bool) {}

    func unwindBlockedCode(_ calls: CallTable, _ isRunning: (Int) -> Bool) -> Bool { false }
}
