import AgentFaults
import Foundation
import HoldfastAgents
import HoldfastProcess
import TestTags
import Testing

/// A worker process ends itself at a moment, and another worker goes on: no effect happens twice.
@Suite("Crashes at every moment of a run", .timeLimit(.minutes(20))) struct RunCrashTests {
    struct Moment: Sendable, Hashable, CustomStringConvertible {
        var point: String
        var visit: Int
        var description: String { "\(point) \(visit)" }
    }

    /// Every call of the scripts that write, before it is sent, behind it, and with its answer.
    static let writes: [Moment] =
        [("take", 1), ("agent.append", 6), ("complete", 1)].flatMap { script, visits in
            ["unsent", "sent", "answered"].flatMap { moment in
                (1...visits).map { Moment(point: "\(script):\(moment)", visit: $0) }
            }
        }

    /// Every call of a tool, before and after its effect.
    static let effects: [Moment] =
        [AgentPoint.decided, AgentPoint.effected].flatMap { point in (1...4).map { Moment(point: point, visit: $0) } }

    @Test(.lane(.alone)) func aKillAroundAnEffectRepeatsNone() async throws { try await Self.sweep(Self.effects) }

    @Test(.lane(.slow)) func aKillAroundAWriteRepeatsNoEffect() async throws { try await Self.sweep(Self.writes) }

    private static func sweep(_ moments: [Moment]) async throws {
        try await PurchaseFixture.with { fixture in
            for (index, moment) in moments.enumerated() {
                try await Self.crash(at: moment, run: "run-\(index)", fixture)
            }
        }
    }

    private static func crash(at moment: Moment, run: String, _ fixture: PurchaseFixture) async throws {
        let (runs, purchase) = (fixture.runs, fixture.purchase)
        try await runs.start(Purchase.name, "Buy it.", id: run)
        let worker = try await fixture.worker(at: moment.point, visit: moment.visit, "kill")
        #expect(await worker.wait() == .signalled(SIGKILL), "\(moment): the worker did not come there")
        let ended = try await fixture.resume(run)
        if ended.status == .waiting {
            // Only the mail may need a person, who looks whether it was sent.
            let open = try #require(try await runs.approvals(of: run).first, "\(moment)")
            #expect(open.question.tool == "mail", "\(moment)")
            let wasSent = try !purchase.effects("mail", run: run).isEmpty
            let verdict: RunDecision.Verdict = wasSent ? .settle(result: "sent") : .approve(arguments: nil)
            try await runs.decide(open.id, RunDecision(verdict, by: "test"))
            #expect(try await fixture.resume(run).status == .completed, "\(moment)")
        } else {
            #expect(ended.status == .completed, "\(moment)")
        }
        // A repeated order has the key of the first, by which the shop knows it.
        #expect(try purchase.effects("order", run: run).keys.sorted() == ["\(run):1:1"], "\(moment)")
        #expect(try await purchase.transfers(run: run) == ["\(run):2:0"], "\(moment)")
        #expect(try purchase.effects("mail", run: run) == ["\(run):3:0": 1], "\(moment)")
        let answers = try await runs.entries(of: run).count { if case .answered = $0.event { true } else { false } }
        #expect(answers == 4, "\(moment): an answer was asked for twice")
    }
}
