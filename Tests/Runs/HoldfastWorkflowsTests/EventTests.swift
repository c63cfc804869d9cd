import HoldfastAgents
import HoldfastWorkflows
import Testing

@Suite(.timeLimit(.minutes(1))) struct WorkflowEventTests {
    @Test func theLoserOfARaceLeavesItsEvent() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("test") { (run, _: String) in
                _ = try await run.ask("begin", about: 0)
                let first = try await run.race([try .receive("a") { $0.text }, try .receive("b") { $0.text }]).value
                let second = try await run.receive("a", as: Int.self)
                let third = try await run.receive("b", as: Int.self, timeout: .milliseconds(10))
                return "\(first) \(second ?? 0) \(third ?? 0)"
            }
            #expect(try await fixture.runs.run(workflow, "go", id: "r").status == .waiting)
            try await fixture.runs.send("b", 1, to: "r")
            try await fixture.runs.send("a", 2, to: "r")
            try await fixture.decide(.approve(arguments: nil))
            #expect(try await fixture.runs.resume("r", workflow).status == .completed)
            #expect(try await fixture.end().text == "1 2 0")
        }
    }

    @Test func aNewRunGetsTheEventsThatWait() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("test") { (run: WorkflowRun, seen: [Int]) -> [Int] in
                guard let number = try await run.receive("next", as: Int.self), number > 0 else { return seen }
                try run.continueAsNew(seen + [number])
            }
            try await fixture.runs.start(workflow, [], id: "r")
            for number: Int64 in [1, 2, 0] { try await fixture.runs.send("next", .integer(number), to: "r") }
            let last: RunInfo = try await fixture.runs.resume("r", workflow)
            #expect(try await fixture.runs.latest(of: "r") == last.id)
            #expect(try await fixture.end().successor != nil)
            #expect(try await fixture.runs.result(of: "r", workflow, patience: .seconds(30)) == [1, 2])
        }
    }

    @Test func retentionSparesTheFirstRunOfALiveChain() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("test") { (run: WorkflowRun, number: Int) -> Bool in
                if number < 4 { try run.continueAsNew(number + 1) }
                return try await run.ask("go on", about: 0).isApproved
            }
            var runs: AgentRuns = fixture.runs
            runs.mostKept = 1
            let last: RunInfo = try await runs.run(workflow, 0, id: "r")
            #expect(last.status == .waiting)
            #expect(try await runs.latest(of: "r") == last.id)
            #expect(try await runs.list([.completed]).count < 4)
        }
    }

    @Test func aReplayEmitsNothingTwice() async throws {
        try await WorkflowFixture.with { fixture in
            let workflow = Workflow("test") { (run, _: String) in
                defer { run.emit(text: "d") }
                run.emit(text: "a")
                try await run.step("talk", .pure) { run.emit(text: "b") }
                _ = try await run.ask("go on", about: 0)
                run.emit(text: "c")
                return "."
            }
            #expect(try await fixture.runs.run(workflow, "go", id: "r").status == .waiting)
            try await fixture.decide(.approve(arguments: nil))
            #expect(try await fixture.runs.resume("r", workflow).status == .completed)
            var words: [String] = []
            try await fixture.runs.stream(of: "r") { event in
                words.append(event.json["text"]?.string ?? event.kind)
                return true
            }
            #expect(words == ["a", "b", "question", "decision", "cd", "."])
        }
    }
}
