import Foundation
import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastTesting
import HoldfastWorkflows
import TestWorld
import Testing

private struct Wage: Codable {
    let person: String
    let cents: Int
}

private struct Declined: StepRefusal { let missing: Int }

@Suite("Ordinary code survives its replays", .timeLimit(.minutes(2))) struct GuardTests {
    private let log = Log<String>()

    /// Executes `first` until its question, and then `second`.
    private func deploy<Output>(
        _ first: Workflow<String, Output>, _ second: Workflow<String, Output>, _ runs: AgentRuns
    )
        async throws
    {
        #expect(try await runs.run(first, "go", id: "r").status == .waiting)
        #expect(try await runs.checkReplay(of: second) == [:])
        while let open = try await runs.approvals(of: "r").first {
            try await runs.decide(open.id, RunDecision(.approve(arguments: nil), by: "eve"))
            _ = try await runs.resume("r", second)
        }
        #expect(try await runs.end(of: "r")?.reason == "completed")
    }

    @Test func aPersonSeesAndChangesTheArguments() async throws {
        let workflow = Workflow("payroll") { (run, _: String) in
            try await run.step("pay", with: Wage(person: "ann", cents: 900)) { wage, _ in wage.cents }
        }
        let cents = try await TestCluster.with { cluster in
            try await cluster.run(workflow, "go", crashing: .before("pay")) { question in
                #expect(question.arguments == ["person": "ann", "cents": 900])
                return .approve(arguments: ["person": "ann", "cents": 700])
            }
        }
        #expect(cents == 700)
    }

    @Test func aSecretReachesItsStepButNotTheJournal() async throws {
        let workflow = Workflow("login") { [log] (run, _: String) in
            try await run.step("send", with: "swordfish-12345") { password, _ in log.add(password) }
        }
        try await WorkflowFixture.with { fixture in
            let options = StartOptions(id: "r", secrets: ["password": "swordfish-12345"])
            try await workflow.start("go", on: fixture.runs, options: options)
            _ = try await fixture.runs.resume("r", workflow)
            #expect(try await !"\(fixture.events())".contains("swordfish"))
        }
        #expect(log.all == ["swordfish-12345"])
    }

    @Test func aTestFindsAnOrderThatChanges() async throws {
        let workflow = Workflow("payroll") { [log] (run, people: [String]) in
            log.add("executed")
            for person in log.all.count == 1 ? people : people.reversed() {
                try await run.step("pay", with: person) { _, _ in }
            }
        }
        try await TestCluster.with { cluster in
            let error = await #expect(throws: StalledRun.self) { try await cluster.run(workflow, ["ann", "bob"]) }
            #expect(error?.description.contains(#"input was "ann", and is "bob""#) == true)
        }
    }

    @Test(arguments: [false, true]) func clientCallsInAnotherOrderStopTheRun(erases: Bool) async throws {
        try await WorkflowFixture.with { fixture in
            func workflow(for thread: String) -> Workflow<String, Bool> {
                Workflow("sweep") { run, _ in
                    var filter = RunFilter()
                    filter.thread = thread
                    _ = try await erases ? fixture.runs.erase(.thread(thread)).runs : fixture.runs.count(filter)
                    return try await run.ask("go on", about: 0).isApproved
                }
            }
            _ = try await fixture.runs.run(workflow(for: "ann"), "go", id: "r")
            #expect(try await fixture.runs.checkReplay(of: workflow(for: "ann")).isEmpty)
            #expect(try await fixture.runs.checkReplay(of: workflow(for: "bob")).count == 1)
        }
    }

    @Test func aRunThatWaitsSurvivesTheChangeToArguments() async throws {
        let third = Decimal(1) / 3
        let old = Workflow("payroll") { [log] (run, _: String) in
            try await run.step("pay") { log.add("ann") }
            try await run.branch("b") { try await run.step("pay") { log.add("bob") } }
            _ = try await run.ask("go on", about: JSONValue(encoding: third))
        }
        let new = Workflow("payroll") { [log] (run, _: String) in
            for _ in 1...2 {
                try await run.step("pay", with: "ann") { person, _ in log.add(person) }
                try await run.branch("b") { try await run.step("pay", with: "bob") { person, _ in log.add(person) } }
                _ = try await run.ask("go on", about: third)
            }
        }
        try await WorkflowFixture.with { try await deploy(old, new, $0.runs) }
        #expect(log.all == ["ann", "bob", "ann", "bob"])
    }

    @Test func aRunWithoutStepsForItsClientCallsGoesOn() async throws {
        try await WorkflowFixture.with { fixture in
            let old = Workflow("order") { (run, _: String) in _ = try await run.ask("go on", about: 0) }
            let new = Workflow("order") { (run, _: String) in
                try await fixture.runs.start("payout", "7")
                for _ in 1...2 { _ = try await run.ask("go on", about: 0) }
            }
            try await deploy(old, new, fixture.runs)
            #expect(try await fixture.runs.list().count { $0.agent == "payout" } == 1)
        }
    }

    @Test func aReplayGetsTheSameErrorsAndRepeatsNoCall() async throws {
        try await WorkflowFixture.with { [log] fixture in
            let runs = fixture.runs
            let inner = Workflow("inner") { (run, _: String) in try await run.step("act") { log.add("inner") } }
            let workflow = Workflow("order") { (run, _: String) in
                await #expect(throws: RunError.self) { try await runs.send("item", to: "late") }
                try await runs.start("other", "7", id: "late", thread: "t")
                await #expect(throws: RunError.threadBusy(thread: "t", run: "late")) {
                    try await runs.start("other", "8", thread: "t")
                }
                try await runs.send("item", to: "late")
                _ = try await runs.run(inner, "go")
                let failure = await #expect(throws: StepFailure.self) {
                    try await run.step("charge") { () -> Int in throw Declined(missing: 5) }
                }
                #expect(failure?.error(as: Declined.self)?.missing == 5)
                #expect(failure?.error(as: LockGap.self) == nil)
                _ = try await run.ask("go on", about: 0)
            }
            try await deploy(workflow, workflow, runs)
            #expect(try await fixture.events(of: "late").count { $0.kind == "sent" } == 1)
        }
        #expect(log.all == ["inner"])
    }

    @Test func aReplayReadsWhatTheFirstExecutionHasRead() async throws {
        try await WorkflowFixture.with { [log] fixture in
            let runs = fixture.runs
            let other = Workflow("other") { (run, _: String) in
                try await run.publish("state", "open")
                _ = try await run.ask("pay", about: 7)
            }
            _ = try await runs.run(other, "go", id: "o")
            let question = try #require(try await runs.approvals(of: "o").first)
            let workflow = Workflow("order") { (run, _: String) in
                #expect(try await runs.info("o")?.status == .waiting)
                #expect(try await runs.list([.waiting]).map(\.id) == ["o"])
                #expect(try await runs.find(RunFilter()).runs.contains { $0.info.id == "o" })
                #expect(try await runs.end(of: "o") == nil)
                #expect(try await runs.published(by: "o") == ["state": "open"])
                #expect(try await runs.value("state", of: "o", patience: .zero) == "open")
                #expect(try await runs.approvals(of: "o") == [question])
                try await runs.decide(question.id, asked: question.asked, RunDecision(.deny(reason: ""), by: "eve"))
                try await run.step("finish") { try await runs.resume("o", other).id }
                #expect(try await runs.wait(for: "o", patience: .seconds(60)).status == .completed)
                #expect(try await runs.end(of: "o")?.reason == "completed")
                #expect(try await !runs.cancel("o"))
                try await runs.delete("o")
                log.add("passed")
                _ = try await run.ask("go on", about: 0)
            }
            try await deploy(workflow, workflow, runs)
        }
        #expect(log.all.count == 3)
    }

    @Test func aReplayLeavesWhatAnOperatorHasChangedSince() async throws {
        try await WorkflowFixture.with { fixture in
            let runs = fixture.runs
            let scope = EffectScope(tool: "pay")
            let workflow = Workflow("order") { (run, _: String) in
                try await runs.schedule("nightly", CronSchedule("0 3 * * *"), RunRequest(agent: "other", input: ""))
                try await runs.pause(schedule: "nightly")
                try await runs.effects.set(.allow, for: scope)
                _ = try await run.ask("go on", about: 0)
            }
            _ = try await runs.run(workflow, "go", id: "r")
            #expect(try await runs.unschedule("nightly"))
            try await runs.effects.set(.hold, for: scope)
            try await deploy(workflow, workflow, runs)
            #expect(try await runs.schedules().isEmpty)
            #expect(try await runs.effects.status().switches.map(\.setting) == [.hold])
        }
    }

    @Test func aCatchReachesAnotherRunAfterACancellationButNotAtAWait() async throws {
        try await WorkflowFixture.with { fixture in
            let runs = fixture.runs
            try await runs.start("other", "7", id: "o")
            let workflow = Workflow("order") { (run, _: String) in
                do {
                    _ = try await run.ask("go on", about: 0)
                    try await run.step("interrupt") { try await runs.cancel("r") }
                    try await run.step("pay") {}
                } catch {
                    try await runs.cancel("o")
                    throw error
                }
            }
            #expect(try await runs.run(workflow, "go", id: "r").status == .waiting)
            #expect(try await !fixture.events(of: "o").contains { $0.kind == "cancelled" })
            try await fixture.decide(.approve(arguments: nil))
            #expect(try await runs.resume("r", workflow).status == .cancelled)
            #expect(try await fixture.events(of: "o").contains { $0.kind == "cancelled" })
        }
    }

    @Test func aCrashAfterAnEnqueueLeavesOneJob() async throws {
        try await TestCluster.with { cluster in
            let queue = try cluster.queue("mail")
            let workflow = Workflow("order") { (_, _: String) in try await queue.enqueue("mail.send", 7).text }
            _ = try await cluster.run(workflow, "go", crashing: .after("job.enqueue"))
            #expect(try await queue.counts().queued == 1)
        }
    }

    @Test func aCheckOfTheReplayOpensNoGap() async throws {
        try await TestCluster.with { [log] cluster in
            let workflow = Workflow("add") { (run, _: String) in
                try await cluster.locks.withLock("ann") { _ in
                    try await run.step("load", .pure) { 0 }
                    _ = try await run.ask("go on", about: 0)
                    try await run.step("store") { log.add("stored") }
                }
            }
            try await deploy(workflow, workflow, cluster.runs)
        }
        #expect(log.all == ["stored"])
    }

    @Test func runsThatWaitInsideOneLockLoseNoUpdate() async throws {
        try await TestCluster.with { [log] cluster in
            let workflow = Workflow("add") { (run, _: String) -> Bool in
                do {
                    try await cluster.locks.withLock("ann", wait: .forever) { _ in
                        let old = try await run.step("load", .pure) { log.all.count }
                        try await run.pause("think", for: .seconds(2))
                        try await run.step("store", .idempotent, with: old + 1) { new, _ in log.add("\(new)") }
                    }
                } catch let failure as StepFailure where failure.error(as: LockGap.self) != nil { return false }
                return true
            }
            var handlers = HandlerRegistry()
            cluster.runs.serve(in: &handlers, workflows: workflow)
            var handles: [WorkflowHandle<Bool>] = []
            for _ in 1...3 { handles.append(try await workflow.start("go", on: cluster.runs)) }
            var stored: [String] = []
            try await cluster.withWorker(handlers) {
                for handle in handles where try await handle.result() { stored.append("\(stored.count + 1)") }
            }
            #expect(log.all == stored)
        }
    }
}
