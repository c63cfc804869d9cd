import Dispatch
import HoldfastAgents
import HoldfastTesting
import HoldfastWorkflows
import TestWorld
import Testing

@Suite("Tasks in a workflow", .timeLimit(.minutes(2))) struct TaskTests {
    @TaskLocal static var customer = "nobody"

    @Test func aGroupGetsItsResultsInTheRecordedOrder() async throws {
        try await WorkflowFixture.with { fixture in
            let (seen, orders) = (Log<Int>(), Log<[Int]>())
            let workflow = Workflow("test") { (run, _: String) in
                let order = try await withThrowingTaskGroup(of: Int.self) { group in
                    for number in 0..<4 {
                        group.addTask {
                            try await run.step("part", .idempotent) {
                                // The last one ends first, so all must run at the same time.
                                await seen.wait { $0.count >= 3 - number }
                                return number
                            }
                        }
                    }
                    return try await group.reduce(into: [Int]()) { order, number in
                        order.append(number)
                        seen.add(number)
                    }
                }
                orders.add(order)
                return try await run.ask("go on", about: order).isApproved
            }
            #expect(try await fixture.runs.run(workflow, "go", id: "r").status == .waiting)
            try await fixture.decide(.approve(arguments: nil))
            #expect(try await fixture.runs.resume("r", workflow).status == .completed)
            #expect(orders.all == [[3, 2, 1, 0], [3, 2, 1, 0]])
        }
    }

    @Test func oneTaskGoesOnWhileAnotherWaitsForAPerson() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<Int>()
            let workflow = Workflow("test") { (run, _: String) in
                async let answer = run.ask("pay", about: 1)
                for number in 1...3 { try await run.step("work", .idempotent) { log.add(number) } }
                return try await answer.isApproved
            }
            #expect(try await fixture.runs.run(workflow, "go", id: "r").status == .waiting)
            #expect(log.all == [1, 2, 3])
            try await fixture.decide(.approve(arguments: nil))
            #expect(try await fixture.runs.resume("r", workflow).status == .completed)
            #expect(log.all == [1, 2, 3])
        }
    }

    @Test func cancellingATaskClosesItsQuestionAndLetsItsEffectEnd() async throws {
        try await WorkflowFixture.with { fixture in
            let (hasBegun, log) = (Gate(), Log<String>())
            let workflow = Workflow("test") { (run, _: String) in
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask {
                        do { _ = try await run.ask("pay", about: 1) } catch is CancellationError { log.add("closed") }
                    }
                    group.addTask {
                        let receipt = try await run.step("book", .idempotent) {
                            hasBegun.open()
                            await log.wait(for: "closed")
                            return "booked"
                        }
                        log.add(receipt)
                        try await run.step("too late") { log.add("too late") }
                    }
                    try await run.step("first", .pure) { try await hasBegun.pass() }
                    group.cancelAll()
                }
            }
            let status = try await fixture.runs.run(workflow, "go", id: "r").status
            #expect(status == .completed)
            #expect(try await fixture.runs.approvals().isEmpty)
            #expect(log.all == ["closed", "booked"])
        }
    }

    @Test func aStepHasTheTaskLocalValuesOfItsCaller() async throws {
        let workflow = Workflow("test") { (run, _: String) in
            try await Self.$customer.withValue("ann") { try await run.step("look", .pure) { Self.customer } }
        }
        let output = try await TestCluster.with { cluster in try await cluster.run(workflow, "go") }
        #expect(output == "ann")
    }

    @Test func aStepThatBlocksItsThreadHoldsUpNoOtherStep() async throws {
        let (begun, released) = (DispatchSemaphore(value: 0), DispatchSemaphore(value: 0))
        @Sendable func block() -> Bool {
            begun.signal()
            return released.wait(timeout: .now() + 30) == .success
        }
        @Sendable func hasBegun() -> Bool { begun.wait(timeout: .now()) == .success }
        let workflow = Workflow("test") { (run, _: String) in
            async let isReleased = run.step("block", .pure) { block() }
            while try await !run.step("look", .idempotent, { hasBegun() }) {}
            _ = try await run.step("release", .idempotent) { released.signal() }
            return try await isReleased
        }
        #expect(try await TestCluster.with { cluster in try await cluster.run(workflow, "go") })
    }

    @Test func anUnstructuredTaskCanMakeSteps() async throws {
        let workflow = Workflow("test") { (run, _: String) in
            try await Task { try await run.step("one", .pure) { 1 } + run.step("two", .idempotent) { 2 } }.value
        }
        let output = try await TestCluster.with { cluster in try await cluster.run(workflow, "go") }
        #expect(output == 3)
    }

    /// Both branches read the stock before either writes it.
    @Test(arguments: [true, false]) func branchesThatShareStateNeedNames(isNamed: Bool) async throws {
        let (stock, reads) = (Log<Int>(), Log<Int>())
        stock.add(10)
        @Sendable func take(in run: WorkflowRun) async throws {
            while true {
                let left = try await run.step("look", .pure, names: SharedNames(reads: ["stock"])) { _ in
                    let left = stock.all[stock.all.count - 1]
                    reads.add(left)
                    await reads.wait { $0.count >= 2 }
                    return left
                }
                do {
                    return try await run.step("take", .idempotent, names: SharedNames(writes: ["stock"])) { _ in
                        stock.add(left - 1)
                    }
                } catch let failure as StepFailure where failure.conflict != nil { continue }
            }
        }
        let workflow = Workflow("test") { (run, _: String) in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for name in ["ann", "bob"] {
                    group.addTask {
                        if isNamed {
                            try await run.branch(name) { try await take(in: run) }
                        } else {
                            try await take(in: run)
                        }
                    }
                }
                try await group.waitForAll()
            }
        }
        try await TestCluster.with { cluster in
            if isNamed {
                _ = try await cluster.run(workflow, "go")
            } else {
                let error = await #expect(throws: StalledRun.self) { try await cluster.run(workflow, "go") }
                #expect(error?.description.contains("the step look uses shared state") == true)
            }
        }
        #expect(stock.all == (isNamed ? [10, 9, 8] : [10]))
    }

    /// The tasks wait for something outside, which lets them ask in the other order in the replay.
    @Test(arguments: [true, false]) func equalStepsAfterOtherWaitsNeedNames(isNamed: Bool) async throws {
        try await WorkflowFixture.with { fixture in
            let (results, begun) = (Log<String>(), Log<String>())
            func workflow(first: String) -> Workflow<String, Bool> {
                let hasAsked = Gate()
                return Workflow("test") { run, _ in
                    @Sendable func price(_ item: String) async throws -> String {
                        if item != first { try await hasAsked.pass() }
                        async let price = run.step("price", .pure) {
                            begun.add(item)
                            hasAsked.open()
                            await begun.wait { $0.count == 2 }
                            return item
                        }
                        // In the replay no step is executed, so nothing else would let the other task go on.
                        if first == "lamp" { hasAsked.open() }
                        return try await price
                    }
                    @Sendable func branch(_ item: String) async throws -> String {
                        do {
                            return isNamed
                                ? try await run.branch(item) { try await price(item) } : try await price(item)
                        } catch {
                            begun.add("refused")
                            throw error
                        }
                    }
                    async let chair = branch("chair")
                    async let lamp = branch("lamp")
                    results.add(try await "\(chair) \(lamp)")
                    return try await run.ask("buy", about: 1).isApproved
                }
            }
            let status = try await fixture.runs.run(workflow(first: "chair"), "go", id: "r").status
            guard isNamed else {
                #expect(try await fixture.end().reason.contains("a replay could not tell the two apart"))
                return
            }
            #expect(status == .waiting)
            try await fixture.decide(.approve(arguments: nil))
            #expect(try await fixture.runs.resume("r", workflow(first: "lamp")).status == .completed)
            #expect(results.all == ["chair lamp", "chair lamp"])
        }
    }
}
