import AgentFaults
import Foundation
import HoldfastAgents
import HoldfastProcess
import HoldfastWorkflows
import TestTags
import TestWorld
import Testing

/// A worker process ends or freezes at a moment of a workflow, and another worker goes on: no effect happens twice.
@Suite("Workflows survive their workers", .timeLimit(.minutes(10)), .lane(.slow)) struct StepCrashTests {
    /// Every write of the run, when it is sent and when it is answered; and every step, before and after its effect.
    private static let moments: [(point: String, visit: Int)] =
        ["sent", "answered"].flatMap { moment in
            [("take:\(moment)", 1)] + (1...5).map { ("agent.append:\(moment)", $0) }
        } + [AgentPoint.decided, AgentPoint.effected].flatMap { point in (1...4).map { (point, $0) } }

    @Test func noEffectHappensTwice() async throws {
        try await PurchaseFixture.with { fixture in
            let workflow = try fixture.purchase.workflow()
            for (index, moment) in Self.moments.enumerated() {
                let run = "run-\(index)"
                try await fixture.runs.start(workflow, "go", id: run)
                let worker = try await fixture.worker(at: moment.point, visit: moment.visit, "kill")
                #expect(await worker.wait() == .signalled(SIGKILL), "\(moment): the worker did not come there")
                try await Self.check(run, fixture, "\(moment)")
            }
        }
    }

    /// Goes on with a run, and checks what has happened in all.
    private static func check(_ run: String, _ fixture: PurchaseFixture, _ moment: String) async throws {
        let (runs, purchase) = (fixture.runs, fixture.purchase)
        var info = try await fixture.resumeWorkflow(run)
        if info.status == .waiting {
            // Only the mail may need a person, who looks whether it was sent.
            let open = try #require(try await runs.approvals(of: run).first, "\(moment)")
            #expect(open.question.tool == "mail", "\(moment)")
            let wasSent = try !purchase.effects("mail", run: run).isEmpty
            let verdict: RunDecision.Verdict = wasSent ? .settle(result: [:]) : .approve(arguments: nil)
            try await runs.decide(open.id, RunDecision(verdict, by: "test"))
            info = try await fixture.resumeWorkflow(run)
        }
        let end = try await runs.end(of: run)
        #expect(info.status == .completed, "\(moment): \(String(describing: end))")
        #expect(try purchase.effects("order", run: run).keys.sorted() == ["\(run):1:1"], "\(moment)")
        #expect(try await purchase.transfers(run: run) == ["\(run):2:0"], "\(moment)")
        #expect(try purchase.effects("mail", run: run) == ["\(run):3:0": 1], "\(moment)")
    }

    /// A worker is frozen between two steps, another one finishes the run, and the first wakes up.
    @Test func nothingOfAFrozenWorkersWorkIsKept() async throws {
        try await PurchaseFixture.with { fixture in
            try await fixture.runs.start(try fixture.purchase.workflow(), "go", id: "r")
            let frozen = try await fixture.worker(at: "agent.append:answered", visit: 3, "stop")
            try await eventually { ProcessStat(pid: frozen.pid)?.isStopped == true }
            try await Self.check("r", fixture, "frozen")
            let entries = try await fixture.runs.entries(of: "r")
            frozen.signal(.resume)
            #expect(await frozen.wait().isSuccess)
            #expect(try await fixture.runs.entries(of: "r") == entries)
            #expect(try fixture.purchase.effects("mail", run: "r") == ["r:3:0": 1])
        }
    }
}
