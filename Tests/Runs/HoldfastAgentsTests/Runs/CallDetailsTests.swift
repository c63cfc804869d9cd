import HoldfastRuntime
import HoldfastWorkflows
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastRunCore

@Suite("Outcomes are data", .timeLimit(.minutes(1))) struct CallDetailsTests {
    @Test func aMessageDecidesNothing() async throws {
        try await RunFixture.with { fixture in
            let seen = Log<Bool>()
            let workflow = Workflow("test") { (run, _: String) in
                do {
                    try await run.step("pay") { () -> Int in throw ToolError.refused("the rise may have taken effect") }
                } catch let failure as StepFailure { seen.add(failure.mayHaveTakenEffect) }
                _ = try await run.ask("go on", about: 1)
            }
            #expect(try await fixture.runs.run(workflow, "go", id: "r").status == .waiting)
            try await fixture.runs.decide("r:2:0", RunDecision(.approve(arguments: nil), by: "eve"))
            #expect(try await fixture.runs.resume("r", workflow).status == .completed)
            #expect(seen.all == [false, false])
        }
    }
}
