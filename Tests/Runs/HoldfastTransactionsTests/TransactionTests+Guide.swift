import Checkout
import Foundation
import HoldfastAgents
import HoldfastJobs
import HoldfastTesting
import HoldfastTransactions
import HoldfastWorkflows
import TestWorld
import Testing

/// The code of docs/swift/transactions.md.
extension TransactionTests {
    @Test func theGuideRuns() async throws {
        let site = try await Site()
        let url = site.url
        let holdfast = site.cluster
        try await site.execute(
            "CREATE TABLE orders AS SELECT id, 500 AS cents, 'paid' AS status FROM generate_series(7, 8) id")
        let payout = Workflow("payout") { (_, cents: Int) in cents }
        let model = ScriptedModel(turns: [
            .init(calls: [.init("look_up", ["id": 8])]), .init(calls: [.init("refund", ["id": 8])], expect: "paid"),
            .init(say: "done"),
        ])

        // GUIDE
        struct OrderID: Codable { let id: Int }
        struct Order: Codable {
            let cents: Int
            let status: String
        }

        let shop = try Database(url: url, runs: holdfast.runs)
        try await shop.install()

        let lookUp = shop.read("look_up", description: "Shows an order.") { (db, order: OrderID) in
            try await db.first("SELECT cents, status FROM orders WHERE id = \(order.id)", as: Order.self)
        }
        let refund = shop.write("refund", description: "Refunds it.", mustRead: [lookUp]) { (db, order: OrderID) in
            let update: SQL = "UPDATE orders SET status = 'refunded' WHERE id = \(order.id) RETURNING cents"
            guard let cents = try await db.first(update, as: Int.self) else { throw ToolError.refused("no such order") }
            try await db.start(payout, cents, id: "payout-\(order.id)")
        }
        // GUIDE
        let returns = Workflow("return") { (run, order: OrderID) -> String in
            while try await lookUp(run, order)?.status == "paid" {
                do {
                    try await refund(run, order)
                    return "refunded"
                } catch let failure as StepFailure where failure.conflict != nil {
                    continue  // Nothing was written, so look again.
                }
            }
            return "nothing to refund"
        }
        // GUIDE
        let clerk = Agent(model: model, tools: try ToolSet([lookUp, refund]))
        // GUIDE
        let id = try await shop.transaction { db in
            try await db.execute("INSERT INTO orders VALUES (9, 250, 'paid')")
            return try await db.start(returns, OrderID(id: 9))
        }
        async let _ = shop.relay()
        // GUIDE

        var handlers = HandlerRegistry()
        site.runs.serve(in: &handlers, workflows: returns, payout, agent: { $0.agent == "clerk" ? clerk : nil })
        try await site.cluster.withWorker(handlers) { () throws in
            try await eventually { try await site.runs.currentInfo(id) != nil }
            #expect(try await site.result(of: id, returns) == "refunded")
            let again = try await site.runs.start(returns, OrderID(id: 9)).id
            #expect(try await site.result(of: again, returns) == "nothing to refund")
            #expect(try await site.cluster.end(of: site.runs.start("clerk", "Refund order 8").id).text == "done")
            for (run, cents) in ["payout-8": 500, "payout-9": 250] {
                try await eventually { try await site.runs.currentInfo(run) != nil }
                #expect(try await site.result(of: run, payout) == cents)
            }
        }
    }

    @Test func everyBlockStandsInTheGuide() throws {
        let guide = try String(contentsOf: Checkout.root.appending(path: "docs/swift/transactions.md"), encoding: .utf8)
        let source = try String(contentsOf: URL(filePath: #filePath), encoding: .utf8)
        let blocks = source.components(separatedBy: "        // GUIDE\n").dropFirst().dropLast()
        #expect(blocks.count == 4)
        for block in blocks {
            let code = block.split(separator: "\n", omittingEmptySubsequences: false).map { $0.dropFirst(8) }
            #expect(
                guide.contains("```swift\n\(code.joined(separator: "\n"))```"), "copy this into the guide:\n\(block)")
        }
    }
}
