import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime
import HoldfastWorkflows
import TestWorld
import Testing

@Suite("Workflows wait without a worker", .timeLimit(.minutes(1))) struct WaitTests {
    @Test func forAPerson() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("test") { (run, cents: Int) in
                try await run.ask("pay out", about: ["cents": cents])
            }
            for (id, verdict, answer) in [
                ("a", .approve(arguments: nil), PersonsAnswer.approved(details: ["cents": 7], by: "eve")),
                ("b", .approve(arguments: ["cents": 5]), .approved(details: ["cents": 5], by: "eve")),
                ("c", .deny(reason: "no"), .denied(reason: "no", by: "eve")),
            ] as [(String, RunDecision.Verdict, PersonsAnswer)] {
                #expect(try await fixture.runs.run(workflow, 7, id: id).status == .waiting)
                let open = try #require(try await fixture.runs.approvals(of: id).first)
                #expect(open.question.tool == "pay out")
                #expect(open.question.arguments == ["cents": 7])
                let counts = try await Queue(fixture.runs.queue, client: fixture.client).counts()
                #expect(counts.queued + counts.started + counts.scheduled + counts.deferred == 0)
                try await fixture.decide(verdict, run: id)
                #expect(try await fixture.runs.resume(id, workflow).status == .completed)
                #expect(try await fixture.runs.result(of: id, workflow, patience: .zero) == answer)
            }
        }
    }

    @Test func untilAQuestionExpires() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("test") { (run, _: String) in
                try await run.ask("pay out", about: "all", expires: .milliseconds(100))
            }
            var handlers = HandlerRegistry()
            fixture.runs.serve(in: &handlers, workflows: workflow)
            try await fixture.runs.start(workflow, "go", id: "r")
            try await fixture.serving(handlers) {
                let answer = try await fixture.runs.result(of: "r", workflow, patience: .seconds(50))
                #expect(answer == .expired)
            }
            #expect(try await fixture.runs.approvals().isEmpty)
        }
    }

    @Test func forTimesJobsAndOtherRuns() async throws {
        try await WorkflowFixture.with { fixture in
            struct Order: Codable { var pages: Int }
            let runs = fixture.runs
            let queue = Queue(try QueueName("jobs"), client: fixture.client)
            let render = AnyTool.job(
                name: "render", description: "Renders.", parameters: .object([.required("pages", .integer())]),
                function: "render", queue: queue)
            let ask = AnyTool.agent(name: "ask", description: "Asks.", agent: "inner", runs: runs)
            let inner = Workflow("inner") { (run, question: String) in
                try await run.step("answer", .pure) { "\(question) Yes." }
            }
            let outer = Workflow("outer") { (run, order: Order) in
                try await run.pause("rest", for: .milliseconds(50))
                let pages = try await run.call(render, ["pages": .integer(Int64(order.pages))])
                let answer = try await run.call(ask, ["input": "Good?"])
                return [pages.string ?? "", answer.string ?? ""]
            }
            var handlers = HandlerRegistry()
            runs.serve(in: &handlers, workflows: inner, outer)
            handlers.register("render") { (order: Order, _: JobContext) in "\(order.pages) pages" }
            try await runs.start(outer, Order(pages: 3), id: "r")
            try await fixture.serving(handlers) {
                let result = try await runs.result(of: "r", outer, patience: .seconds(50))
                #expect(result == ["3 pages", "Good? Yes."])
            }
            #expect(try await runs.info("r:3:0")?.parent == "r")
        }
    }

    /// A run waits while its workflow is changed.
    @Test func aChangeOfTheCodeIsNoticed() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            func workflow(_ name: String) -> Workflow<String, String> {
                Workflow("test") { run, _ in
                    do { try await run.step(name) { log.add(name) } } catch {
                        if case RunError.changed = error { log.add("typed") }
                        throw error
                    }
                    return try await run.ask("go on", about: "it").isApproved ? "paid" : "not paid"
                }
            }
            #expect(try await fixture.runs.run(workflow("pay"), "go", id: "r").status == .waiting)
            try await fixture.decide(.approve(arguments: nil))
            #expect(try await fixture.runs.resume("r", workflow("pay out")).status == .failed)
            #expect(log.all == ["pay", "typed"])
            let error = RunError.changed(run: "r", step: 1, recorded: "pay", wanted: "pay out")
            #expect(try await fixture.end().reason == "\(error)")
            // The way out that the error names.
            try await fixture.runs.reopen("r")
            #expect(try await fixture.runs.resume("r", workflow("pay")).status == .completed)
            #expect(try await fixture.end().text == "paid")
            #expect(log.all == ["pay", "typed"])
        }
    }

    @Test func aCancelReachesTheRunThatIsAwaited() async throws {
        try await WorkflowFixture.with { fixture in
            let runs = fixture.runs
            let ask = AnyTool.agent(name: "ask", description: "Asks.", agent: "inner", runs: runs)
            let inner = Workflow("inner") { (run, _: String) in
                _ = try await run.ask("pay", about: 1)
                return "paid"
            }
            let outer = Workflow("outer") { (run, _: String) in try await run.call(ask, ["input": "Pay."]).string ?? ""
            }
            var handlers = HandlerRegistry()
            runs.serve(in: &handlers, workflows: inner, outer)
            try await runs.start(outer, "go", id: "r")
            try await fixture.serving(handlers) {
                try await eventually { try await runs.approvals().count == 1 }
                try await runs.cancel("r", reason: "enough")
                for run in ["r", "r:1:0"] { try await eventually { try await runs.info(run)?.status == .cancelled } }
                #expect(try await runs.approvals().isEmpty)
                for run in ["r:1:0", "r"] { try await runs.reopen(run) }
                try await eventually { try await runs.approvals().count == 1 }
                try await fixture.decide(.approve(arguments: nil), run: "r:1:0")
                #expect(try await runs.result(of: "r", outer, patience: .seconds(50)) == "paid")
            }
        }
    }
}
