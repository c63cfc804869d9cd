import HoldfastAgents
import HoldfastRedis
import HoldfastWorkflows
import TestWorld
import Testing

@Suite("Steps", .timeLimit(.minutes(3))) struct StepTests {
    struct Trouble: Error {}

    @Test func aRecordedStepIsNotExecutedAgain() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            let workflow = Workflow("test") { (run, cents: Int) in
                let first = try await run.step("first", .idempotent) { step in
                    log.add("first \(step.idempotencyKey)")
                    return cents * 2
                }
                let second = try await run.step("second", .idempotent) { step in
                    log.add("second \(step.idempotencyKey)")
                    guard log.all.count > 2 else { throw ToolError.refused("not yet") }
                    return first + 1
                }
                return second
            }
            #expect(try await fixture.runs.run(workflow, 5, id: "r").status == .failed)
            #expect(try await fixture.end().reason == "the step second failed: not yet")
            // The failed step is tried again under its key, and the other one returns its result.
            try await fixture.runs.reopen("r")
            #expect(try await fixture.runs.resume("r", workflow).status == .completed)
            #expect(try await fixture.runs.result(of: "r", workflow, patience: .zero) == 11)
            #expect(log.all == ["first r:1:0", "second r:2:0", "second r:2:0"])
            #expect(try await fixture.runs.info("r")?.turns == 2)
            // The same input under the same id is the same run.
            #expect(try await fixture.runs.run(workflow, 5, id: "r").status == .completed)
            #expect(log.all.count == 3)
            await #expect(throws: RunError.otherRequest(run: "r")) {
                try await fixture.runs.start(workflow, 6, id: "r")
            }
        }
    }

    @Test func errorsAreTriedAgainWhereTheEffectAllowsIt() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            let limits = StepLimits(retry: CallRetry(attempts: 2, base: .milliseconds(1)))
            let workflow = Workflow("test") { (run, _: String) in
                do {
                    _ = try await run.step("read", .pure, limits: limits) { step -> Int in
                        log.add("read \(step.attempt)")
                        throw Trouble()
                    }
                } catch let failure as StepFailure {
                    log.add("\(failure.step) \(failure.mayHaveTakenEffect)")
                }
                // A person must say what became of it.
                return try await run.step("mail", limits: limits) { step -> String in
                    log.add("mail \(step.attempt)")
                    throw Trouble()
                }
            }
            #expect(try await fixture.runs.run(workflow, "go", id: "r").status == .waiting)
            #expect(log.all == ["read 1", "read 2", "read false", "mail 1"])
            let open = try #require(try await fixture.runs.approvals().first)
            #expect(open.question.reason == .unknownOutcome("Trouble()"))
            try await fixture.decide(.settle(result: "sent"))
            #expect(try await fixture.runs.resume("r", workflow).status == .completed)
            #expect(try await fixture.end().text == "sent")
        }
    }

    @Test func stepsRunAtTheSameTime() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            let workflow = Workflow("test") { (run, _: String) in
                try await run.all(
                    (1...5).map { number in
                        Step("part \(number)", .pure) { _ in
                            log.add("begun")
                            // Each waits for all others.
                            await log.wait { $0.count == 5 }
                            return number * 10
                        }
                    })
            }
            let info = try await fixture.runs.run(workflow, "go", id: "r")
            #expect(info.status == .completed)
            #expect(try await fixture.runs.result(of: "r", workflow, patience: .zero) == [10, 20, 30, 40, 50])
        }
    }

    @Test func stepsThatOverlapAreRefused() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("test") { (run, _: String) in
                try await run.step("first", .pure) { try await run.step("second", .pure) {} }
            }
            let info = try await fixture.runs.run(workflow, "go", id: "r")
            #expect(info.status == .failed)
            #expect(try await fixture.end().reason.contains("began while another step was running"))
        }
    }

    /// Others see the result, and a crash does not lose it, while the code does something else.
    @Test func aResultDoesNotWaitForTheNextStep() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("test") { (run, _: String) in
                let first = try await run.step("first", .pure) { 1 }
                try await eventually {
                    try await fixture.events().contains(where: { if case .ended = $0 { true } else { false } })
                }
                return try await run.step("second", .pure) { first + 1 }
            }
            let info = try await fixture.runs.run(workflow, "go", id: "r")
            #expect(info.status == .completed)
        }
    }

    @Test func aCancelLetsTheStepThatRunsEnd() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            let workflow = Workflow("test") { (run, _: String) in
                // Not even code that ignores errors comes to the next step.
                try? await run.step("first") { step in
                    try await fixture.runs.cancel(step.runID, reason: "enough")
                    log.add("first")
                }
                _ = try? await run.step("second") { log.add("second") }
            }
            #expect(try await fixture.runs.run(workflow, "go", id: "r").status == .cancelled)
            #expect(log.all == ["first"])
            #expect(try await fixture.end().reason == "cancelled: enough")
            let outcomes = try await fixture.events().filter { if case .ended = $0 { true } else { false } }
            #expect(outcomes.count == 1)
        }
    }

    @Test func aResultHasALimit() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("test") { (run, _: String) in
                try await run.step("too large", .pure) { String(repeating: "x", count: 64 << 20) }
            }
            let info = try await fixture.runs.run(workflow, "go", id: "r")
            #expect(info.status == .failed)
            let reason = try await fixture.end().reason
            #expect(reason.hasPrefix("the step too large failed") && reason.contains("more than 64 MiB"))
        }
    }

    @Test func aJournalHasALimit() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            let workflow = Workflow("test") { (run, _: String) in try await run.step("one more") { log.add("x") } }
            try await fixture.runs.start(workflow, "go", id: "r")
            // As if so many had been written.
            _ = try await fixture.client.send(RedisCommand("HSET", "rq:hf:run:r", "entries", "100000"))
            #expect(try await fixture.runs.resume("r", workflow).status == .stopped)
            #expect(try await fixture.end().reason == "its journal has reached the limit of 100000 entries")
            #expect(log.all.isEmpty)
        }
    }

    /// The first step costs as much as the last, and each costs one write. A pure step costs none.
    @Test func aStepCostsOneRoundTrip() async throws {
        let clock = ManualClock(isRunning: true)
        try await WorkflowFixture.with(runtime: clock) { fixture in
            let costs = Log<Int>()
            let steps = 300
            let workflow = Workflow("test") { (run, _: String) in
                clock.pause()
                defer { clock.resume() }
                for number in 0..<steps {
                    let read = try await run.step("read", .pure) { number }
                    let result = try await run.step("write", .idempotent, with: read) { given, _ in given }
                    #expect(result == number)
                    costs.add(Int(fixture.client.writeCounters.commands))
                }
            }
            let info = try await fixture.runs.run(workflow, "go", id: "r")
            #expect(info.status == .completed)
            // The run's own set-up may still send commands beside the first steps.
            let each = zip(costs.all, costs.all.dropFirst()).map { $1 - $0 }
            #expect(each.suffix(250) == ArraySlice(repeating: 1, count: 250), "\(each)")
        }
    }

    /// What a step with an effect may depend on is in the journal before the effect happens.
    @Test func thePastIsWrittenBeforeAnEffect() async throws {
        try await WorkflowFixture.with { fixture in
            @Sendable func ended() async throws -> Int {
                try await fixture.events().count { if case .ended = $0 { true } else { false } }
            }
            let workflow = Workflow("test") { (run, _: String) in
                try await run.step("read", .pure) { 1 }
                let seen = try await run.step("mail") { try await ended() }
                // A worker that dies now must not send the mail again.
                return [seen, try await run.step("read again", .pure) { try await ended() }]
            }
            let info = try await fixture.runs.run(workflow, "go", id: "r")
            #expect(info.status == .completed)
            let seen = try await fixture.runs.result(of: "r", workflow, patience: .zero)
            #expect(seen == [1, 2])
        }
    }

    /// Others see a pure step that takes long, and what happened before it.
    @Test func aPureStepIsWrittenWhileItRuns() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("test") { (run, _: String) in
                try await run.step("write", .idempotent) {}
                try await run.step("read", .pure) {
                    try await eventually {
                        try await fixture.events().contains(.called(CallPlace(step: 2, index: 0), attempt: 1))
                    }
                }
            }
            let info = try await fixture.runs.run(workflow, "go", id: "r")
            #expect(info.status == .completed)
        }
    }
}
