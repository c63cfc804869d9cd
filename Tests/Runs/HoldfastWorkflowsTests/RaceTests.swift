import HoldfastAgents
import HoldfastWorkflows
import TestWorld
import Testing

@Suite("A race of steps and waits", .timeLimit(.minutes(1))) struct StepRaceTests {
    private let hour = Duration.seconds(3600)

    @Test func aStepDoesNotWaitForAPauseAndWinsAgainInAReplay() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            let workflow = Workflow("test") { (run, _: String) in
                let (index, price) = try await run.race([
                    .pause("limit", for: hour, then: 90), Step("quote", .pure) { _ in 100 },
                ])
                log.add("\(index) \(price)")
                return try await run.ask("ship", about: price).isApproved
            }
            #expect(try await fixture.runs.run(workflow, "go", id: "r").status == .waiting)
            try await fixture.decide(.approve(arguments: nil))
            #expect(try await fixture.runs.resume("r", workflow).status == .completed)
            #expect(log.all == ["1 100", "1 100"])
        }
    }

    @Test func aPauseClosesAQuestionAndCutsAPureStepOff() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("test") { (run, _: String) in
                try await run.race([
                    try .ask("pay", about: 5) { _ in "answered" },
                    Step("look", .pure, limits: StepLimits(time: hour)) { _ in
                        try await Task.sleep(for: hour)
                        return "found"
                    },
                    .pause("limit", for: .milliseconds(50), then: "late"),
                ]).value
            }
            let info = try await fixture.runs.run(workflow, "go", id: "r")
            #expect(info.status == .completed)
            #expect(try await fixture.end().text == "late")
            #expect(try await fixture.runs.approvals().isEmpty)
        }
    }

    @Test func anAnswerWinsWhileAStepRunsAndTheStepIsStillUndone() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            let book = Step<String>("book", .idempotent, undoEffect: .idempotent) { _ in
                try await eventually { try await !fixture.runs.approvals().isEmpty }
                try await fixture.decide(.approve(arguments: nil))
                try await eventually { try await fixture.events().contains(.withdrawn(CallPlace(step: 1, index: 0))) }
                log.add("booked")
                return "booked"
            } undo: { (_: String, _) in
                log.add("undone")
            }
            let workflow = Workflow("test") { (run, _: String) -> String in
                log.add(try await run.race([book, try .ask("stop", about: 1) { _ in "stopped" }]).value)
                throw ToolError.refused("the customer has left")
            }
            let info = try await fixture.runs.run(workflow, "go", id: "r")
            #expect(info.status == .failed)
            #expect(log.all == ["booked", "stopped", "undone"])
        }
    }

    @Test func resumingARunDoesNotStartALoser() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            let pay = AnyTool(name: "pay", description: "Pays.", effect: .pure) { _, _ in
                log.add("begun")
                try await Task.sleep(for: hour)
                return .null
            }
            let workflow = Workflow("test") { (run, _: String) -> Int in
                _ = try await run.race([try .call(pay) { _ in 1 }, .pause("limit", for: .milliseconds(200), then: 2)])
                throw ToolError.refused("a bug")
            }
            _ = try await fixture.runs.run(workflow, "go", id: "r")
            try await fixture.runs.reopen("r")
            #expect(try await fixture.runs.resume("r", workflow).status == .failed)
            #expect(try await fixture.events().count { $0.kind == "called" } == 1 && log.all.count <= 1)
        }
    }

    @Test func shortPausesDoNotReplayTheCode() async throws {
        try await WorkflowFixture.with { fixture in
            let executions = Log<Int>()
            let workflow = Workflow("test") { (run, _: String) in
                executions.add(1)
                for _ in 1...10 { try await run.pause("poll", for: .milliseconds(10)) }
            }
            let info = try await fixture.runs.run(workflow, "go", id: "r")
            #expect(info.status == .completed && executions.all.count == 1)
        }
    }

    @Test func allTakesAWidth() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<Int>()
            let step = Step("part", .pure) { _ in
                log.add(1)
                await log.wait { $0.count == 20 }
                return 1
            }
            let workflow = Workflow("test") { (run, _: String) in
                try await run.all(Array(repeating: step, count: 20), width: 20).count
            }
            let info = try await fixture.runs.run(workflow, "go", id: "r")
            #expect(info.status == .completed)
        }
    }
}
