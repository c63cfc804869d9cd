/// Checks the durable runs of agents. Each run ends, no effect happens twice unless a person allowed it, no model
/// answer is recorded twice, and nothing is written after the end.
///
/// A run counts if its start was acknowledged. Effects that outside systems saw are compared with the run's journal.
/// Complexity: O(n log n) for n events.
package enum RunCheck {
    package static let guarantee = "every run of an agent ends, with each effect once"

    /// The kinds of ``HistoryFunction/entry`` that this check uses.
    package static let answered = "answered"
    package static let approved = "approved"
    package static let finished = "finished"
    /// The kinds that ``Occurrence`` counts.
    package static let conflicted: String = "conflicted"
    package static let awaitedWrite: String = "awaited a write"

    /// - Parameter isDrained: Whether all runs were reported as ended. A run that has not ended then never will.
    package static func judge(_ history: History, isDrained: Bool = true) -> Judgement {
        var judgement = Judgement(guarantee)
        func witnessed(_ f: String) -> [String: [HistoryEvent]] {
            Dictionary(grouping: history.witnessed(f)) { $0.value[0].text ?? "" }
        }
        let given = history.operations(HistoryFunction.start).filter { $0.outcome == .ok }
        let (statuses, journals) = (witnessed(HistoryFunction.status), witnessed(HistoryFunction.entry))
        let effects = witnessed(HistoryFunction.effect)
        // The journals and the queue are read after the work.
        let isCutOff: Bool = journals.isEmpty && history.witnessed(HistoryFunction.surveyed).isEmpty
        var (lost, unfinished, incomplete, twice, again, late, decisions) = (0, 0, 0, 0, 0, 0, 0)
        for run in given {
            let journal = (journals[run.key] ?? []).sorted { ($0.value[1].number ?? 0) < ($1.value[1].number ?? 0) }
            func accuse(_ sentence: String, _ witnesses: [HistoryEvent]) {
                judgement.accuse(Violation("the run \(run.key) \(sentence)", witnesses: witnesses, in: history))
            }
            let approvals = journal.filter { $0.value[2].text == approved }
            decisions += approvals.count
            let places = Dictionary(grouping: effects[run.key] ?? []) { $0.value[1].text ?? "" }
            for (place, seen) in places.sorted(by: { $0.key < $1.key }) {
                let allowed = 1 + approvals.count { $0.value[3].text == place }
                guard seen.count > allowed else { continue }
                twice += 1
                accuse("had the effect of its call \(place) \(seen.count) times, but \(allowed) allowed", seen)
            }
            let answers = Dictionary(grouping: journal.filter { $0.value[2].text == answered }) { $0.value[3] }
            for repeated in answers.values where repeated.count > 1 {
                again += 1
                accuse("recorded an answer of the model \(repeated.count) times", repeated)
            }
            if let end = journal.firstIndex(where: { $0.value[2].text == finished }), end + 1 < journal.count {
                late += 1
                accuse("has entries after its end", Array(journal[end...]))
            }
            switch statuses[run.key]?.first?.value[1].text {
            case "completed":
                guard places.count < Int(run.asked[1].number ?? 0) else { continue }
                incomplete += 1
                accuse("completed with only \(places.count) of its effects", journal)
            case nil where statuses.isEmpty && (!isDrained || isCutOff):
                judgement.doubt("the runs were not read at the end")
            case nil:
                lost += 1
                judgement.accuse(Violation("the run \(run.key) is lost", [run], in: history).unfinished(in: history))
            case let status?:
                unfinished += 1
                let isOver = ["stopped", "failed", "cancelled"].contains(status)
                if isDrained || isOver { accuse("is \(status)", journal.suffix(3)) }
            }
        }
        if unfinished > 0, !isDrained { judgement.doubt("\(unfinished) runs had not ended when the work was stopped") }
        if given.isEmpty { judgement.doubt("no run was acknowledged") }
        let executions = Dictionary(grouping: history.operations(HistoryFunction.run), by: \.key)
        judgement.count("runs given", given.count)
        judgement.count("runs lost", lost)
        judgement.count("runs not completed", unfinished)
        judgement.count("completed without an effect", incomplete)
        judgement.count("effects outside the ledger", effects.values.reduce(0) { $0 + $1.count })
        judgement.count("effects repeated without permission", twice)
        judgement.count("allowed again by a person", decisions)
        judgement.count("answers recorded twice", again)
        judgement.count("written behind the end", late)
        judgement.count("executed more than once", executions.values.count { $0.count > 1 })
        judgement.countRecoveries(in: history)
        return judgement
    }
}
