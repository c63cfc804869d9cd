import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import Synchronization
import Testing

@testable import HoldfastAgents
@testable import HoldfastRunCore
@testable import HoldfastRunStore

@Suite("The journal of a run", .timeLimit(.minutes(1))) struct RunJournalTests {
    /// A result arrives after the worker has looked for it, and before the worker writes what it has found.
    @Test func aRunDoesNotWaitForAResultThatHasArrived() async throws {
        try await RunFixture.with { fixture in
            let answers = Mutex<[Bool]>([])
            let visit = AnyTool(name: "visit", description: "Writes as the worker does.", effect: .pure) { _, _ in
                // The run repeats the call, because of what is written here.
                if answers.withLock({ !$0.isEmpty }) { return .null }
                var journal = try await Self.journal(fixture)
                let known = journal.wakes
                try await fixture.runs.say("The result is there.", to: "r")
                journal.add(JournalEvent(.called(CallPlace(step: 1, index: 0), attempt: 2)))
                _ = try await journal.commit(summary: RunSummary())
                for known in [known, journal.wakes] {
                    let answer = try await journal.suspend(
                        .waiting("a result", isOutage: false), until: nil, after: known, summary: RunSummary())
                    let waits = if case .written = answer { true } else { false }
                    answers.withLock { $0.append(waits) }
                }
                return .null
            }
            try await fixture.run(try .scripted([visit], .init(calls: [.init("visit")]), .init(say: "Done.")))
            #expect(answers.withLock { $0 } == [false, true])
        }
    }

    /// The journal of the run's present worker.
    private static func journal(_ fixture: RunFixture) async throws -> RunJournal {
        let store = fixture.runs.store.first
        let record = try #require(try await store.record(of: "r"))
        let job = try #require(try await fixture.client.send(RedisCommand("HGET", "rq:hf:run:r", "job")).text)
        let held = try await fixture.client.send(RedisCommand("HGET", RedisArgument("rq:job:\(job)"), "hf_execution"))
        let parts = try #require(held.text).split(separator: ":").map(String.init)
        let activation = RunJournal.Activation(
            queue: parts.dropLast().joined(separator: ":"), job: job, execution: parts[parts.count - 1],
            leaseEnd: { Instant(nanoseconds: .max) })
        return RunJournal(
            run: "r", store: store, activation: activation, most: -1, owned: record.owned, wakes: record.wakes,
            seen: record.entries)
    }
}
