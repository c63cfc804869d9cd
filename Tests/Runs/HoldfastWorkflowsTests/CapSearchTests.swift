import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime
import HoldfastWorkflows
import TestWorld
import Testing

/// Draws ways to call one tool. The tool itself counts what has passed its cap.
@Suite(.timeLimit(.minutes(2))) struct CapSearchTests {
    private enum Way: String, CaseIterable, Codable {
        case direct, renamed, inBranch, inStep, inTool

        var isRefused: Bool { self == .inStep || self == .inTool }
    }

    @Test(arguments: UInt64(1)...4) func noWayPassesTheCap(seed: UInt64) async throws {
        let paid = Log<Int>()
        let pay = AnyTool(name: "pay", description: "Pays.", effect: .idempotent) { _, _ in
            paid.add(1)
            return "paid"
        }
        let outer = AnyTool(name: "settle", description: "Settles.", effect: .idempotent, body: pay.call)
        let workflow = Workflow("buy") { (run, way: Way) in
            switch way {
            case .direct: _ = try await run.call(pay)
            case .renamed: _ = try await run.call(pay.with(name: "node"))
            case .inStep: _ = try await run.step("settle", .idempotent) { try await pay.call([:], context: $0) }
            case .inTool: _ = try await run.call(outer)
            case .inBranch:
                async let result = run.call(pay)
                _ = try await result
            }
        }
        var random = SeededGenerator(seed: seed)
        let ways = (Way.allCases + Way.allCases).shuffled(using: &random)
        try await WorkflowFixture.with { fixture in
            let runs = fixture.runs
            let cap = EffectCap("payments", on: EffectScope(tool: "pay"), .calls(within: .seconds(3600)), most: 3)
            try await runs.effects.set(cap)
            var handlers = HandlerRegistry()
            runs.serve(in: &handlers, workflows: workflow)
            try await fixture.serving(handlers) {
                for (number, way) in ways.enumerated() {
                    // An outer step may have acted before the refusal, so a person is asked about it too.
                    let expected: RunStatus = !way.isRefused && paid.all.count < 3 ? .completed : .waiting
                    try await runs.start(workflow, way, id: "r\(number)")
                    try await eventually { try await runs.info("r\(number)")?.status == expected || paid.all.count > 3 }
                }
            }
        }
        #expect(paid.all.count == 3)
    }
}
