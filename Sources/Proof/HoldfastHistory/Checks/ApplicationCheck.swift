/// Judges a user's application: its own check of its data, and Holdfast's promises about its runs.
///
/// The processes record the runs that were accepted and the calls that began. So a store that forgets cannot hide
/// either. A promise that the application does not use gets no verdict. Complexity: O(n log n) for n events.
package enum ApplicationCheck {
    /// Where a run is after the test.
    package enum Standing: String, Sendable {
        case ended
        /// It needs a person.
        case asks
        /// It waits for an event, a later time, or another run that is judged itself.
        case waits
        /// It should have gone on.
        case unfinished
    }

    package static let data: String = "the application's data is right"
    package static let runs: String = "each accepted run ends or asks"
    package static let calls: String = "no unprotected call begins twice"

    package static let completion: String = "enough runs complete"

    /// The advice for an application of which the run's store knows nothing.
    package static let serversAdvice: String =
        "its commands must take the servers from HOLDFAST_NODES and HOLDFAST_STORE"

    private typealias Hits = [String: [HistoryFault]]

    /// - Parameter completing: The percentage of the runs that must complete.
    package static func judge(_ history: History, completing: Int? = nil) -> [Judgement] {
        let hits: Hits = RunExecution.all(in: history).reduce(into: [:]) { $0[$1.run, default: []] += $1.faults }
        let log = WorkLog(history)
        return [
            judgeData(history, hits, log), judgeRuns(history, hits), judgeCalls(history, hits),
            judgeKills(history, log, hasHitRuns: hits.values.joined().contains { $0.kind == "kill" }),
            completing.map { judgeCompletion(history, atLeast: $0) },
        ].compactMap(\.self)
    }

    private static func judgeData(_ history: History, _ hits: Hits, _ log: WorkLog) -> Judgement {
        var judgement: Judgement = Judgement(data)
        guard let check = history.witnessed(HistoryFunction.checked).last else {
            judgement.doubt("the check was not run")
            return judgement
        }
        let lines: [String] = (check.value[2].list ?? []).compactMap(\.text)
        let words: String = lines.last.map { ": \($0)" } ?? ""
        switch check.value[1].number {
        case 0: break
        case 1 where !history.witnessed(HistoryFunction.backlog).isEmpty:
            judgement.doubt("the check has failed, but jobs had not ended, which may be why\(words)")
        case 1:
            var violation: Violation = Violation("the check has failed\(words)", totals: [check], in: history)
            violation.operations = Array(lines.dropLast())
            let words: Set<Substring> = Set(lines.flatMap(possibleIDs))
            // The last line is the violation's sentence, so its story comes first.
            let first = log.interrupted(namedBy: Set(lines.suffix(1).flatMap(possibleIDs)))
            let named = first + log.interrupted(namedBy: words).filter { !first.contains($0) }
            let story = log.story(ofNamed: named)
            if !story.isEmpty { violation.story = story }
            if !named.isEmpty {
                violation.work = named
                // The story has the faults that matter.
                violation.faults = []
            }
            judgement.accuse(violation.concerning(hits.keys.filter { words.contains($0[...]) }.sorted(), hits: hits))
        case let status?: judgement.doubt("the check ended with \(status), and not with 0 or 1\(words)")
        case nil: judgement.doubt("the check was killed, or did not end within the budget's 'drain'\(words)")
        }
        return judgement
    }

    /// The words of a line. An id may contain dots and colons, but those at its end belong to the sentence.
    static func possibleIDs(in line: String) -> [Substring] {
        line.split { $0.isWhitespace || "\"'()[]{},;=".contains($0) }.map { word in
            word[..<(word.lastIndex { !".:!?".contains($0) }.map(word.index(after:)) ?? word.startIndex)]
        }
    }

    private static func judgeCompletion(_ history: History, atLeast percentage: Int) -> Judgement {
        var judgement: Judgement = Judgement(completion)
        let statuses: [String] = history.witnessed(HistoryFunction.standing).compactMap { $0.value[1].text }
        let completed: Int = statuses.count { $0 == "completed" }
        judgement.count("completed", completed)
        judgement.count("not completed", statuses.count - completed)
        if statuses.isEmpty { judgement.doubt("the application started no run") }
        if completed * 100 < statuses.count * percentage {
            let sentence: String = "\(completed) of \(statuses.count) runs have completed, and \(percentage)% must"
            judgement.accuse(Violation(sentence, totals: [], in: history))
        }
        return judgement
    }

    private static func judgeRuns(_ history: History, _ hits: Hits) -> Judgement? {
        let accepted: [String: [HistoryEvent]] = byRun(HistoryFunction.admitted, in: history)
        let standings: [String: [HistoryEvent]] = byRun(HistoryFunction.standing, in: history)
        if accepted.isEmpty, standings.isEmpty { return nil }
        var judgement: Judgement = Judgement(runs)
        var counts: [String: Int] = [:]
        for run in Set(accepted.keys).union(standings.keys).sorted() {
            let seen: [HistoryEvent] = Array((accepted[run] ?? []).prefix(1)) + (standings[run] ?? [])
            let status: String = standings[run]?.first?.value[1].text ?? "lost"
            switch standings[run]?.first?.value[2].text.flatMap(Standing.init) {
            case .ended: counts[status, default: 0] += 1
            case .asks: counts["ask a person", default: 0] += 1
            case .waits: counts["wait", default: 0] += 1
            case .unfinished:
                counts["unfinished", default: 0] += 1
                let sentence: String =
                    "the run \(run) is still \(status): let a worker serve its workflow, or give the budget a 'drain' "
                    + "that is longer than the worker's lease and the backlog"
                judgement.accuse(Violation(sentence, witnesses: seen, in: history).concerning([run], hits: hits))
            case nil:
                counts[status, default: 0] += 1
                let sentence: String =
                    "the run \(run) was accepted, and the store does not have it: the store has lost writes, or the "
                    + "application deletes its runs"
                    + (standings.isEmpty ? ", or uses another store: \(serversAdvice)" : "")
                // The cause is a fault of the store, whatever hit the run's workers.
                let lost: Violation = Violation(sentence, witnesses: seen, in: history).unfinished(in: history)
                judgement.accuse(lost.concerning([run], hits: [:]))
            }
        }
        for (name, count) in counts.sorted(by: { $0.key < $1.key }) { judgement.count(name, count) }
        return judgement
    }

    private static func judgeCalls(_ history: History, _ hits: Hits) -> Judgement? {
        let begun: [String: [HistoryEvent]] = byCall(HistoryFunction.began, in: history)
        if begun.isEmpty { return nil }
        let cleared: [String: [HistoryEvent]] = byCall(HistoryFunction.cleared, in: history)
        var judgement: Judgement = Judgement(calls)
        for (call, seen) in begun.sorted(by: { $0.key < $1.key }) {
            let allowed: Int = 1 + (cleared[call]?.count ?? 0)
            guard seen.count > allowed else { continue }
            let sentence: String = "the call \(call) began \(seen.count) times, but its journal allows \(allowed)"
            let runs: [String] = seen.prefix(1).compactMap { $0.value[0].text }
            judgement.accuse(Violation(sentence, witnesses: seen, in: history).concerning(runs, hits: hits))
        }
        judgement.count("calls", begun.count)
        judgement.count("begun again", begun.values.count { $0.count > 1 })
        return judgement
    }

    private static func byRun(_ f: String, in history: History) -> [String: [HistoryEvent]] {
        Dictionary(grouping: history.witnessed(f)) { $0.value[0].text ?? "" }
    }

    private static func byCall(_ f: String, in history: History) -> [String: [HistoryEvent]] {
        Dictionary(grouping: history.witnessed(f)) { "\($0.value[0].text ?? ""):\($0.value[1].text ?? "")" }
    }
}
