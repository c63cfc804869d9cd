import HoldfastRedis
import HoldfastRuntime

/// Effects are read from the journals, so they follow the archive, the encryption, erasures and retention.
extension Effects {
    /// One page reads the journals of at most so many runs, and so many of them at a time.
    private static let mostRuns: Int = 500
    private static let batch: Int = 25

    /// Lists effects. The cost of a page does not grow with their number. A list is no snapshot: it may miss or repeat
    /// the effects of runs that go on meanwhile, so hold those first.
    ///
    /// - Parameter before: ``EffectPage/next`` of the previous page.
    /// - Throws: ``RunError``
    public func list(
        _ filter: EffectFilter = EffectFilter(), before: String? = nil, limit: Int = 50
    ) async throws(RunError) -> EffectPage {
        try filter.scope.check()
        let limit: Int = min(max(1, limit), 1000)
        var cursor: Cursor? = try before.map(Cursor.init) ?? Cursor()
        var found: [RecordedEffect] = []
        var seen: Int = 0
        while let start = cursor, found.count < limit, seen < Self.mostRuns {
            let batch: (runs: [Cursor], next: Cursor?) = try await batch(from: start, filter)
            cursor = batch.next
            seen += Self.batch
            let lists: [[RecordedEffect]] = try await batch.runs.concurrentMap { place throws(RunError) in
                try await effects(of: place.run?.id ?? "").filter { effect in
                    filter.matches(effect) && place.call.map { effect.place < $0 } != false
                }
            }
            for (var place, list) in zip(batch.runs, lists) where !list.isEmpty {
                found += list.prefix(limit - found.count)
                guard found.count == limit else { continue }
                place.call = found.last?.place
                cursor = place
                break
            }
        }
        return EffectPage(effects: try await completed(found), next: cursor?.text)
    }

    /// The effects with these ids.
    /// - Throws: ``RunError``, also `notFound` if one of them is no effect.
    public func find(_ ids: [String]) async throws(RunError) -> [RecordedEffect] {
        var known: [String: RecordedEffect] = [:]
        for run in Set(ids.compactMap(AgentRuns.run(ofCall:))) {
            for effect in try await effects(of: run) { known[effect.id] = effect }
        }
        if let missing = ids.first(where: { known[$0] == nil }) {
            throw .notFound("there is no effect \(missing): 'holdfast effects list' shows their ids")
        }
        return try await completed(Set(ids).compactMap { known[$0] }.ordered(like: ids, by: \.id))
    }

    /// The effects that have begun, and have not ended: in a worker, as a job, or with an outcome that is still open.
    func inFlight(in scope: EffectScope) async throws(RunError) -> [RecordedEffect] {
        let filter = EffectFilter(scope)
        var open: RunFilter = filter.runFilter
        open.require(effects: [[EffectTerms.open]])
        var ids: Set<String> = []
        // A run may move from one of these sets to the other while they are read.
        for runFilter in [filter.runningFilter, open, filter.runningFilter] {
            ids.formUnion(try await allRuns(matching: runFilter).map(\.info.id))
        }
        var found: [RecordedEffect] = []
        for id in ids.sorted() {
            found += try await effects(of: id).filter {
                filter.matches($0) && [.inFlight, .unknown].contains($0.state)
            }
        }
        return found
    }

    /// - Parameter isWhole: Whether to read all of very large results.
    package func effects(of run: String, isWhole: Bool = false) async throws(RunError) -> [RecordedEffect] {
        try await account(of: run, isWhole: isWhole)?.effects ?? []
    }

    /// The next runs to read, and the place after them.
    private func batch(from start: Cursor, _ filter: EffectFilter) async throws(RunError) -> ([Cursor], Cursor?) {
        var runFilter: RunFilter = start.isInRunning ? filter.runningFilter : filter.runFilter
        if !start.isInRunning { runFilter.statuses = Set(RunStatus.allCases).subtracting([.running]) }
        let page: RunPage = try await runs.page(runFilter, before: start.run?.text, limit: Self.batch)
        let candidates: [ListedRun] = page.runs.filter { run in filter.until.map { run.info.created < $0 } != false }
        let places: [Effects.Cursor] = candidates.map { Cursor(isInRunning: start.isInRunning, run: $0.place) }
        var next: Cursor? = start.isInRunning ? Cursor(isInRunning: false) : nil
        if let text = page.next { next = Cursor(isInRunning: start.isInRunning, run: try IndexPlace(text)) }
        return ((start.call == nil ? [] : [start]) + places, next)
    }

    /// Adds what other runs know about the effects.
    package func completed(_ found: [RecordedEffect]) async throws(RunError) -> [RecordedEffect] {
        var effects: [RecordedEffect] = found
        for first in stride(from: 0, to: effects.count, by: 50) {
            let range: Range<Int> = first..<min(first + 50, effects.count)
            var filter = RunFilter()
            filter.furtherTerms = [effects[range].map { "call:\($0.key)" }]
            let started: [ListedRun] = try await allRuns(matching: filter)
            let undos: [ListedRun] = try await runs.listed(effects[range].filter(\.hasUndo).map(\.undoRun))
                .filter { InternalWork.includes(runNamed: $0.info.agent) }
            let statuses = Dictionary(undos.map { ($0.info.id, $0.info.status) }) { $1 }
            for index in range {
                let term: String = "call:\(effects[index].key)"
                effects[index].startedRuns = started.filter { $0.has(term) }.map(\.info.id).sorted()
                // The run of a plan sets a mark only after the undo's own run has got that far.
                switch statuses[effects[index].undoRun] {
                case .completed?:
                    effects[index].state = .undone
                    effects[index].undoMark = .done
                case nil where effects[index].undoMark == .begun: effects[index].state = .unknown
                default: break
                }
            }
        }
        return effects
    }

    package func allRuns(matching filter: RunFilter) async throws(RunError) -> [ListedRun] {
        var found: [ListedRun] = []
        var cursor: String?
        repeat {
            let page: RunPage = try await runs.page(filter, before: cursor, limit: 200)
            found += page.runs
            cursor = page.next
        } while cursor != nil
        return found
    }

    /// A list has the runs that are running, and then all others.
    private struct Cursor: Sendable {
        var isInRunning: Bool = true
        /// The last run that was read.
        var run: IndexPlace?
        /// Set if that run may have further effects before this call.
        var call: CallPlace?

        var text: String { "\(isInRunning ? 0 : 1)~\(call?.description ?? "")~\(run?.text ?? "")" }

        init(isInRunning: Bool = true, run: IndexPlace? = nil) {
            self.isInRunning = isInRunning
            self.run = run
        }

        init(_ text: String) throws(RunError) {
            let parts: [String.SubSequence] = text.split(separator: "~", maxSplits: 2, omittingEmptySubsequences: false)
            guard parts.count == 3 else { throw .invalid("the place of a page must be `next` of the page before it") }
            isInRunning = parts[0] == "0"
            guard !parts[2].isEmpty else { return }
            run = try IndexPlace(String(parts[2]))
            call = CallPlace(parts[1])
        }
    }
}
