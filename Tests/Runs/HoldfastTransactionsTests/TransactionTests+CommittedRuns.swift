import HoldfastAgents
import HoldfastWorkflows
import Testing

@testable import HoldfastTransactions

extension TransactionTests {
    private static let listener = Workflow("listener") { (run, _: Int) in
        try await run.receive("word", as: String.self)
    }

    private func commitRun(_ site: Site) async throws -> String {
        try await site.database.transaction { try await $0.start(Self.listener, 1) }
    }

    @Test func anIDWorksFromItsCommitOn() async throws {
        let site = try await Site()
        #expect(try await site.runs.info(commitRun(site))?.status == .queued)
        #expect(try await site.runs.wait(for: commitRun(site), patience: .zero).status == .queued)
        #expect(try await site.runs.published(by: commitRun(site)).isEmpty)
        #expect(try await site.runs.value("total", of: commitRun(site), patience: .zero) == nil)
        #expect(try await site.runs.request("total", to: commitRun(site), patience: .zero) == nil)

        let run = try await commitRun(site)
        #expect(try await site.runs.send("word", "hello", to: run))
        #expect(try await site.number("SELECT count(*) FROM holdfast.outbox") == 0)
        #expect(try await site.serving(Self.listener) { try await site.result(of: run, Self.listener) } == "hello")
    }

    @Test func aRunThatIsCancelledAfterItsCommitIsHeldBackFromWorkers() async throws {
        let site = try await Site()
        let run = try await commitRun(site)
        #expect(try await site.runs.cancel(run))
        let first = try await site.runs.entries(of: run)[0].event
        var delay: Duration?
        if case .created(let request) = first { delay = request.delay }
        #expect(delay != nil)
        let ended = try await site.serving(Self.listener) {
            try await site.runs.wait(for: run, patience: .seconds(120))
        }
        #expect(ended.status == .cancelled)
    }

    @Test func aRunThatWasRolledBackIsNotFound() async throws {
        let site = try await Site()
        await #expect(throws: CancellationError.self) {
            try await site.database.transaction { db in
                try await db.start(Self.listener, 1, id: "never-committed")
                throw CancellationError()
            }
        }
        let error = await #expect(throws: RunError.self) { try await site.runs.cancel("never-committed") }
        #expect(error?.description.contains("outbox") == true)
    }
}
