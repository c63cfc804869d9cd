/// A violation of a guarantee, with the smallest part of the history that proves it.
package struct Violation: Sendable, Hashable, Codable {
    /// The description, in one sentence.
    package var sentence: String
    /// The beginning, in nanoseconds since the start of the history.
    package var from: Int64
    package var to: Int64
    /// Descriptions of the contradicting operations, at most twenty; or the lines of a ``finding``'s story.
    package var operations: [String]
    /// The indexes of those operations' events.
    package var events: [Int]
    /// The faults from shortly before the violation until its end, at most ten, each with its time. If there was none,
    /// the last one before it. For work that was never finished, also the first faults after its last operation.
    package var faults: [String]
    /// The name by which a user can accept what the search of a lock has found. Such a violation has no times.
    package var finding: String?
    /// The runs of a user's application that the violation names. If faults hit workers while they executed these runs,
    /// ``faults`` has only those.
    package var runs: [String]?
    /// The ids of the interrupted jobs and steps that the violation names.
    package var work: [String]?
    /// What happened to such work: for each job or step a title, and an indented line for each event.
    package var story: [String]?

    var length: Int64 { to - from }

    private static let toldOperations = 20
    private static let toldFaults = 10
    /// A fault may show its harm this long after it: longer than the leases of the scenarios.
    private static let aftermath: Int64 = 10_000_000_000

    /// - Parameters:
    ///   - culprits: The operations that cannot all be right.
    ///   - history: Whose faults are looked through.
    init(_ sentence: String, _ culprits: [HistoryOperation], in history: History) {
        let from = culprits.map(\.invoked).min() ?? 0
        let to = culprits.map { $0.completed ?? history.end }.max() ?? 0
        self.init(
            sentence, from: from, to: to, operations: culprits.map(\.description), events: culprits.map(\.index),
            in: history)
    }

    /// - Parameter witnesses: The events that cannot all be right.
    init(_ sentence: String, witnesses: [HistoryEvent], in history: History) {
        self.init(
            sentence, from: witnesses.map(\.time).min() ?? 0, to: witnesses.map(\.time).max() ?? 0,
            operations: witnesses.map { "\($0.f) \($0.value)" }, events: witnesses.map(\.index), in: history)
    }

    /// - Parameter totals: The values that were read at the end. Any moment of the run may have made them wrong.
    package init(_ sentence: String, totals: [HistoryEvent], in history: History) {
        self.init(
            sentence, from: 0, to: totals.map(\.time).max() ?? history.end,
            operations: totals.map { "\($0.f) \($0.value)" },
            events: totals.map(\.index), in: history)
    }

    /// - Parameter story: What the search of a lock did and saw, which is in no history.
    package init(_ sentence: String, finding: String, story: [String]) {
        self.sentence = sentence
        self.finding = finding
        operations = story
        (from, to) = (0, 0)
        (events, faults) = ([], [])
    }

    init(_ sentence: String, of execution: WorkExecution) {
        self.sentence = sentence
        from = execution.from
        to = execution.to ?? execution.from
        work = [execution.id]
        operations = []
        events = []
        faults = []
    }

    private init(
        _ sentence: String, from: Int64, to: Int64, operations: [String], events: [Int], in history: History
    ) {
        self.sentence = sentence
        self.from = from
        self.to = to
        self.operations = Array(operations.prefix(Self.toldOperations))
        self.events = Array(events.prefix(Self.toldOperations))
        let earlier = history.faults.filter { $0.began <= to }
        let around = earlier.filter { ($0.ended ?? $0.began) >= from - Self.aftermath }
        faults = (around.isEmpty ? earlier.suffix(1) : around.suffix(Self.toldFaults)).map(Self.told)
    }

    /// The same violation for work that was never finished. A fault after its last operation may be the cause.
    func unfinished(in history: History) -> Violation {
        let later: [String] = history.faults.filter { $0.began > to }.prefix(Self.toldFaults / 2).map(Self.told)
        var violation: Violation = self
        violation.faults = faults.suffix(Self.toldFaults - later.count) + later
        return violation
    }

    /// The same violation, as one of these runs.
    /// - Parameter hits: The faults that hit each run.
    func concerning(_ runs: [String], hits: [String: [HistoryFault]]) -> Violation {
        var violation: Violation = self
        violation.runs = runs.isEmpty ? nil : runs
        let own: [String] = runs.flatMap { run in (hits[run] ?? []).map { "hit \(run): \(Self.told($0))" } }
        if !own.isEmpty { violation.faults = Array(own.prefix(Self.toldFaults)) }
        return violation
    }

    private static func told(_ fault: HistoryFault) -> String {
        func seconds(_ time: Int64) -> String { "\(Double(time / 1_000_000) / 1000) s" }
        let end = fault.ended.map { " to \(seconds($0))" } ?? ""
        return "\(fault), \(end.isEmpty ? "at" : "from") \(seconds(fault.began))\(end)"
    }
}
