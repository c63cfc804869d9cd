import HoldfastAgents
import HoldfastJobs
import HoldfastWorkflows
import TestWorld
import Testing

/// Continues the runs of a release with a worker of today.
extension Sample {
    /// - Parameter pass: Lets so many seconds pass.
    func checkRuns(_ pass: (Int64) throws -> Void) async throws {
        let worker = SampleWorker(sample: self, isFirst: false)
        let runs = worker.runs
        let ids = try #require(memo.runs)
        let stored = SampleRun.all.filter { ids.contains($0.id) }
        #expect(stored.count == ids.count, "every stored run needs its row in SampleRun.all")
        var journals: [String: [RunEntry]] = [:]
        for run in stored {
            #expect(try await runs.list([run.stored]).contains { $0.id == run.id }, "\(run.id) is \(run.stored)")
            #expect(try await !start(run), "the same request starts \(run.id) only once")
            journals[run.id] = try await runs.entries(of: run.id)
        }

        try await JobAdministration(store).resume(.agents)
        try await finish(stored.filter { !$0.isLate }, worker)
        // Today's worker has left the others to their leases and times.
        for run in stored where run.isLate { try await expect(run.id, is: run.stored) }
        try pass(2 * 3600)
        try await finish(stored.filter(\.isLate), worker)

        for run in stored { try await checkEnd(of: run, journal: journals[run.id] ?? [], worker) }
        #expect(try await runs.approvals().isEmpty)
        // The parent pays for its own two answers, and for the two of its child.
        #expect(try await runs.info("child")?.usage.input == 4 * PlanModel.usage.input)
        #expect(try await runs.history(of: "graph", worker.graph).map(\.state.notes.count) == [1, 3, 4, 5])
    }

    /// Does what people have to do for these runs, and waits for their ends.
    private func finish(_ stored: [SampleRun], _ worker: SampleWorker) async throws {
        let runs = worker.runs
        try await worker.serve(["agents", "billing"]) {
            for run in stored {
                if run.isReopened { try await runs.reopen(run.id, by: "bob") }
                guard let (call, verdict) = run.answer else { continue }
                let id = "\(run.id):\(call)"
                let question: @Sendable () async throws -> String? = {
                    try await runs.approvals().first { $0.call == id }?.id
                }
                try await eventually { try await question() != nil ? true : runs.end(of: run.id) != nil }
                try await runs.decide(try await question() ?? id, RunDecision(verdict, by: "bob"))
            }
            for run in stored {
                let isOver = try await runs.wait(for: run.id, patience: .seconds(60)).status.isOver
                let journal = try await runs.entries(of: run.id).map(\.event)
                try #require(isOver, "\(run.id) does not end: \(journal)")
            }
        }
    }

    private func checkEnd(of run: SampleRun, journal: [RunEntry], _ worker: SampleWorker) async throws {
        let end = try #require(try await worker.runs.end(of: run.id))
        #expect(end.status == run.end, "\(run.id): \(end.reason)")
        var rest = (end.text ?? "")[...]
        for part in run.says {
            let found = rest.firstRange(of: part)
            #expect(found != nil, "\(run.id) must say '\(part)': \(end.text ?? "")")
            rest = rest[(found?.upperBound ?? rest.startIndex)...]
        }
        #expect(try await worker.calls(of: run.id) == run.calls, "\(run.id)")
        #expect(try await worker.runs.entries(of: run.id).starts(with: journal), "\(run.id)")
    }
}
