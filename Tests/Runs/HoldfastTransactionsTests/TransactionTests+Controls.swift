import HoldfastAgents
import HoldfastJobs
import HoldfastTesting
import HoldfastWorkflows
import Testing

@testable import HoldfastTransactions

/// Switches and caps hold for a whole store, so a test that sets one has its own.
extension TransactionTests {
    @Test func aWriteBeyondACapOnRowsRollsBackUntilAPersonAllowsIt() async throws {
        let site = try await Site()
        try await TestCluster.with { cluster in
            let database = try Database(url: site.url, runs: cluster.runs)
            let dismiss = database.write("dismiss") { (db, _: Int) in try await db.execute("DELETE FROM doctors") }
            let workflow = Workflow("dismissal") { (run, input: Int) in try await dismiss(run, input) }
            #expect(AnyTool(dismiss).rules.countsRows)
            try await cluster.runs.effects.set(EffectCap("few", on: EffectScope(tool: "dismiss"), .rows, most: 1))
            _ = try await cluster.runs.start("dismissal", "0", id: "dismissal")
            #expect(try await cluster.runs.resume("dismissal", workflow).status == .waiting)
            let approval = try #require(try await cluster.runs.approvals().first)
            #expect(approval.question.note?.contains("2 deleted in public.doctors") == true)
            #expect(try await site.number("SELECT count(*) FROM doctors") == 2)
            try await cluster.runs.decide(approval.id, RunDecision(.approve(arguments: nil), by: "ann"))
            #expect(try await cluster.runs.resume("dismissal", workflow).status == .completed)
            #expect(try await site.number("SELECT count(*) FROM doctors") == 0)
        }
    }

    @Test func aWorkflowThatFailsUndoesItsWrite() async throws {
        let site = try await Site()
        let debit = site.database.write("debit") { (db, _: Int) in
            try await db.execute("UPDATE account SET cents = cents - 3")
        }
        let credit = site.database.write("credit", undo: ToolUndo(debit)) { (db, _: Int) in
            try await db.execute("UPDATE account SET cents = cents + 5")
        }
        let workflow = Workflow("regret") { (run, input: Int) -> Int in
            try await credit(run, input)
            throw ToolError.refused("closed")
        }
        await #expect(throws: StalledRun.self) { try await site.cluster.run(workflow, 0) }
        #expect(try await site.number("SELECT cents FROM account") == 2)
    }

    @Test func anOperatorUndoesAWriteAndASwitchReachesTheRunThatItHasStarted() async throws {
        let site = try await Site()
        try await TestCluster.with { cluster in
            let database = try Database(url: site.url, runs: cluster.runs)
            let debit = database.write("debit") { (db, _: Int) in
                try await db.execute("UPDATE account SET cents = cents - 5")
            }
            let payout = Workflow("payout") { (run, input: Int) in try await debit(run, input) }
            let credit = database.write("credit", undo: ToolUndo(debit)) { (db, _: Int) in
                try await db.execute("UPDATE account SET cents = cents + 5")
                try await db.start(payout, 0, id: "payout")
            }
            let clerk = Workflow("clerk") { (run, input: Int) in try await credit(run, input) }
            var runs = cluster.runs
            runs.undoableTools = [credit]
            _ = try await runs.start("clerk", "0", id: "clerk")
            #expect(try await runs.resume("clerk", clerk).status == .completed)
            try await OutboxRelay(database.connections).sendBatch()
            try await runs.effects.set(.ask, for: EffectScope(agent: "clerk"))
            #expect(try await runs.resume("payout", payout).status == .waiting)
            #expect(try await site.number("SELECT cents FROM account") == 5)

            let plan = try await runs.effects.planUndo(of: EffectFilter(EffectScope(tool: "credit")))
            let undo = try await runs.effects.undo(plan)
            var handlers = HandlerRegistry()
            runs.serve(in: &handlers, workflows: clerk)
            _ = try await cluster.withWorker(handlers) { [runs] in
                try await runs.wait(for: undo, patience: .seconds(120))
            }
            #expect(try await site.number("SELECT cents FROM account") == 0)
        }
    }
}
