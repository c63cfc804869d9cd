import HoldfastAgents
import HoldfastJobs
import HoldfastTesting
import HoldfastWorkflows
import TestWorld
import Testing

@Suite(.timeLimit(.minutes(3))) struct TreeUndoTests {
    private let log = Log<String>()

    private var book: AnyTool {
        var tool = AnyTool(
            name: "book", description: "Books.", parameters: .object([.required("seat", .integer())]),
            effect: .idempotent
        ) { [log] call, _ in
            log.add("book \(call["seat"]?.text ?? "")")
            return .null
        }
        tool.undo = ToolUndo(effect: .idempotent) { [log] call, _, _ in log.add("unbook \(call["seat"]?.text ?? "")") }
        return tool
    }

    private func clerk() throws -> Agent {
        let script = #"{"turns": [{"calls": [{"tool": "book", "arguments": {"seat": 3}}]}, {"say": "Done."}]}"#
        return Agent(model: try ScriptedModel(json: script), tools: try ToolSet([book]))
    }

    @Test func aRefusalUndoesChildrenAndAgentsFromTheNewestToTheOldest() async throws {
        try await TestCluster.with { cluster in
            var approved = book
            approved.approval = .always
            let flight = Workflow("flight") { (run, _: Int) in try await run.call(book, ["seat": 2]) }
            let ask = AnyTool.agent(name: "ask", description: "Asks.", agent: "clerk", runs: cluster.runs)
            let trip = Workflow("trip") { [approved] (run, _: Int) -> Int in
                _ = try await run.call(approved, ["seat": 9])
                try await run.child(flight, 0)
                _ = try await run.call(ask, ["input": "Book."])
                throw ToolError.refused("no room")
            }
            var handlers = HandlerRegistry()
            let clerk = try clerk()
            cluster.runs.serve(in: &handlers, workflows: trip, flight, agent: { $0.agent == "clerk" ? clerk : nil })
            let end = try await cluster.withWorker(handlers) {
                try await cluster.end(of: trip.start(0, on: cluster.runs).id) { _ in .approve(arguments: ["seat": 1]) }
            }
            #expect(log.all == ["book 1", "book 2", "book 3", "unbook 3", "unbook 2", "unbook 1"])
            #expect(end.unfinished.isEmpty)
        }
    }

    @Test func aWorkflowThatAnAgentHasCalledIsUndoneBetweenTheAgentsOwnCalls() async throws {
        try await TestCluster.with { cluster in
            let flight = Workflow("flight") { (run, _: Int) in try await run.call(book, ["seat": 2]) }
            let fly = AnyTool.agent(name: "fly", description: "Books a flight.", agent: "flight", runs: cluster.runs)
            let script = """
                {"turns": [{"calls": [{"tool": "book", "arguments": {"seat": 1}}]},
                  {"calls": [{"tool": "fly", "arguments": {"input": "0"}}]},
                  {"calls": [{"tool": "book", "arguments": {"seat": 3}}]}, {"say": "Done."}]}
                """
            let clerk = Agent(model: try ScriptedModel(json: script), tools: try ToolSet([book, fly]))
            let ask = AnyTool.agent(name: "ask", description: "Asks.", agent: "clerk", runs: cluster.runs)
            let trip = Workflow("trip") { (run, _: Int) -> Int in
                _ = try await run.call(ask, ["input": "Book."])
                throw ToolError.refused("no room")
            }
            var handlers = HandlerRegistry()
            cluster.runs.serve(in: &handlers, workflows: trip, flight, agent: { $0.agent == "clerk" ? clerk : nil })
            let end = try await cluster.withWorker(handlers) {
                try await cluster.end(of: trip.start(0, on: cluster.runs).id)
            }
            #expect(log.all == ["book 1", "book 2", "book 3", "unbook 3", "unbook 2", "unbook 1"])
            #expect(end.unfinished.isEmpty)
        }
    }

    @Test func theCallOfAnAgentWithARunOfItsOwnIsListed() async throws {
        try await TestCluster.with { cluster in
            let clerk = try clerk()
            let trip = Workflow("trip") { (_, _: Int) -> Int in
                _ = try await cluster.runs.run(RunRequest(agent: "clerk", input: "Book.")) { _ in clerk }
                throw ToolError.refused("no room")
            }
            _ = try await cluster.runs.run(trip, 0, id: "r")
            #expect(try await cluster.runs.end(of: "r")?.notUndone == ["book"])
        }
    }
}
