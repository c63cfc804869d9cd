import HoldfastAgents
import HoldfastWorkflows
import TestWorld
import Testing

@Suite("Cleaning up", .timeLimit(.minutes(1))) struct CleanupTests {
    private let log = Log<String>()

    private func render(cleanup: ToolEffect = .idempotent, fails: Bool = false) -> Workflow<String, Bool> {
        Workflow("render") { [log] run, _ in
            try await run.step("rent", .idempotent, undoEffect: .idempotent) { _ in
            } undo: { _ in
                log.add("undone")
            }
            return try await run.withCleanup {
                try await run.ask("render", about: 1).isApproved
            } cleanup: {
                try await run.step("give back", cleanup) {
                    log.add("given back")
                    if fails { throw ToolError.outage("no answer") }
                }
                try await run.step("tell", .idempotent) { log.add("told") }
            }
        }
    }

    @Test func aWaitDoesNotCleanUpAndTheEndDoes() async throws {
        try await WorkflowFixture.with { fixture in
            #expect(try await fixture.runs.run(render(), "go", id: "r").status == .waiting)
            #expect(log.all.isEmpty)
            try await fixture.decide(.approve(arguments: nil))
            #expect(try await fixture.runs.resume("r", render()).status == .completed)
            #expect(log.all == ["given back", "told"])
        }
    }

    @Test func aCancelledRunCleansUpBeforeItUndoes() async throws {
        try await WorkflowFixture.with { fixture in
            #expect(try await fixture.runs.run(render(), "go", id: "r").status == .waiting)
            try await fixture.runs.cancel("r")
            #expect(try await fixture.runs.resume("r", render()).status == .cancelled)
            #expect(log.all == ["given back", "told", "undone"])
        }
    }

    @Test func aReplayDoesNotRepeatACleanup() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = render(cleanup: .unprotected(onUnknown: .askHuman), fails: true)
            #expect(try await fixture.runs.run(workflow, "go", id: "r").status == .waiting)
            try await fixture.runs.cancel("r")
            #expect(try await fixture.runs.resume("r", workflow).status == .waiting)
            #expect(try await fixture.runs.approvals().map(\.question.tool) == ["give back"])
            try await fixture.decide(.settle(result: [:]))
            #expect(try await fixture.runs.resume("r", workflow).status == .cancelled)
            #expect(log.all == ["given back", "told", "undone"])
        }
    }

    @Test func aCancelledTaskCleansUp() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("test") { [log] (run, _: String) in
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask {
                        try await run.withCleanup {
                            try await run.pause("rest", for: .seconds(3600))
                        } cleanup: {
                            try await run.step("give back", .idempotent) { log.add("given back") }
                        }
                    }
                    try await run.step("first", .pure) {}
                    group.cancelAll()
                }
            }
            let status = try await fixture.runs.run(workflow, "go", id: "r").status
            #expect(status == .completed)
            #expect(log.all == ["given back"])
        }
    }
}
