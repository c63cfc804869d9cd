import HoldfastAgents
import HoldfastJobs
import HoldfastWorkflows
import TestWorld
import Testing

@Suite(.timeLimit(.minutes(2))) struct RewindTests {
    private struct OutOfStock: Error {}
    private struct Bug: Error {}

    private typealias Order = Workflow<String, Int>

    /// Serves a workflow that charges and then calls `rest`, and one that is out of stock.
    private func buy(
        _ rest: @escaping @Sendable (WorkflowRun, AgentRuns, Log<String>) async throws -> Void,
        _ body: @escaping @Sendable (WorkflowHandle<Int>, AgentRuns, Log<String>) async throws -> Void
    ) async throws {
        let books = Log<String>()
        try await WorkflowFixture.with { fixture in
            let workflow = Order("buy") { (run, _: String) in
                _ = try await run.step("charge") { _ in
                    books.add("paid")
                    return 1
                } undo: { _, _ in
                    books.add("paid back")
                }
                try await rest(run, fixture.runs, books)
                return 1
            }.refusals(OutOfStock.self)
            var handlers = HandlerRegistry()
            fixture.runs.serve(in: &handlers, workflows: workflow, Self.reserve)
            let handle = try await workflow.start("", on: fixture.runs)
            try await fixture.serving(handlers) { try await body(handle, fixture.runs, books) }
        }
    }

    private static let reserve = Order("reserve") { (_, _: String) async throws -> Int in throw OutOfStock() }
        .refusals(OutOfStock.self)

    private static func ship(_ books: Log<String>) throws { if !books.all.contains("repaired") { throw Bug() } }

    @Test(arguments: [false, true]) func aRewindGoesBackPastACleanup(inStep: Bool) async throws {
        try await buy { run, _, books in
            try await run.withCleanup {
                if inStep { try await run.step("ship", .pure) { try Self.ship(books) } } else { try Self.ship(books) }
            } cleanup: {
                try await run.step("release", .idempotent) { books.add("released") }
            }
        } _: { handle, _, books in
            try await eventually { try await handle.offeredRewind()?.effects == ["release"] }
            books.add("repaired")
            try await handle.rewind()
            _ = try await handle.result()
            #expect(books.all == ["paid", "released", "repaired", "released"])
        }
    }

    /// Nothing shows that a step stands in a `catch` block, until the repaired code no longer asks for it.
    @Test func repairedCodeIsOfferedARewindPastItsHandler() async throws {
        try await buy { run, _, books in
            do { try Self.ship(books) } catch {
                try await run.step("alert", .idempotent) { books.add("alert") }
                throw error
            }
            try await run.step("mail", .idempotent) { books.add("mail") }
        } _: { handle, runs, books in
            try await eventually { try await runs.recovery(of: handle.id) != nil }
            books.add("repaired")
            try await runs.reopen(handle.id)
            try await eventually { try await handle.offeredRewind()?.effects == ["alert"] }
            try await handle.rewind()
            _ = try await handle.result()
            #expect(books.all == ["paid", "alert", "repaired", "mail"])
        }
    }

    @Test(arguments: ["timeout", "child", "result"]) func aDecisionCrossesEveryBorder(border: String) async throws {
        try await buy { run, runs, _ in
            switch border {
            case "child": _ = try await run.child(Self.reserve, "")
            case "result": _ = try await Self.reserve.start("", on: runs).result()
            default:
                _ = try await run.withTimeout("confirmation", after: .milliseconds(10)) {
                    try await run.receive("confirmed", as: Int.self) ?? 0
                }
            }
        } _: { handle, _, books in
            try await eventually { try await handle.info().status == .failed }
            #expect(books.all == ["paid", "paid back"])
        }
    }

    @Test func codeThatDoesNotFitCanCancel() async throws {
        let books = Log<String>()
        @Sendable func release(checksFraud: Bool, _ runs: AgentRuns) -> HandlerRegistry {
            let workflow = Order("buy") { (run, _: String) in
                if checksFraud { try await run.step("check", .pure) { books.add("checked") } }
                for name in ["charge", "book"] {
                    _ = try await run.step(name) { _ in
                        1
                    } undo: { _, _ in
                        books.add("undo \(name)")
                    }
                }
                return try await run.receive("dispatch", as: Int.self) ?? 0
            }
            var handlers = HandlerRegistry()
            runs.serve(in: &handlers, workflows: workflow)
            return handlers
        }
        try await WorkflowFixture.with { fixture in
            try await fixture.runs.start("buy", "", id: "r")
            try await fixture.serving(release(checksFraud: true, fixture.runs)) {
                try await eventually { try await fixture.runs.info("r")?.status == .waiting }
            }
            try await fixture.serving(release(checksFraud: false, fixture.runs)) {
                try await fixture.runs.cancel("r")
                try await eventually { try await fixture.runs.info("r")?.status == .cancelled }
            }
            #expect(books.all == ["checked", "undo book", "undo charge"])
        }
    }
}
