/// Checks the jobs: no job is lost, each job completes once and takes effect exactly once, and no job is registered in
/// two places.
///
/// A job counts if its enqueueing was acknowledged. Its state after the run comes from the queue's registries, not from
/// the workers' reports. A job that is in no registry is lost, even if it took effect. A job may be executed several
/// times, for example after the death of its worker; such executions are counted. Complexity: O(n log n) for n events.
package enum JobCheck {
    package static let guarantee = "no job is lost or has its effect twice"

    /// - Parameter isDrained: Whether the queue was reported empty at the end. A job that still waits then would wait
    ///   for ever.
    package static func judge(_ history: History, isDrained: Bool = true) -> Judgement {
        var judgement = Judgement(guarantee)
        let given = history.operations(HistoryFunction.enqueue).filter { $0.outcome == .ok }
        let runs = Dictionary(grouping: history.operations(HistoryFunction.run), by: \.key)
        let effects = Dictionary(grouping: history.witnessed(HistoryFunction.effect)) { $0.value[0].text ?? "" }
        let places = Dictionary(grouping: history.witnessed(HistoryFunction.registered)) { $0.value[0].text ?? "" }
        var (lost, without, unfinished, givenUp) = (0, 0, 0, 0)
        let isSurveyed = !history.witnessed(HistoryFunction.surveyed).isEmpty
        if !isSurveyed { judgement.doubt("the queue's registries were not read after the run") }
        for job in given where isSurveyed {
            let found = Set((places[job.key] ?? []).compactMap(\.value[1].text))
            func accuse(_ sentence: String) {
                let events = [job] + (runs[job.key] ?? [])
                let violation: Violation = Violation("the job \(job.key) \(sentence)", events, in: history)
                judgement.accuse(
                    found.isDisjoint(with: ["finished", "failed"]) ? violation.unfinished(in: history) : violation)
            }
            if found.isEmpty {
                lost += 1
                accuse(effects[job.key] == nil ? "is lost" : "took effect, but is lost: it is in no registry")
            } else if found.contains("failed") {
                givenUp += 1
                accuse("failed for good")
            } else if !found.contains("finished") {
                unfinished += 1
                if isDrained { accuse("is \(found.sorted().joined(separator: ", ")), although its queue was empty") }
            } else if !effects.isEmpty, effects[job.key] == nil {
                without += 1
                accuse("finished without taking effect")
            }
        }
        let twice = count(effects) { _, events in events.count > 1 }
        for (job, events) in twice {
            judgement.accuse(
                Violation("the job \(job) took effect \(events.count) times", witnesses: events, in: history))
        }
        let doubled = count(runs) { _, runs in runs.count { $0.outcome == .ok } > 1 }
        for (job, runs) in doubled {
            judgement.accuse(
                Violation("the job \(job) completed twice", runs.filter { $0.outcome == .ok }, in: history))
        }
        let torn = count(places) { _, events in Set(events.map(\.value[1])).count > 1 }
        for (job, events) in torn {
            judgement.accuse(
                Violation("the job \(job) is registered in several places", totals: events, in: history))
        }
        if unfinished > 0, !isDrained { judgement.doubt("\(unfinished) jobs had not finished when the run ended") }
        if given.isEmpty { judgement.doubt("no job was acknowledged") }
        let executions = runs.values.map(\.count)
        judgement.count("jobs given", given.count)
        judgement.count("jobs lost", lost)
        judgement.count("jobs given up", givenUp)
        judgement.count("without effect", without)
        judgement.count("with effect twice", twice.count)
        judgement.count("completed twice", doubled.count)
        judgement.count("in several registries", torn.count)
        judgement.count("executions", executions.reduce(0, +))
        judgement.count("executed more than once", executions.count { $0 > 1 })
        judgement.count("executions beside another of the same job", runs.values.reduce(0) { $0 + overlaps($1) })
        judgement.countRecoveries(in: history)
        return judgement
    }

    private static func count<Item>(
        _ groups: [String: [Item]], _ isMeant: (String, [Item]) -> Bool
    ) -> [(key: String, value: [Item])] {
        groups.filter { isMeant($0.key, $0.value) }.sorted { $0.key < $1.key }
    }

    /// Executions that began while an earlier one of the same job was not seen to end.
    private static func overlaps(_ runs: [HistoryOperation]) -> Int {
        var end = Int64.min
        var found = 0
        for run in runs.sorted(by: { $0.invoked < $1.invoked }) {
            if run.invoked < end { found += 1 }
            end = max(end, run.completed ?? run.invoked)
        }
        return found
    }
}
