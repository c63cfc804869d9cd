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
        var driver = StepDriver(executor, runs: self, isCheck: true)
        guard let end = await driver.check(program, request), end.status == .failed else { return nil }
        // A run that has failed may fail again.
        if !end.isChanged, executor.state.undoing != nil { return nil }
        if !end.isChanged, case .finished(let old)? = entries.last?.event, old.status == .failed { return nil }
        return end.reason
    }
}
