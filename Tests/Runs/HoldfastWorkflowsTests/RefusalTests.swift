import HoldfastAgents
import HoldfastJobs
import HoldfastWorkflows
import TestWorld
import Testing

@Suite(.timeLimit(.minutes(2))) struct RefusalTests {
    private struct OutOfStock: Error {}
    private struct Bug: Error {}

    /// Serves a workflow that charges, and then throws until the books say "repaired".
    private func buy(
        throwing error: any Error, inStep: Bool, refusal: (any Error.Type)? = nil,
        _ body: @escaping @Sendable (AgentRuns, Log<String>) async throws -> Void
    ) async throws {
        let books = Log<String>()
        @Sendable func ship() throws { if !books.all.contains("repaired") { throw error } }
        let workflow = Workflow("buy") { (run, _: String) in
            _ = try await run.step("charge") { _ in
                books.add("paid")
                return 1
            } undo: { _, _ in
                books.add("paid back")
            }
            if inStep { try await run.step("ship", .pure) { try ship() } } else { try ship() }
        }
        try await WorkflowFixture.with { fixture in
            var handlers = HandlerRegistry()
            fixture.runs.serve(in: &handlers, workflows: refusal.map { workflow.refusals($0) } ?? workflow)
            try await fixture.runs.start("buy", "", id: "r")
            try await fixture.serving(handlers) { try await body(fixture.runs, books) }
        }
    }

    @Test(arguments: [false, true]) func aBugParksTheRunUntilItIsResumed(inStep: Bool) async throws {
        try await buy(throwing: Bug(), inStep: inStep) { runs, books in
            try await eventually { try await runs.obstacle(of: "r")?.contains("resume the run") == true }
            books.add("repaired")
            try await runs.reopen("r")
            try await eventually { try await runs.info("r")?.status == .completed }
            #expect(books.all == ["paid", "repaired"])
        }
    }

    @Test func everyErrorCanBeARefusal() async throws {
        try await buy(throwing: Bug(), inStep: false, refusal: (any Error).self) { runs, books in
            try await eventually { try await runs.info("r")?.status == .failed }
            #expect(books.all == ["paid", "paid back"])
        }
    }

    @Test func laterCodeRefusesARequestWhoseDataDidNotFit() async throws {
        @Sendable func account<Amount: Codable & Sendable>(_: Amount.Type, in runs: AgentRuns) -> HandlerRegistry {
            let workflow = Workflow("account") { (run, _: String) in
                while try await run.answer(WorkflowRequest<Amount, Amount>("deposit"), { $0 }) == nil {}
            }
            var handlers = HandlerRegistry()
            runs.serve(in: &handlers, workflows: workflow)
            return handlers
        }
        try await WorkflowFixture.with { fixture in
            try await fixture.runs.start("account", "", id: "r")
            try await fixture.serving(account(Int.self, in: fixture.runs)) {
                let reply = try await fixture.runs.request("deposit", 0.5, to: "r", patience: .seconds(60))
                #expect(reply == .refused(reason: "the data of deposit is no Int"))
            }
            try await fixture.serving(account(Double.self, in: fixture.runs)) {
                let reply = try await fixture.runs.request("deposit", 1.5, to: "r", patience: .seconds(60))
                #expect(reply == .answered(1.5))
            }
        }
    }

    @Test(arguments: [false, true], [false, true]) func aRefusalUndoes(isOwn: Bool, inStep: Bool) async throws {
        try await buy(
            throwing: isOwn ? OutOfStock() : ToolError.refused("no"), inStep: inStep, refusal: OutOfStock.self
        ) { runs, books in
            try await eventually { try await runs.info("r")?.status == .failed }
            #expect(books.all == ["paid", "paid back"])
        }
    }
}
