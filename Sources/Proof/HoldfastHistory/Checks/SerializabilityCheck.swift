/// Checks that no change of records rests on a stale read, and names the harm of those that do: a lost update, or
/// write skew, which is any other cycle of dependencies.
///
/// A stale read without a cycle is a violation too. Some serial order explains it, but not the one in which the changes
/// took effect. Complexity: O(n log n) for n changes, and as much again for each stale read.
package enum SerializabilityCheck {
    package static let guarantee: String = "no write rests on a stale read"

    package static func judge(_ history: History) -> Judgement {
        var judgement: Judgement = Judgement(guarantee)
        let events: [HistoryEvent] = history.witnessed(HistoryFunction.change)
        let changes: [RecordChange] = events.map { RecordChange($0.value) }
        let graph: DependencyGraph = DependencyGraph(changes)
        func accuse(_ sentence: String, _ places: [Int]) {
            judgement.accuse(Violation(sentence, witnesses: places.map { events[$0] }, in: history))
        }
        var (lost, skewed): (Int, Int) = (0, 0)
        for read in graph.staleReads {
            let (reader, other): (RecordChange, String) = (changes[read.reader], changes[read.overwriter].id)
            let fact: String = "\(reader.id) rests on a read of \(read.record) from before the write of \(other)"
            if reader.writes.contains(read.record) {
                lost += 1
                accuse("lost update: \(fact), and overwrote it", [read.overwriter, read.reader])
            } else if let cycle = graph.cycle(through: read) {
                skewed += 1
                accuse("write skew: \(fact), in a cycle of \(cycle.count) changes", cycle)
            } else {
                accuse("stale read: \(fact)", [read.overwriter, read.reader])
            }
        }
        for (reader, record) in graph.unfoundedReads {
            accuse("\(changes[reader].id) rests on a version of \(record) that nobody had written", [reader])
        }
        judgement.count("changes", changes.count)
        judgement.count("dependencies", graph.edges)
        judgement.count("updates lost", lost)
        judgement.count("write skews", skewed)
        judgement.count("stale reads without a cycle", graph.staleReads.count - lost - skewed)
        judgement.count("conflicts", Occurrence.conflict.count(in: history))
        judgement.count("waits for an open write", Occurrence.openWriteAwaited.count(in: history))
        if graph.edges == 0 { judgement.doubt("no change depends on another") }
        return judgement
    }
}
