import HoldfastRedis
import HoldfastRuntime
import Testing

@testable import HoldfastAgents
@testable import HoldfastRunCore
@testable import HoldfastRunStore

@Suite("The lease of a run that its caller executes", .timeLimit(.minutes(1))) struct AttachedLeaseTests {
    private static let waiting = RunEvent.waiting("a person", isOutage: false)

    /// The code unwinds for so long that a renewal finds the job gone.
    @Test(arguments: [true, false]) func itsOwnLastWriteIsNoLoss(waits: Bool) async throws {
        try await Self.expect(isCancelled: false, within: AgentRuns.attachedLease / 2) { journal, _, _ in
            let end = RunEvent.finished(RunEnd(.completed, reason: "completed"))
            let answer =
                if waits {
                    try await journal.suspend(Self.waiting, until: nil, summary: RunSummary())
                } else {
                    try await journal.finish(
                        [(end, [])], as: .completed, memory: nil, successor: nil, summary: RunSummary())
                }
            #expect(answer == .written)
        }
    }

    @Test(arguments: [true, false]) func aLastWriteThatTheStoreRefusesHidesNoLoss(isWoken: Bool) async throws {
        try await Self.expect(isCancelled: true, within: .seconds(30)) { journal, attachment, runs in
            if isWoken { try await runs.say("Go on.", to: "r") } else { await attachment.handBack() }
            let answer = try? await journal.suspend(Self.waiting, until: nil, summary: RunSummary())
            #expect(answer == (isWoken ? .news : nil))
            await attachment.handBack()
        }
    }

    /// Checks whether the owner of a new run is cancelled after `body`.
    private static func expect(
        isCancelled: Bool, within span: Duration,
        after body: @escaping @Sendable (inout RunJournal, HoldfastRunStore.Attachment, AgentRuns) async throws -> Void
    ) async throws {
        try await RunFixture.with { fixture in
            let (runs, request) = (fixture.runs, RunRequest(agent: "a", input: "go"))
            let attachment = try #require(try await runs.begin(request, id: "r", policy: .reject, by: "").attachment)
            _ = try await attachment.hold {
                var journal = RunJournal(
                    run: "r", store: attachment.store, activation: attachment.activation, most: -1, owned: 0, wakes: 0,
                    seen: 1)
                try await body(&journal, attachment, runs)
                try? await LiveRuntime().sleep(for: span)
                #expect(Task.isCancelled == isCancelled)
                return .waiting
            }
        }
    }
}
