import Checkout
import Foundation
import HoldfastAgents
import HoldfastConnection
import HoldfastJobs
import HoldfastTesting
import HoldfastWorkflows
import TestWorld
import Testing

/// The code of docs/swift/workflows.md, compiled and run. `theGuideShowsThisCode` compares the two.
private actor Bank {
    private(set) var paid: [String: Int] = [:]

    func payment(for order: String) throws -> Int { order == "7" ? 900 : 90_000 }

    /// At most once a key.
    func payBack(_ cents: Int, for order: String, key: String) throws { paid[key] = cents }

    func close(key: String) throws { paid[key] = 0 }
}

private struct Order: Codable { var id: String }

struct Claim: GraphState {
    enum Update: Codable, Sendable {
        case read(credits: Int)
        case scored(risk: Double)
        case approved(Bool)
        case paid
    }

    var credits = 0
    var risk = 0.0
    var isApproved = false
    var isPaid = false

    mutating func apply(_ update: Update) {
        switch update {
        case .read(let credits): self.credits = credits
        case .scored(let risk): self.risk = risk
        case .approved(let answer): isApproved = answer
        case .paid: isPaid = true
        }
    }
}

@Suite("The guide to workflows", .timeLimit(.minutes(1))) struct GuideTests {
    @Test func stepsRun() async throws {
        try await TestCluster.with { cluster in
            let holdfast = try await HoldfastClient.connect(store: cluster.storeURL, nodes: cluster.nodeURLs)
            let bank = Bank()
            let refund = Workflow("refund") { (run, order: Order) in
                let cents = try await run.step("find the payment", .pure, with: order) { order, _ in
                    try await bank.payment(for: order.id)
                }
                if cents > 10_000 {
                    let answer = try await run.ask("refund", about: ["order": order.id, "cents": "\(cents)"])
                    guard answer.isApproved else { return 0 }
                }
                try await run.step("pay back", .idempotent, with: cents) { cents, step in
                    try await bank.payBack(cents, for: order.id, key: step.idempotencyKey)
                }
                return cents
            }
            let worker = try holdfast.worker(workflows: refund)
            let runs = holdfast.runs
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await worker.run() }
                let handle = try await refund.start(Order(id: "7"), on: runs, options: StartOptions(id: "refund-7"))
                let cents = try await handle.result()
                #expect(cents == 900)
                worker.shutdown()
                try await group.waitForAll()
            }
            #expect(await bank.paid == ["refund-7:2:0": 900])
            await holdfast.close()
        }
    }

    @Test func tasksRun() async throws {
        let bank = Bank()
        let quote = Workflow("quote") { (run, order: Order) in
            async let paid = run.step("find the payment", .pure, with: order) { order, _ in
                try await bank.payment(for: order.id)
            }
            async let answer = run.ask("quote", about: order.id)
            return try await answer.isApproved ? paid : 0
        }
        let cents = try await TestCluster.with { cluster in
            try await cluster.run(quote, Order(id: "7")) { _ in .approve(arguments: nil) }
        }
        #expect(cents == 900)
    }

    @Test func messagesArrive() async throws {
        try await WorkflowFixture.with { fixture in
            let (runs, bank) = (fixture.runs, Bank())
            let deposit = WorkflowEvent<Int>("deposit")
            let withdraw = WorkflowRequest<Int, Int>("withdraw")
            let balance = PublishedValue<Int>("balance")

            let account = Workflow("account") { (run, owner: String) in
                var cents = try await run.receive(deposit)
                while cents > 0 {
                    try await run.publish(balance, cents)
                    try await run.answer(withdraw) { amount in
                        guard amount <= cents else { throw RequestRefusal("\(owner) has only \(cents) cents") }
                        cents -= amount
                        return cents
                    }
                }
            }
            let opening = Workflow("opening") { (run, _: String) in
                try await run.withCleanup {
                    try await run.receive(deposit)
                } cleanup: {
                    try await run.step("close", .idempotent) { try await bank.close(key: $0.idempotencyKey) }
                }
            }
            var handlers = HandlerRegistry()
            runs.serve(in: &handlers, workflows: account, opening)
            try await fixture.serving(handlers) {
                let handle = try await account.start("Ann", on: runs)
                try await handle.send(deposit, 500)
                let before = try await handle.value(balance)
                let left = try await handle.request(withdraw, 200)
                #expect(before == 500 && left == 300)

                let cancelled = try await opening.start("go", on: runs, options: StartOptions(id: "r"))
                try await eventually { try await cancelled.info().status == .waiting }
                try await cancelled.cancel()
                await #expect(throws: WorkflowFailure.self) { try await cancelled.result() }
            }
            #expect(await bank.paid == ["r:2:0": 0])
        }
    }

    @Test func graphsRun() async throws {
        try await WorkflowFixture.with { fixture in
            let (runs, bank) = (fixture.runs, Bank())
            var graph = Graph<Claim>("claim", start: "read", "score")
            graph.node("read", .pure) { claim, _ in [.read(credits: 700)] }
            graph.node("score", .pure) { claim, _ in [.scored(risk: 0.2)] }
            graph.question("approve", about: { claim in claim.credits }) { _, answer in [.approved(answer.isApproved)] }
            graph.node("pay", .idempotent) { claim, step in
                try await bank.payBack(claim.credits, for: "claim", key: step.idempotencyKey)
                return [.paid]
            }
            graph.join("read", "score", to: "approve")
            graph.choice(after: "approve", among: "pay") { claim in claim.isApproved ? ["pay"] : [] }
            let claims = try Workflow(graph)

            #expect(try await runs.run(claims, Claim(), id: "claim-7").status == .waiting)
            try await fixture.decide(.deny(reason: "no"), run: "claim-7")
            #expect(try await runs.resume("claim-7", claims).status == .completed)

            let history = try await runs.history(of: "claim-7", graph)
            let fork = try await runs.fork("claim-7", graph, at: 2, updating: [.approved(true)])
            try await runs.start(fork.request, id: "claim-7b")

            #expect(history.map(\.state.credits) == [0, 700, 700])
            #expect(try await runs.resume("claim-7b", claims).status == .completed)
            #expect(await bank.paid == ["claim-7b:3:0": 700])
        }
    }

    @Test func aStepIsUndone() async throws {
        try await WorkflowFixture.with { fixture in
            let bank = Bank()
            let purchase = Workflow("purchase") { (run, order: Order) in
                try await run.step("charge", with: order, undoEffect: .idempotent) { order, _ in
                    try await bank.payment(for: order.id)
                } undo: { cents, step in
                    try await bank.payBack(cents, for: order.id, key: step.idempotencyKey)
                }
                throw ToolError.refused("sold out")
            }
            let info = try await fixture.runs.run(purchase, Order(id: "7"), id: "r")
            #expect(info.status == .failed)
            #expect(await bank.paid == ["r:2:0": 900])
        }
    }

    @Test func theGuideShowsThisCode() throws {
        let source = Self.squeezed(try String(contentsOf: URL(filePath: #filePath), encoding: .utf8))
        let guide = Checkout.root.appending(path: "docs/swift/workflows.md")
        let pieces = try String(contentsOf: guide.standardized, encoding: .utf8).components(separatedBy: "```")
        let blocks = pieces.filter { $0.hasPrefix("swift\n") }.map { Self.squeezed(String($0.dropFirst(6))) }
        #expect(blocks.count == 11)
        for block in blocks { #expect(source.contains(block), "not compiled:\n\(block)") }
    }

    /// Line breaks and indentation do not matter.
    private static func squeezed(_ text: String) -> String {
        text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }
}
