/// Amounts that a run and all runs below it share. Nil stands for no limit, or for nothing used.
package struct RunBudget: Sendable, Hashable {
    var tokens: Double?
    package var cost: Double?
    var calls: Double?
    /// The runs that it starts, and that those start.
    var runs: Double?

    package init(tokens: Double? = nil, cost: Double? = nil, calls: Double? = nil, runs: Double? = nil) {
        self.tokens = tokens
        self.cost = cost
        self.calls = calls
        self.runs = runs
    }

    /// Nil for an empty text.
    package init?(text: String?) {
        guard let text, !text.isEmpty, let json = try? JSONValue(text: text) else { return nil }
        self.init(
            tokens: json["tokens"]?.double, cost: json["cost"]?.double, calls: json["calls"]?.double,
            runs: json["runs"]?.double)
    }

    static func - (limit: RunBudget, used: RunBudget) -> RunBudget {
        limit.combined(with: used) { limit, used in limit.map { $0 - (used ?? 0) } }
    }

    static func += (used: inout RunBudget, more: RunBudget) {
        used = used.combined(with: more) { used, more in more.map { $0 + (used ?? 0) } ?? used }
    }

    /// The lower of each two limits.
    func capped(by other: RunBudget) -> RunBudget { combined(with: other) { [$0, $1].compactMap(\.self).min() } }

    /// These limits, and those of `other` where these set none.
    package func completed(by other: RunBudget) -> RunBudget { combined(with: other) { $0 ?? $1 } }

    var json: JSONValue {
        let amounts: [String: Double?] = ["tokens": tokens, "cost": cost, "calls": calls, "runs": runs]
        return .object(amounts.compactMapValues { $0.map(JSONValue.number) })
    }

    private func combined(with other: RunBudget, _ combine: (Double?, Double?) -> Double?) -> RunBudget {
        RunBudget(
            tokens: combine(tokens, other.tokens), cost: combine(cost, other.cost), calls: combine(calls, other.calls),
            runs: combine(runs, other.runs))
    }
}
