import HoldfastAgents
import HoldfastRuntime
import HoldfastWorkflows
import TestWorld
import Testing

@Suite("Graphs", .timeLimit(.minutes(1))) struct GraphTests {
    struct Trip: GraphState, Hashable {
        enum Update: Codable, Sendable {
            case visited(String)
            case approved(Bool)
        }

        var visited: [String] = []
        var isApproved = false

        init(_ first: String) { visited = [first] }

        mutating func apply(_ update: Update) {
            switch update {
            case .visited(let name): visited.append(name)
            case .approved(let answer): isApproved = answer
            }
        }
    }

    private static func add(_ names: String..., to graph: inout Graph<Trip>, _ log: Log<String> = Log<String>()) {
        for name in names {
            graph.node(name, .idempotent) { _, step in
                log.add("\(name) \(step.idempotencyKey)")
                return [.visited(name)]
            }
        }
    }

    /// a → (b → c, d) → join e, and back to a until the trip is long.
    @Test func branchesJoinAndCyclesEnd() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            var graph = Graph<Trip>("trip", start: "a")
            Self.add("a", "b", "c", "d", "e", to: &graph, log)
            graph.edge("a", to: "b", "d")
            graph.edge("b", to: "c")
            graph.join("c", "d", to: "e")
            graph.choice(after: "e", among: "a") { $0.visited.count < 10 ? ["a"] : [] }
            let workflow = try Workflow(graph)
            #expect(try await fixture.runs.run(workflow, "-", id: "r").status == .completed)
            let trip = try #require(try await fixture.runs.result(of: "r", workflow, patience: .zero))
            #expect(trip.visited == ["-", "a", "b", "d", "c", "e", "a", "b", "d", "c", "e"])
            #expect(Set(log.all).count == 10)
            let history = try await fixture.runs.history(of: "r", graph)
            #expect(history.map(\.nodes) == [[], ["a"], ["b", "d"], ["c"], ["e"], ["a"], ["b", "d"], ["c"], ["e"]])
            #expect(history[2].state.visited == ["-", "a", "b", "d"])
            #expect(history.last?.state == trip)
        }
    }

    @Test func anEmbeddedGraphEndsBeforeTheNextNode() async throws {
        try await WorkflowFixture.with { fixture in
            struct Outer: GraphState {
                enum Update: Codable, Sendable {
                    case inner(Trip.Update)
                    case done
                }
                var trip = Trip("-")
                var isDone = false
                init(_ input: String) {}
                mutating func apply(_ update: Update) {
                    switch update {
                    case .inner(let update): trip.apply(update)
                    case .done: isDone = true
                    }
                }
            }
            var inner = Graph<Trip>("inner", start: "x", "y")
            Self.add("x", "y", "z", to: &inner)
            inner.choice(after: "x", among: "z") { _ in ["z"] }
            var graph = Graph<Outer>("outer", start: "tour")
            graph.embed(inner, as: "tour", state: { $0.trip }, update: { .inner($0) })
            graph.node("end", .pure) { outer, _ in
                #expect(outer.trip.visited == ["-", "x", "y", "z"])
                return [.done]
            }
            graph.edge("tour", to: "end")
            let workflow = try Workflow(graph)
            #expect(try await fixture.runs.run(workflow, "go", id: "r").status == .completed)
            #expect(try await fixture.runs.result(of: "r", workflow, patience: .zero)?.isDone == true)
            #expect(
                graph.mermaid == """
                    flowchart TD
                        start([start])
                        n3["end"]
                        subgraph n4 ["tour"]
                            n0["x"]
                            n1["y"]
                            n2["z"]
                        end
                        start --> n4
                        n0 -.-> n2
                        n4 --> n3

                    """)
        }
    }

    @Test func aPersonDecidesTheWay() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            var graph = Graph<Trip>("trip", start: "a")
            Self.add("a", "b", "c", to: &graph, log)
            graph.question("far?", about: { $0.visited }) { _, answer in [.approved(answer.isApproved)] }
            graph.edge("a", to: "far?")
            graph.choice(after: "far?", among: "b", "c") { [$0.isApproved ? "b" : "c"] }
            let workflow = try Workflow(graph)
            #expect(try await fixture.runs.run(workflow, "-", id: "r").status == .waiting)
            #expect(try await fixture.runs.approvals().first?.question.arguments == ["-", "a"])
            try await fixture.decide(.deny(reason: "too far"))
            #expect(try await fixture.runs.resume("r", workflow).status == .completed)
            #expect(log.all == ["a r:1:0", "c r:3:0"])
            // Another run goes on from the answer as if the person had agreed.
            let fork = try await fixture.runs.fork("r", graph, at: 2, updating: [.approved(true)])
            #expect(fork.calls.map(\.tool) == ["a", "far?"])
            try await fixture.runs.start(fork.request, id: "s")
            #expect(try await fixture.runs.resume("s", workflow).status == .completed)
            #expect(log.all == ["a r:1:0", "c r:3:0", "b s:3:0"])
            #expect(try await fixture.runs.history(of: "s", graph).last?.state.visited == ["-", "a", "b"])
            await #expect(throws: RunError.self) { try await fixture.runs.fork("r", at: 4) }
        }
    }

    @Test func aForkKeepsTheSecretsOfItsOriginal() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            var graph = Graph<Trip>("trip", start: "a")
            Self.add("a", to: &graph)
            graph.question("far?", about: { $0.visited }) { _, answer in [.approved(answer.isApproved)] }
            graph.node("book", .idempotent) { _, step in
                log.add(step.values["token"] ?? "no token")
                return []
            }
            graph.choice(after: "a", among: "far?", "book") { [$0.isApproved ? "book" : "far?"] }
            let workflow = try Workflow(graph)
            var request = RunRequest(agent: "trip", input: "-")
            request.context = RunContext([:], secrets: ["token": "sk-live-0123456789"])
            try await fixture.runs.start(request, id: "r")
            #expect(try await fixture.runs.resume("r", workflow).status == .waiting)

            let fork = try await fixture.runs.fork("r", graph, at: 1, updating: [.approved(true)])
            try await fixture.runs.start(fork.request, id: "s")
            #expect(try await fixture.runs.resume("s", workflow).status == .completed)
            #expect(log.all == ["sk-live-0123456789"])
        }
    }

    /// The graph changes while a run waits. Nodes of its past are not needed, and the node that it waits in is.
    @Test func aChangeOfTheGraphIsNoticed() async throws {
        try await WorkflowFixture.with { fixture in
            let log = Log<String>()
            func workflow(_ first: String, _ question: String, _ last: String) throws -> Workflow<String, Trip> {
                var graph = Graph<Trip>("trip", start: first)
                Self.add(first, last, to: &graph, log)
                graph.question(question, about: { _ in "it" }) { _, answer in [.approved(answer.isApproved)] }
                graph.edge(first, to: question)
                graph.edge(question, to: last)
                return try Workflow(graph)
            }
            let old = try workflow("a", "ask", "b")
            #expect(try await fixture.runs.run(old, "-", id: "r").status == .waiting)
            try await fixture.decide(.approve(arguments: nil))
            #expect(try await fixture.runs.resume("r", workflow("a", "question", "b")).status == .failed)
            let error = RunError.changed(run: "r", step: 2, recorded: "ask", wanted: nil)
            #expect(try await fixture.end().reason == "\(error)")
            try await fixture.runs.reopen("r")
            #expect(try await fixture.runs.resume("r", workflow("z", "ask", "c")).status == .completed)
            #expect(log.all == ["a r:1:0", "c r:3:0"])
        }
    }

    @Test func anUpdateThatCannotBeReadEndsTheRun() async throws {
        struct Count: GraphState {
            enum Update: Codable, Sendable { case counted(Int) }
            var count = 0
            init(_ input: String) {}
            mutating func apply(_ update: Update) { if case .counted(let more) = update { count += more } }
        }
        try await WorkflowFixture.with { fixture in
            var old = Graph<Trip>("trip", start: "a")
            Self.add("a", to: &old)
            old.question("far?", about: { _ in "it" }) { _, answer in [.approved(answer.isApproved)] }
            old.edge("a", to: "far?")
            var new = Graph<Count>("trip", start: "a")
            new.node("a", .pure) { _, _ in [.counted(1)] }
            new.question("far?", about: { _ in "it" }) { _, _ in [.counted(1)] }
            new.edge("a", to: "far?")
            #expect(try await fixture.runs.run(Workflow(old), "-", id: "r").status == .waiting)
            try await fixture.decide(.approve(arguments: nil))
            #expect(try await fixture.runs.resume("r", Workflow(new)).status == .failed)
            #expect(
                try await fixture.end().reason.contains(#"the update [{"visited":{"_0":"a"}}] does not fit Update"#))
            try await fixture.runs.reopen("r")
            #expect(try await fixture.runs.resume("r", Workflow(old)).status == .completed)
        }
    }

    @Test func aStateWithoutUpdatesIsReplaced() async throws {
        struct Count: GraphState, Hashable { var value = 0 }
        try await WorkflowFixture.with { fixture in
            var graph = Graph<Count>("count", start: "add")
            graph.change("add", .pure) { count, _ in count.value += 1 }
            graph.choice(after: "add", among: "add") { $0.value < 5 ? ["add"] : [] }
            let workflow = try Workflow(graph)
            #expect(try await fixture.runs.run(workflow, Count(value: 2), id: "r").status == .completed)
            #expect(try await fixture.runs.result(of: "r", workflow, patience: .zero) == Count(value: 5))
            var endless = graph
            endless.longest = 2
            #expect(try await fixture.runs.run(Workflow(endless), Count(), id: "s").status == .failed)
            #expect(try await fixture.end(of: "s").reason.contains("limit of 2 positions"))
        }
        var parallel = Graph<Count>("count", start: "a", "b")
        parallel.change("a") { _, _ in }
        parallel.change("b") { _, _ in }
        #expect(throws: GraphMistake.lostUpdates) { try Workflow(parallel) }
    }

    /// Nobody knows what follows a node that is gone, so the run must not end as if it were complete.
    @Test func aRunDoesNotEndWhereItsNodeIsGone() async throws {
        try await WorkflowFixture.with { fixture in
            func workflow(_ first: String, longest: Int) throws -> Workflow<String, Trip> {
                var graph = Graph<Trip>("trip", start: first)
                graph.longest = longest
                Self.add(first, "b", to: &graph)
                graph.edge(first, to: "b")
                return try Workflow(graph)
            }
            #expect(try await fixture.runs.run(workflow("a", longest: 1), "-", id: "r").status == .failed)
            try await fixture.runs.reopen("r")
            #expect(try await fixture.runs.resume("r", workflow("z", longest: 9)).status == .failed)
            let error = RunError.changed(run: "r", step: 1, recorded: "a", wanted: nil)
            #expect(try await fixture.end().reason == "\(error)")
            try await fixture.runs.reopen("r")
            #expect(try await fixture.runs.resume("r", workflow("a", longest: 9)).status == .completed)
        }
    }

    @Test func wrongChoicesEndTheRun() async throws {
        struct Count: GraphState { var value = 0 }
        try await WorkflowFixture.with { fixture in
            for (chosen, mistake) in [
                (["c"], GraphMistake.strayChoice(after: "a", "c")), (["a", "b"], GraphMistake.lostUpdates),
            ] {
                var graph = Graph<Count>("count", start: "a")
                for name in ["a", "b", "c"] { graph.change(name, .pure) { count, _ in count.value += 1 } }
                graph.edge("b", to: "c")
                graph.choice(after: "a", among: "a", "b") { $0.value == 1 ? chosen : [] }
                let run = "\(chosen)"
                let info = try await fixture.runs.run(Workflow(graph), Count(), id: run)
                let end = try await fixture.end(of: run)
                #expect(info.status == .failed && end.reason.hasPrefix("\(mistake)\n"))
            }
        }
    }

    @Test func mistakesAreNamed() {
        func mistake(_ start: String = "a", _ change: (inout Graph<Trip>) -> Void) -> GraphMistake? {
            var graph = Graph<Trip>("trip", start: start)
            Self.add("a", "b", to: &graph)
            change(&graph)
            do throws(GraphMistake) { _ = try Workflow(graph) } catch { return error }
            return nil
        }
        #expect(mistake { $0.edge("a", to: "b") } == nil)
        #expect(mistake { _ in } == .unreachable("b"))
        #expect(mistake("c") { $0.edge("a", to: "b") } == .unknown("c"))
        #expect(mistake { $0.edge("a", to: "b", "d") } == .unknown("d"))
        #expect(mistake { Self.add("b", to: &$0) } == .twice("b"))
        #expect(
            mistake {
                $0.choice(after: "a", among: "b") { _ in [] }
                $0.choice(after: "a", among: "a") { _ in [] }
            } == .twoChoices("a"))
    }

    @Test func aDrawingKeepsTextAsText() {
        var graph = Graph<Trip>("trip", start: "say \"hi\"]")
        Self.add("say \"hi\"]", "<b>\n&#", to: &graph)
        graph.edge("say \"hi\"]", to: "<b>\n&#")
        let lines = graph.mermaid.split(separator: "\n")
        #expect(lines.contains(##"    n0["say #34;hi#34;]"]"##))
        #expect(lines.contains(##"    n1["#60;b#62; #38;#35;"]"##))
    }
}
