import Checkout
import Foundation
import Holdfast
import HoldfastTesting
import Testing

private struct Report: Job {
    static let name = "reports.build"
    var year: Int

    func perform(_ context: JobContext) async throws -> String { "report-\(year).html" }
}

private struct Refund: Tool {
    struct Arguments: Decodable, Sendable { var cents: Int }

    let name = "refund"
    let description = "Pays a customer back."
    let parameters = JSONSchema.object([.required("cents", .integer(1...100_000))])
    let effect = ToolEffect.idempotent

    func call(_ arguments: Arguments, context: ToolContext) async throws -> JSONValue { "paid" }
}

private let refund = Workflow("refund") { (run, cents: Int) in
    let answer = try await run.ask("refund", about: ["cents": "\(cents)"])
    guard answer.isApproved else { return 0 }
    return try await run.step("pay back", .idempotent) { _ in cents }
}

/// The examples of docs/swift/first-service.md, and what the kit says when a test goes wrong.
@Suite(.timeLimit(.minutes(2))) struct TestingGuideTests {
    // GUIDE job
    @Test func aReportIsBuilt() async throws {
        try await TestCluster.with { cluster in
            let result = try await cluster.perform(Report(year: 2026))
            #expect(try result.value() == "report-2026.html")
        }
    }
    // GUIDE agent
    @Test func theClerkRefunds() async throws {
        let script = """
            {"turns": [{"calls": [{"tool": "refund", "arguments": {"cents": 500}}]},
                       {"expect": "paid", "say": "You have your money back."}]}
            """
        let clerk = Agent(model: try ScriptedModel(json: script), tools: try ToolSet([Refund()]))
        try await TestCluster.with { cluster in
            let end = try await cluster.run(clerk, "Refund order 7.")
            #expect(end.status == .completed && end.text == "You have your money back.")
        }
    }
    // GUIDE workflow
    @Test func aDeniedRefundPaysNothing() async throws {
        try await TestCluster.with { cluster in
            let cents = try await cluster.run(refund, 20_000) { question in .deny(reason: "too much") }
            #expect(cents == 0)
        }
    }
    // GUIDE crash
    @Test func aRefundSurvivesACrash() async throws {
        try await TestCluster.with { cluster in
            let cents = try await cluster.run(refund, 700, crashing: .after("pay back")) { question in
                .approve(arguments: nil)
            }
            #expect(cents == 700)
        }
    }
    // GUIDE clock
    @Test func aTrialEndsAfterAMonth() async throws {
        let trial = Workflow("trial") { (run, days: Int) in
            try await run.receive(WorkflowEvent<String>("order"), timeout: .seconds(days * 86_400)) ?? "expired"
        }
        try await TestCluster.withClock { cluster in
            let outcome = try await cluster.run(trial, 30)
            #expect(outcome == "expired")
        }
    }
    // GUIDE end

    @Test func aQuestionWithoutAPersonFailsAtOnce() async throws {
        try await TestCluster.with { cluster in
            let error = await #expect(throws: StalledRun.self) { try await cluster.run(refund, 5) }
            #expect(error?.description == "the run asks about refund: pass a person who answers")
            let cents = try await cluster.run(refund, 7) { _ in .approve(arguments: nil) }
            #expect(cents == 7)
        }
    }

    @Test func aFailedWorkflowThrowsItsReason() async throws {
        let broken = Workflow("broken") { (run, _: Int) in
            try await run.step("look", .pure) { () -> Int in throw ToolError.refused("no such order") }
        }
        try await TestCluster.with { cluster in
            let error = await #expect(throws: StalledRun.self) { try await cluster.run(broken, 1) }
            #expect(error?.description.contains("no such order") == true)
        }
    }

    @Test func everyBlockStandsInTheGuide() throws {
        let here = URL(fileURLWithPath: #filePath)
        let source = try String(contentsOf: here, encoding: .utf8)
        let guide = try String(
            contentsOf: Checkout.root.appending(path: "docs/swift/first-service.md"), encoding: .utf8)
        let blocks = source.components(separatedBy: "\n    // GUIDE ").dropFirst().filter { !$0.hasPrefix("end") }
        #expect(blocks.count == 5)
        for block in blocks {
            let code = block.split(separator: "\n").dropFirst().map { $0.dropFirst(4) }.joined(separator: "\n")
            #expect(guide.contains("```swift\n\(code)\n```"), "copy this into docs/swift/first-service.md:\n\(code)")
        }
    }
}
