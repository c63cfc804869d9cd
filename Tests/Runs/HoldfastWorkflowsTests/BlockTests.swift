import HoldfastAgents
import HoldfastLocks
import HoldfastTesting
import HoldfastWorkflows
import TestWorld
import Testing

@Suite("Timeouts, read scopes and streams", .timeLimit(.minutes(2))) struct BlockTests {
    @Test(arguments: [(1, "done"), (3, "late")])
    func aTimeoutCoversAllWaitsOfItsBlock(days: Int, expected: String) async throws {
        let workflow = Workflow("offer") { (run, days: Int) -> String in
            do {
                return try await run.withTimeout("offer", after: .seconds(5 * 86_400)) {
                    for _ in 1...2 { try await run.pause("rest", for: .seconds(days * 86_400)) }
                    return try await run.step("book", .idempotent, with: "done", names: SharedNames(writes: ["a"])) {
                        text, _ in text
                    }
                }
            } catch is BlockTimeout { return "late" }
        }
        #expect(try await TestCluster.withClock { try await $0.run(workflow, days) } == expected)
    }

    @Test(arguments: [true, false])
    func aReadCountsOnlyInsideItsScope(writesInside: Bool) async throws {
        let changes = Log<Int>()
        let hasConflict = try await TestCluster.with { cluster in
            let workflow = Workflow("batch") { (run, _: String) -> Bool in
                func write() async throws {
                    try await run.step("write", .idempotent, names: SharedNames(writes: ["a"])) { _ in }
                }
                do {
                    try await run.withReadScope {
                        try await run.step("look", .pure, names: SharedNames(reads: ["a"])) { _ in changes.all }
                        try await run.step("disturb", .pure) {
                            try await cluster.locks.withLock("a") { _ in changes.add(1) }
                        }
                        if writesInside { try await write() }
                    }
                    try await write()
                } catch let failure as StepFailure where failure.conflict != nil { return true }
                return false
            }
            return try await cluster.run(workflow, "go")
        }
        #expect(hasConflict == writesInside)
    }

    @Test func aStreamIsASequence() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("talk") { (run, _: String) in try run.emit("progress", 1) }
            _ = try await fixture.runs.run(workflow, "go", id: "r")
            var events: [RunStreamEvent] = []
            for try await event in RunStream(of: "r", on: fixture.runs) { events.append(event) }
            #expect(events.map(\.kind) == ["custom", "end"])
            let next = try await RunStream(of: "r", on: fixture.runs, after: events[0].cursor).first { _ in true }
            #expect(next?.kind == "end")
            await #expect(throws: RunError.self) { for try await _ in RunStream(of: "none", on: fixture.runs) {} }
        }
    }
}
