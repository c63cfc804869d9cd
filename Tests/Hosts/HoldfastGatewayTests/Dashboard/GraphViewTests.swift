import HoldfastAgents
import HoldfastHTTP
import HoldfastWorkflows
import Testing

@Suite(.timeLimit(.minutes(1))) struct GraphViewTests {
    private struct Claim: GraphState {}

    @Test func theGraphShowsWhereTheRunIs() async throws {
        try await GatewayFixture.with { fixture in
            var graph = Graph<Claim>("claims", start: "read")
            graph.node("read", .pure) { _, _ in [] }
            graph.question("approve", about: { _ in 1 }) { _, _ in [] }
            graph.node("pay", .pure) { _, _ in [] }
            graph.edge("read", to: "approve")
            graph.choice(after: "approve", among: "pay", "read") { _ in ["pay"] }
            let runs = AgentRuns(fixture.store)
            try await runs.publish(graph)
            #expect(try await runs.run(try Workflow(graph), Claim(), id: "r").status == .waiting)
            try await fixture.serving { client in
                let page = try await client.get("/runs/r").text
                let nodes = page.matches(of: /<g class="node ([^"]*)"><title>(\w+)/).map {
                    "\($0.output.2): \($0.output.1)"
                }
                #expect(nodes == ["read: good", "approve: current wait", "pay: "])
                #expect(page.ranges(of: "class=\"edge").count == 3)
            }
        }
    }
}
