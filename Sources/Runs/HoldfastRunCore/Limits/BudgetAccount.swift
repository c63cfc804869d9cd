/// Counts what a run uses against its budget, for agents and workflows alike.
///
/// It counts only the use since somebody last resumed the run from a limit.
package struct BudgetAccount: Sendable {
    private(set) var limits: RunBudget
    private var used: RunBudget = RunBudget()
    /// The use of the ended runs below, by this run's journal. Those of earlier releases tell the store nothing.
    private var delegated: RunBudget = RunBudget()
    private var modelWithoutPrice: String?
    private var isStopped: Bool = false

    init(limits: RunBudget) { self.limits = limits }

    var left: RunBudget { limits - used }

    mutating func cap(by other: RunBudget) { limits = limits.capped(by: other) }

    /// Counts an answer of a model.
    mutating func charge(_ usage: TokenUsage, cost: Double?, calls: Int = 0) {
        used += RunBudget(tokens: usage.total, cost: cost, calls: Double(calls))
    }

    /// A limit of the cost cannot be kept from here on.
    mutating func noteMissingPrice(of model: String) { modelWithoutPrice = model }

    /// - Parameter price: That of the run's own model, for the runs below.
    mutating func apply(_ event: RunEvent, price: ModelPrice?) {
        switch event {
        case .ended(_, _, let spent): delegated += RunBudget(tokens: spent.total, cost: price?.cost(of: spent))
        case .finished(let end): isStopped = end.status == .stopped
        case .reopened where isStopped: self = BudgetAccount(limits: limits)
        default: break
        }
    }

    /// Why the run must ask no model and begin no step. Nil while something is left.
    /// - Parameters:
    ///   - below: What the runs below this one have used, if the store knows.
    ///   - above: What the runs above it have left.
    package func exhaustion(below: RunBudget?, above: RunBudget?) -> String? {
        if limits.cost != nil, let modelWithoutPrice {
            return "its budget limits the cost, but \(modelWithoutPrice) has no price: give it one, and resume the run"
        }
        let own: RunBudget = left - (below ?? delegated)
        if own.tokens ?? 1 <= 0 { return "the limit of \(Self.whole(limits.tokens)) tokens is reached" }
        if own.cost ?? 1 <= 0 { return "the cost limit of \(limits.cost ?? 0) is reached" }
        if own.calls ?? 0 < 0 { return "the limit of \(Self.whole(limits.calls)) tool calls in all is reached" }
        if above?.tokens ?? 1 <= 0 { return "a run above it has reached its limit of tokens" }
        if above?.cost ?? 1 <= 0 { return "a run above it has reached its limit of cost" }
        return above?.calls ?? 0 < 0 ? "a run above it has reached its limit of tool calls" : nil
    }

    private static func whole(_ amount: Double?) -> Int { Int(exactly: (amount ?? 0).rounded(.up)) ?? .max }
}

extension TokenUsage {
    fileprivate var total: Double { Double(input) + Double(output) }
}
