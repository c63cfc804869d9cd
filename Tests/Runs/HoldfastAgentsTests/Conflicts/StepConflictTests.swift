import HoldfastAgents
import HoldfastWorkflows
import RedisFixture
import TestWorld
import Testing

@Suite("A workflow gets a typed conflict", .timeLimit(.minutes(3))) struct StepConflictTests {
    private static let (reads, writes) = (SharedNames(reads: ["account/a"]), SharedNames(writes: ["account/a"]))

    @Test func aWorkflowCatchesItAlsoWhenItIsReplayed() async throws {
        try await Accounts.with { bank in
            let caught = Log<[String]>()
            var approved = bank.set()
            approved.approval = .always
            let workflow = Workflow("add") { [approved] (run, _: String) in
                while true {
                    let balance = try await run.step("look", .pure, names: Self.reads) { _ in bank["a"] }
                    do {
                        return try await run.call(approved, ["account": "a", "to": .integer(balance + 30)])
                    } catch let failure as StepFailure {
                        caught.add(try #require(failure.conflict).readers)
                        #expect(!failure.mayHaveTakenEffect)
                    }
                }
            }
            #expect(try await bank.runs.run(workflow, "go", id: "r").status == .waiting)
            try await bank.otherWrites()()
            for status in [RunStatus.waiting, .completed] {
                let open = try #require(try await bank.runs.approvals().first)
                try await bank.runs.decide(open.id, RunDecision(.approve(arguments: nil), by: "eve"))
                #expect(try await bank.runs.resume("r", workflow).status == status)
            }
            #expect(bank["a"] == 80 && caught.all == [["look"], ["look"]])
        }
    }

    @Test func stepsThatRunSideBySideTakeTurnsOnOneName() async throws {
        try await Accounts.with { bank in
            let workflow = Workflow("add") { (run, _: String) in
                let add = Step("add", .idempotent) { _ in
                    let balance = bank["a"]
                    await Task.yield()
                    bank["a"] = balance + 1
                    return balance
                }
                try await run.step("look", .pure, names: Self.reads) { _ in bank["a"] }
                return try await run.all(Array(repeating: add.using(Self.writes), count: 8))
            }
            let end = try await bank.runs.run(workflow, "go", id: "r")
            #expect(end.status == .completed && bank["a"] == 8)
        }
    }

    @Test func anUndoAfterOtherWritersNeedsAPersonAndCountsAsAWrite() async throws {
        try await Accounts.with { bank in
            let (hasWritten, mayFail) = (Gate(), Gate())
            let workflow = Workflow("hold") { (run, _: String) -> String in
                let hold = Step("hold", .idempotent, undoEffect: .idempotent) { _ in
                    1
                } undo: { _, _ in
                    bank["a"] += 1
                }
                try await run.step("look", .pure, names: Self.reads) { _ in bank["a"] }
                _ = try await run.all([hold.using(Self.writes)])
                try await run.step("wait", .pure) { _ in
                    try await bank.otherWrites()()
                    hasWritten.open()
                    try await mayFail.pass()
                }
                throw ToolError.refused("sold out")
            }
            let first = Task { try await bank.runs.run(workflow, "go", id: "w").status }
            try await hasWritten.pass()
            let undo: @Sendable () async throws -> Void = {
                mayFail.open()
                #expect(try await first.value == .waiting)
                let question = try #require(try await bank.runs.approvals(of: "w").first)
                #expect(question.question.note?.contains("This undo would overwrite that") == true)
                try await bank.runs.decide(question.id, RunDecision(.approve(arguments: nil), by: "ann"))
                #expect(try await bank.runs.run(workflow, "go", id: "w").status == .failed)
            }
            try await bank.run(try bank.agent([.get(), .set(30)], thinking: [1: undo]))
            #expect(try await bank.conflicts().map(\.writer) == ["w"] && bank["a"] == 51)
        }
    }
}
