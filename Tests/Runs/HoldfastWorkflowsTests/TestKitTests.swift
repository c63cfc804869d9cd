import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime
import HoldfastTesting
import HoldfastWorkflows
import TestWorld
import Testing

@Suite("A test crashes a worker and skips time", .timeLimit(.minutes(2))) struct TestKitTests {
    private let log = Log<String>()

    private func purchase(_ effect: ToolEffect) -> Workflow<String, Int> {
        Workflow("purchase") { [log] run, _ in
            try await run.step("reserve", .idempotent) { log.add("reserve") }
            return try await run.step("pay", effect) { step in
                log.add("pay \(step.attempt)")
                return 7
            }
        }
    }

    @Test(arguments: [(CrashPoint.before("pay"), ["pay 2"]), (.after("pay"), ["pay 1", "pay 2"])])
    func anIdempotentStepIsRepeated(point: CrashPoint, attempts: [String]) async throws {
        try await TestCluster.with { cluster in
            let output = try await cluster.run(purchase(.idempotent), "go", crashing: point)
            #expect(output == 7)
        }
        #expect(log.all == ["reserve"] + attempts)
    }

    @Test func anUnprotectedStepNeedsAPerson() async throws {
        try await TestCluster.with { cluster in
            let workflow = purchase(.unprotected(onUnknown: .askHuman))
            let output = try await cluster.run(workflow, "go", crashing: .after("pay")) { _ in .settle(result: 9) }
            #expect(output == 9)
        }
        #expect(log.all == ["reserve", "pay 1"])
    }

    @Test func aChildCrashes() async throws {
        let child = purchase(.idempotent)
        let parent = Workflow("order") { (run, _: String) in try await run.child(child, "go") }
        let output = try await TestCluster.with { cluster in
            try await cluster.run(parent, "go", children: child, crashing: .after("pay"))
        }
        #expect(output == 7)
        #expect(log.all == ["reserve", "pay 1", "pay 2"])
    }

    @Test func anAgentCrashes() async throws {
        let pay = AnyTool(name: "pay", description: "Pays.", effect: .idempotent) { [log] _, call in
            log.add("pay \(call.attempt)")
            return "paid"
        }
        let model = ScriptedModel(turns: [.init(calls: [.init("pay", [:])]), .init(say: "Done.")])
        let clerk = Agent(model: model, tools: try ToolSet([pay]))
        let end = try await TestCluster.with { try await $0.run(clerk, "Pay.", crashing: .after("pay")) }
        #expect(end.text == "Done.")
        #expect(log.all == ["pay 1", "pay 2"])
    }

    @Test func aPointThatIsNeverReachedFailsTheTest() async throws {
        try await TestCluster.with { cluster in
            let error = await #expect(throws: StalledRun.self) {
                try await cluster.run(purchase(.idempotent), "go", crashing: .after("pya"))
            }
            #expect(error?.description.contains("has not come to the point") == true)
        }
    }

    @Test func aMonthPasses() async throws {
        let workflow = Workflow("trial") { (run, _: String) in
            let start = try await run.now()
            for _ in 1...3 { try await run.pause("rest", for: .seconds(10 * 86_400)) }
            return Int((try await run.now().seconds - start.seconds) / 86_400)
        }
        let output = try await TestCluster.withClock { cluster in try await cluster.run(workflow, "go") }
        #expect(output == 30)
    }

    @Test func theStoreHasTheTimeOfTheTest() async throws {
        let pay = WorkflowEvent<Int>("pay")
        let workflow = Workflow("invoice") { [log] (run, _: String) in
            while true {
                if let cents = try await run.receive(pay, timeout: .seconds(86_400)) { return cents }
                try await run.step("remind", .idempotent) { log.add("reminded") }
            }
        }
        try await TestCluster.withClock { cluster in
            var handlers = HandlerRegistry()
            cluster.runs.serve(in: &handlers, workflows: workflow)
            let handle = try await workflow.start(
                "go", on: cluster.runs, options: StartOptions(delay: .seconds(86_400)))
            try await cluster.withWorker(handlers) {
                try await eventually { try await handle.info().status == .waiting }
                try await cluster.advanceTime(by: .seconds(3 * 86_400 + 3600))
                try await handle.send(pay, 5)
                #expect(try await handle.result() == 5)
            }
            let times = try await cluster.runs.entries(of: handle.id).map(\.at.seconds)
            #expect(Int((times[times.count - 1] - times[0]) / 86_400) == 3)
        }
        #expect(log.all == ["reminded", "reminded"])
        try await TestCluster.with { cluster in
            _ = await #expect(throws: RunError.self) { try await cluster.advanceTime(by: .seconds(1)) }
        }
    }
}
