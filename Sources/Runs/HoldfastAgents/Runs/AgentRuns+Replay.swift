import HoldfastRedis
import HoldfastRuntime

/// Finds the runs that new code would stop, before that code is deployed.
extension AgentRuns {
    /// Executes a workflow's code against a journal. It calls no step, and writes nothing.
    /// - Returns: why the code would stop the run; nil if it fits.
    package func replay(_ run: String, _ entries: [RunEntry], with program: RunProgram) async throws(RunError)
        -> String?
    {
        guard case .created(var request)? = entries.first?.event else {
            throw .damaged("the journal of \(run) does not begin with a request")
        }
        request.kind = JournalKind(entries).executed(as: program.kind, request)
        let activation: RunJournal.Activation = RunJournal.Activation(queue: "", job: "", execution: "") {
            Instant(nanoseconds: .max)
        }
        let journal: RunJournal = RunJournal(
            run: run, store: store.first, activation: activation, most: -1, owned: 0, wakes: 0, seen: 0)
        let host: RunHost = RunHost(
            name: "", runtime: client.runtime, observe: { _ in }, isStopping: { false },
            locks: RunLocks(client.runtime), context: request.context)
        let executor: CallExecutor<StepState> = CallExecutor(StepState(), entries, journal, on: host)
        let end: RunEnd? = await StepDriver(StepRunner(executor, isCheck: true)).check(program, request)
        guard let end, end.status == .failed else { return nil }
        // A run that has failed may fail again.
        if !end.isChanged, executor.state.undoing != nil { return nil }
        if !end.isChanged, case .finished(let old)? = entries.last?.event, old.status == .failed { return nil }
        return end.reason
    }

    /// The ids of the runs of these workflows that have not ended.
    package func liveRuns(of names: [String]) async throws(RunError) -> [String] {
        var filter: RunFilter = RunFilter()
        (filter.agents, filter.statuses) = (names, [.queued, .running, .waiting])
        var (ids, cursor): (Set<String>, String?) = ([], nil)
        repeat {
            let page: RunPage = try await find(filter, before: cursor, limit: 200)
            ids.formUnion(page.runs.map(\.info.id))
            cursor = page.next
        } while cursor != nil
        return ids.sorted()
    }
}

extension RunEntry {
    /// Reads an entry of `holdfast agent export`. A replay does not need its time.
    package init(exported json: JSONValue) throws(RunError) {
        guard let kind = json["event"]?.string, let number = json["number"]?.integer else {
            throw .damaged("an exported entry has no 'event' or no 'number'")
        }
        let event: RunEvent = try RunEvent(kind: kind, json: json)
        self.init(number: Int(number), at: WallTime(microseconds: 0), event: event, stored: json)
    }
}
