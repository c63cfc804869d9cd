/// Checks that no run repeats an effect under another name: a model that is asked again may make the same call at
/// another place, and so under another key. It is for workloads whose runs want each tool's effect once.
///
/// Complexity: O(n log n) for n events.
package enum EffectCheck {
    package static let guarantee: String = "no run uses a tool twice without a question"

    package static func judge(_ history: History) -> Judgement {
        var judgement: Judgement = Judgement(guarantee)
        let effects: [HistoryEvent] = history.witnessed(HistoryFunction.effect)
        // The person's own record counts, because the store may have forgotten the answer.
        let approvals: [String: [HistoryEvent]] = Dictionary(
            grouping: history.witnessed(HistoryFunction.allowed), by: { "\($0.value[0]) \($0.value[1])" })
        var repeated: Int = 0
        for (key, seen) in Dictionary(grouping: effects, by: { "\($0.value[0]) \($0.value[2])" }).sorted(by: {
            $0.key < $1.key
        }) where seen.count > 1 + (approvals[key]?.count ?? 0) {
            repeated += 1
            let (run, tool): (String, String) = (seen[0].value[0].text ?? "", seen[0].value[2].text ?? "")
            judgement.accuse(
                Violation("the run \(run) had the effect of \(tool) \(seen.count) times", witnesses: seen, in: history))
        }
        judgement.count("effects", effects.count)
        judgement.count("repeated without a question", repeated)
        judgement.count("found done by a person", history.witnessed(HistoryFunction.settled).count)
        if effects.isEmpty { judgement.doubt("no run had an effect") }
        return judgement
    }
}
