import HoldfastAgents
import HoldfastJobs
import HoldfastWorkflows
import TestWorld
import Testing

@Suite("New code does no harm to runs that wait", .timeLimit(.minutes(1))) struct DeploymentTests {
    /// Charges, does what the release adds, and asks.
    private func order(
        _ log: Log<String>, then added: @escaping @Sendable (WorkflowRun) async throws -> Void = { _ in }
    ) -> Workflow<String, Bool> {
        Workflow("order") { (run, _: String) in
            try await run.step("charge", .idempotent, undoEffect: .idempotent) { _ in
                log.add("charged")
            } undo: { _ in
                log.add("refunded")
            }
            try await added(run)
            return try await run.ask("ship", about: 1).isApproved
        }
    }

    @Test func anErrorDuringTheReplayUndoesNothing() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            let broken = order(log) { _ in throw ToolError.refused("a bug") }
            #expect(try await fixture.runs.run(order(log), "go", id: "r").status == .waiting)
            let entries = try await fixture.events().count
            #expect(try await fixture.runs.checkReplay(of: order(log)).isEmpty)
            #expect(try await fixture.runs.checkReplay(of: broken)["r"]?.contains("a bug") == true)
            #expect(try await fixture.events().count == entries)

            try await fixture.decide(.approve(arguments: nil))
            #expect(try await fixture.runs.resume("r", broken).status == .failed)
            #expect(try await fixture.end().isChanged)
            try await fixture.runs.reopen("r")
            #expect(try await fixture.runs.resume("r", order(log)).status == .completed)
            #expect(log.all == ["charged"])
        }
    }

    @Test func aRunWaitsForAWorkerThatFits() async throws {
        try await WorkflowFixture.with { fixture in
            let (log, runs) = (Log<String>(), fixture.runs)
            let new = order(log) { run in
                if try await run.patched("check") { try await run.step("check", .pure) { log.add("check") } }
            }
            #expect(try await runs.run(new, "go", id: "r").status == .waiting)
            try await fixture.decide(.approve(arguments: nil))
            var (rolledBack, deployed) = (HandlerRegistry(), HandlerRegistry())
            runs.serve(in: &rolledBack, workflows: order(log))
            runs.serve(in: &deployed, workflows: new)
            try await fixture.serving(rolledBack) { [deployed] in
                while try await runs.parked().first?.count != 1 { try await Task.sleep(for: .milliseconds(10)) }
                let misfits = await runs.misfits(among: try await runs.list())
                #expect(misfits.map(\.run.id) == ["r"] && misfits[0].reason.contains("was check, and is ship now"))
                try await fixture.serving(deployed) {
                    let info = try await runs.wait(for: "r", patience: .seconds(50))
                    #expect(info.status == .completed)
                }
            }
            #expect(log.all == ["charged", "check"])
            #expect(try await fixture.events().count { if case .begun = $0 { true } else { false } } == 3)
        }
    }

    @Test(arguments: [CallRetry.Exhaustion.fail, .undo])
    func aStepCanFailWithoutAPerson(_ exhaustion: CallRetry.Exhaustion) async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            let workflow = order(log) { run in
                var limits = StepLimits()
                limits.retry = .every(.milliseconds(1), within: .seconds(60))
                (limits.retry.attempts, limits.retry.whenExhausted) = (2, exhaustion)
                try await run.step("book", .idempotent, limits: limits, undoEffect: .idempotent) { _ in
                    log.add("tried")
                    throw ToolError.outage("the service is away")
                } undo: { _ in
                    log.add("unbooked")
                }
            }
            let info = try await fixture.runs.run(workflow.refusals((any Error).self), "go", id: "r")
            #expect(info.status == .failed)
            #expect(
                log.all == ["charged", "tried", "tried"] + (exhaustion == .undo ? ["unbooked"] : []) + ["refunded"])
            #expect(try await fixture.end().notUndone == (exhaustion == .undo ? [] : ["book"]))
        }
    }

    @Test func aResultThatNoLongerFitsUndoesNothing() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            func workflow<Value: Codable & Sendable>(_ value: Value) -> Workflow<String, Value> {
                Workflow("order") { (run, _: String) in
                    let result = try await run.step("charge", .idempotent, undoEffect: .idempotent) { _ in
                        value
                    } undo: { _, _ in
                        log.add("refunded")
                    }
                    _ = try await run.ask("ship", about: 1)
                    return result
                }
            }
            #expect(try await fixture.runs.run(workflow("r-1"), "go", id: "r").status == .waiting)
            try await fixture.decide(.approve(arguments: nil))
            #expect(try await fixture.runs.resume("r", workflow(1)).status == .failed)
            #expect(try await fixture.end().reason.contains("is no Int"))
            #expect(log.all.isEmpty)
        }
    }

    @Test func aPatchHoldsOnlyForRunsThatHadNotPassedIt() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            let patched = order(log) { run in
                if try await run.patched("check") { try await run.step("check", .pure) { log.add("check \(run.id)") } }
            }
            #expect(try await fixture.runs.run(order(log), "go", id: "old").status == .waiting)
            #expect(try await fixture.runs.run(patched, "go", id: "new").status == .waiting)
            for run in ["old", "new"] {
                try await fixture.decide(.approve(arguments: nil), run: run)
                #expect(try await fixture.runs.resume(run, patched).status == .completed)
            }
            #expect(log.all == ["charged", "charged", "check new"])
        }
    }
}
