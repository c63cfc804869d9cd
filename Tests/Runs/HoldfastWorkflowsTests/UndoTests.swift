import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastTesting
import HoldfastWorkflows
import TestWorld
import Testing

@Suite("Undoing steps", .timeLimit(.minutes(2))) struct UndoTests {
    struct Trouble: Error {}

    private let log = Log<String>()

    private func booking(_ name: String) -> Step<String> {
        Step(name) { _ in
            name.uppercased()
        } undo: { [log] code, step in
            log.add("\(code) \(step.idempotencyKey)")
        }
    }

    @Test func aFailedRunUndoesItsFinishedStepsFromTheLastToTheFirstAndOnce() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("trip") { (run, _: String) in
                _ = try await run.all([booking("flight"), booking("hotel")])
                try await run.step("mail") {}
                try await run.step("car") { _ in
                    throw ToolError.refused("no cars")
                } undo: { _ in
                    log.add("car")
                }
            }
            #expect(try await fixture.runs.run(workflow, "go", id: "r").status == .failed)
            #expect(try await fixture.end().reason == "the step car failed: no cars\nUndone: hotel, flight.")
            #expect(log.all == ["HOTEL r:4:0", "FLIGHT r:5:0"])

            // The run does not go forward again, and neither does a copy of its undone steps.
            let batch = try await fixture.runs.apply(.continue, to: ["r"], by: "ann")
            #expect(batch.done == [] && batch.refused.first?.reason.contains("were undone") == true)
            try await fixture.runs.reactivate("r", by: "ann")
            #expect(try await fixture.runs.resume("r", workflow).status == .failed)
            await #expect(throws: RunError.self) { try await fixture.runs.fork("r", at: 2, adding: []) }
            #expect(log.all.count == 2)
        }
    }

    @Test(arguments: [true, false])
    func aCompletedChildIsUndoneOnce(hasUndo: Bool) async throws {
        try await TestCluster.with { cluster in
            let flight = Workflow("flight") { (run, _: String) in try await run.all([booking("seat")]) }
            let trip = Workflow("trip") { (run, _: String) in
                if hasUndo {
                    try await run.child(flight, "go", undo: { codes, _ in log.add("\(codes)") })
                } else {
                    try await run.child(flight, "go")
                }
                throw Trouble()
            }.refusals(Trouble.self)
            var handlers = HandlerRegistry()
            cluster.runs.serve(in: &handlers, workflows: trip, flight)
            try await cluster.withWorker(handlers) {
                _ = try await cluster.runs.start(trip, "go", id: "r")
                _ = try await cluster.end(of: "r")
            }
            let states = try await cluster.runs.effects.list(EffectFilter(EffectScope(tool: "seat"))).effects.map(
                \.state)
            #expect(try await cluster.runs.end(of: "r")?.notUndone == [])
            #expect(log.all.count == 1 && (log.all == [#"["SEAT"]"#]) == hasUndo && states == [.undone])
        }
    }

    @Test func aCancellationEndsTheWaitForALock() async throws {
        try await TestCluster.with { cluster in
            let trip = Workflow("trip") { (run, _: String) in
                _ = try await run.all([booking("flight")])
                try await ClientCall.unrecorded { _ = try await cluster.runs.cancel("r") }
                try await cluster.locks.withLock("seat", wait: .forever) { _ in log.add("held") }
            }
            let lease = try await cluster.locks.acquire("seat", ttl: .seconds(60))
            #expect(try await cluster.runs.run(trip, "go", id: "r").status == .cancelled)
            #expect(log.all == ["FLIGHT r:2:0"])
            await cluster.locks.release(lease)
        }
    }

    @Test func aRunThatCompletesUndoesNothing() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("trip") { (run, _: String) in try await run.all([booking("flight")]) }
            let info = try await fixture.runs.run(workflow, "go", id: "r")
            #expect(info.status == .completed)
            #expect(log.all.isEmpty)
        }
    }

    @Test func aCancellationAfterTheLastStepUndoesThemToo() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("trip") { (run, _: String) in
                _ = try await run.all([booking("flight")])
                try await fixture.runs.cancel("r")
            }
            let info = try await fixture.runs.run(workflow, "go", id: "r")
            #expect(info.status == .cancelled)
            #expect(log.all == ["FLIGHT r:2:0"])
        }
    }

    @Test func aWorkerWithoutTheCodeLeavesACancelledRunToOneThatCanUndoIt() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("trip") { (run, _: String) in
                _ = try await run.all([booking("flight")])
                _ = try await run.ask("go", about: "Rome")
            }
            var (able, stranger) = (HandlerRegistry(), HandlerRegistry())
            fixture.runs.serve(in: &able, workflows: workflow)
            let asked = Log<String>()
            fixture.runs.serve(in: &stranger) { request in
                asked.add(request.agent)
                return nil
            }
            try await fixture.runs.start(workflow, "go", id: "r")
            try await fixture.serving(able) {
                try await eventually { try await fixture.runs.info("r")?.status == .waiting }
            }
            try await fixture.runs.cancel("r", reason: "ill")
            try await fixture.serving(stranger) { try await eventually { !asked.all.isEmpty } }
            #expect(try await fixture.runs.resume("r", workflow).status == .cancelled)
            #expect(try await fixture.end().reason == "cancelled: ill\nUndone: flight.")
            #expect(log.all == ["FLIGHT r:3:0"])
            #expect(try await fixture.runs.approvals().isEmpty)
        }
    }

    @Test func anUndoWithAnUnknownOutcomeAsksAPerson() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("trip") { (run, _: String) in
                _ = try await run.all([booking("flight")])
                try await run.step("pay") { _ in
                } undo: { _ in
                    log.add("refund")
                    throw Trouble()
                }
                try await fixture.runs.cancel("r")
            }
            #expect(try await fixture.runs.run(workflow, "go", id: "r").status == .waiting)
            #expect(try await fixture.runs.approvals().map(\.question.tool) == ["undo pay"])
            try await fixture.decide(.settle(result: [:]))
            #expect(try await fixture.runs.resume("r", workflow).status == .cancelled)
            #expect(log.all == ["refund", "FLIGHT r:4:0"])
        }
    }

    @Test func aRunWhoseCodeHasChangedIsNotUndone() async throws {
        try await WorkflowFixture.with { fixture in
            @Sendable func workflow(asking name: String) -> Workflow<String, Bool> {
                Workflow("trip") { run, _ in
                    _ = try await run.all([booking("flight")])
                    return try await run.ask(name, about: "Rome").isApproved
                }
            }
            #expect(try await fixture.runs.run(workflow(asking: "go"), "go", id: "r").status == .waiting)
            try await fixture.decide(.approve(arguments: nil))
            #expect(try await fixture.runs.resume("r", workflow(asking: "leave")).status == .failed)
            try await fixture.runs.reopen("r")
            #expect(try await fixture.runs.resume("r", workflow(asking: "go")).status == .completed)
            #expect(log.all.isEmpty)
        }
    }
}
