/// Checks whether fenced registers are linearizable: each operation, including refused and unanswered ones, must seem
/// to take effect at one moment between its call and its return.
///
/// Each register is checked separately, because a history is linearizable exactly when the part of each object is
/// (Herlihy and Wing, *Linearizability*, 1990). Complexity: see ``LinearizabilitySearch``; all registers share the
/// budget.
package enum LinearizabilityCheck {
    package static let guarantee = "fenced registers are linearizable"
    /// The default budget in steps of the model. It needs some seconds and some hundred megabytes at most.
    package static let standardBudget = 2_000_000

    private static let functions: Set<String> = [
        HistoryFunction.read, HistoryFunction.raise, HistoryFunction.write,
    ]

    /// What clients do elsewhere.
    private static let others: Set<String> = [
        HistoryFunction.acquire, HistoryFunction.seek, HistoryFunction.renew, HistoryFunction.release,
        HistoryFunction.increment,
    ]

    private typealias Part = (operation: HistoryOperation, step: TimedStep<FencedRegister.Step>)

    /// - Parameter budget: The maximum number of steps. If it is used up, the verdict is unknown, never valid.
    package static func judge(_ history: History, budget: Int = standardBudget) -> Judgement {
        var judgement = Judgement(guarantee)
        // Histories of other tools may have more, such as Jepsen's `cas`.
        if let stranger = history.operations.first(where: {
            $0.outcome != .fail && !functions.contains($0.f) && !others.contains($0.f)
        }) {
            judgement.doubt("'\(stranger.f)' may change a register, but its effect is not known here")
            return judgement
        }
        var parts: [String: [Part]] = [:]
        for operation in history.operations where functions.contains(operation.f) {
            guard let step = FencedRegister.step(operation) else { continue }
            // Without a key the whole history is about one register.
            parts[operation.asked.list == nil ? "the register" : operation.key, default: []].append(
                (operation, TimedStep(step, began: operation.invoked, ended: operation.completed)))
        }
        var left = budget
        // Small ones first, so that one that is hard leaves the others' verdicts standing.
        let sorted = parts.sorted { ($0.value.count, $0.key) < ($1.value.count, $1.key) }
        for (register, parts) in sorted {
            switch LinearizabilitySearch(FencedRegister())
                .run(parts.map(\.step), from: FencedRegister.State(), budget: &left)
            {
            case .linearizable: break
            case .undecided: judgement.doubt("\(register): the budget of \(budget) steps was used up")
            case .impossible:
                let window = SmallestWindow.find(parts.map(\.step), budget: budget)
                judgement.accuse(
                    Violation(
                        "\(register): no order of these operations explains their answers",
                        window.map { parts[$0].operation }, in: history))
            }
        }
        judgement.count("registers", parts.count)
        judgement.count("operations", parts.values.reduce(0) { $0 + $1.count })
        judgement.count("steps tried", budget - left)
        if parts.isEmpty { judgement.doubt("nothing was read or written") }
        return judgement
    }
}
