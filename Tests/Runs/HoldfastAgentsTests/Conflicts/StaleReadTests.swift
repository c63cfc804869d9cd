import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import RedisFixture
import TestWorld
import Testing

@Suite("No write rests on a stale read", .timeLimit(.minutes(3))) struct StaleReadTests {
    @Test func theModelLearnsWhatToReadAgain() async throws {
        try await Accounts.with { bank in
            var again = Accounts.Turn.get()
            again.expect = #"Not done: "account/a" changed after you read it. Read it again with get"#
            let agent = try bank.agent([.get(), .set(30), again, .set(80)], thinking: [1: bank.otherWrites()])
            #expect(try await bank.run(agent) == .completed && bank["a"] == 80)
            let conflicts = try await bank.conflicts()
            #expect(conflicts.map(\.cause) == [.changed] && conflicts.first?.writer == "other-1")
        }
    }

    @Test(
        arguments: [
            ("a refusal is no read", [.get(), .set(30), .set(31), .set(32)], 3),
            ("the model has not seen a read of the same answer", [.get(), .get() + .set(30)], 1),
        ] as [(String, [Accounts.Turn], Int)])
    func onlyAReadThatTheModelHasSeenCounts(_ rule: String, turns: [Accounts.Turn], refusals: Int) async throws {
        try await Accounts.with { bank in
            try await bank.run(try bank.agent(turns, thinking: [1: bank.otherWrites()]))
            #expect(try await bank.conflicts().count == refusals && bank["a"] == 50)
        }
    }

    @Test func ownWritesOtherNamesAndUnreadNamesAreNoConflict() async throws {
        try await Accounts.with { bank in
            let turns: [Accounts.Turn] = [.get(), .set(1), .set(2) + .set(3), .set("b", 4), .set(5)]
            try await bank.run(try bank.agent(turns, thinking: [1: bank.otherWrites("b")]))
            #expect(try await bank.conflicts().isEmpty && bank["a"] == 5 && bank["b"] == 4)
        }
    }

    @Test func aWriteAfterTheRunsOwnWriteIsStillChecked() async throws {
        try await Accounts.with { bank in
            try await bank.run(try bank.agent([.get(), .set(1), .set(2)], thinking: [2: bank.otherWrites()]))
            #expect(try await bank.conflicts().count == 1 && bank["a"] == 50)
        }
    }

    @Test func anOptionRefusesAWriteWithoutARead() async throws {
        try await Accounts.with { bank in
            let set = bank.set(.idempotent, SharedNames(writes: ["account/{account}"], mustRead: true))
            try await bank.run(try bank.agent([.set("b", 1), .get(), .set(2)], tools: [bank.get, set]))
            #expect(try await bank.conflicts().map(\.cause) == [.unread] && bank["a"] == 2 && bank["b"] == 0)
        }
    }

    @Test func aPlainLockCountsAsAWriteAndIsCheckedItself() async throws {
        try await Accounts.with { bank in
            let locking = bank.set(.idempotent, SharedNames(locks: ["account/{account}"]))
            let program: @Sendable () async throws -> Void = {
                try await bank.locks.withLock("account/a") { _ in bank["a"] = 50 }
            }
            try await bank.run(try bank.agent([.get(), .set(30)], tools: [bank.get, locking], thinking: [1: program]))
            #expect(try await bank.conflicts().count == 1 && bank["a"] == 50)
        }
    }

    @Test(arguments: [true, false]) func theReadsOfAWritePreventWriteSkew(isDeclared: Bool) async throws {
        try await Accounts.with { bank in
            let names = SharedNames(reads: isDeclared ? ["account/b"] : [], writes: ["account/{account}"])
            let agent = try bank.agent(
                [.get() + .get("b"), .set(-100)], tools: [bank.get, bank.set(.idempotent, names)],
                thinking: [1: bank.otherWrites("b", -100)])
            try await bank.run(agent)
            #expect(bank["a"] == (isDeclared ? 0 : -100))
        }
    }

    @Test func aRestartOfAllNodesIsNoConflict() async throws {
        try await Accounts.with { bank in
            let restart: @Sendable () async throws -> Void = {
                for node in bank.servers.nodes { await node.kill() }
                try await eventually { bank.locks.votingNodes == 0 }
                for node in bank.servers.nodes { try await node.restart() }
                try await eventually { bank.locks.votingNodes == 3 }
            }
            try await bank.run(try bank.agent([.get(), .set(30), .set(31)], thinking: [2: restart]))
            #expect(try await bank.conflicts().isEmpty && bank["a"] == 31)
        }
    }

    @Test(arguments: [0, 50] as [Int64]) func aRepeatedReadSettlesTheDoubt(value: Int64) async throws {
        try await Accounts.with { bank in
            try await bank.run(try bank.agent([.get(), .set(30)], thinking: [1: bank.otherWrites("a", value)]))
            #expect(bank["a"] == (value == 0 ? 30 : 50))
        }
    }

    @Test func aRefusalNamesEachSourceWithTheArgumentsThatTheNameLacks() async throws {
        try await Accounts.with { bank in
            var search = AnyTool(
                name: "search", description: "Finds.", parameters: .object([.required("text", .string())]),
                effect: .pure
            ) { _, _ in .integer(bank["a"]) }
            search.sharedNames = SharedNames(reads: ["account/*"])
            let find = Accounts.Turn(calls: [.init("search", ["text": "Ann"])])
            var again = Accounts.Turn.get()
            again.expect = #"Read it again with get and search({"text":"Ann"}), then"#
            let agent = try bank.agent(
                [find, .get(), .set(1), again, .set(2), find, .set(80)], tools: [bank.get, search, bank.set()],
                thinking: [2: bank.otherWrites()])
            try await bank.run(agent)
            #expect(try await bank.conflicts().map(\.readers) == [["get", "search"], ["search"]] && bank["a"] == 80)
        }
    }

    @Test func aFunctionGivesTheNames() async throws {
        try await Accounts.with { bank in
            let names = SharedNames(writes: [.computed { ["account/\($0["account"]?.string?.lowercased() ?? "")"] }])
            let tools = [bank.get, bank.set(.idempotent, names)]
            try await bank.run(try bank.agent([.get(), .set("A", 1)], tools: tools, thinking: [1: bank.otherWrites()]))
            #expect(try await bank.conflicts().map(\.names) == [["account/a"]])
        }
    }

    @Test func nobodyIsAskedAboutAStaleCall() async throws {
        try await Accounts.with { bank in
            var set = bank.set()
            set.approval = .always
            let agent = try bank.agent([.get(), .set(30)], tools: [bank.get, set], thinking: [1: bank.otherWrites()])
            #expect(try await bank.run(agent) == .completed)
            #expect(try await bank.conflicts().count == 1 && bank["a"] == 50)
        }
    }

    @Test func anApprovalThatGoesStaleIsNotUsedAndHoldsNoLock() async throws {
        try await Accounts.with { bank in
            var set = bank.set()
            set.approval = .always
            let agent = try bank.agent([.get(), .set(30), .get(), .set(80)], tools: [bank.get, set])
            #expect(try await bank.run(agent) == .waiting)
            try await bank.otherWrites()()
            #expect(try await bank.decide(.approve(arguments: nil), agent) == .waiting && bank["a"] == 50)
            // The run had its turn after the conflict, and has given it up for the second question.
            try await bank.locks.withLock("account/a", wait: .upTo(.seconds(50))) { _ in bank["a"] = 51 }
            #expect(try await bank.decide(.approve(arguments: nil), agent) == .completed && bank["a"] == 51)
        }
    }

    @Test func aRecheckNoticesAWriterOutsideButNotTheRunsOwnWrite() async throws {
        try await Accounts.with { bank in
            var get = bank.get
            get.sharedNames.recheck = .wholeResult
            let turns: [Accounts.Turn] = [.get(), .set(30), .get(), .set(80), .set(81)]
            try await bank.run(try bank.agent(turns, tools: [get, bank.set()], thinking: [1: { bank["a"] = 50 }]))
            #expect(try await bank.conflicts().map(\.cause) == [.recheck] && bank["a"] == 81)
        }
    }

    @Test func aWriteIsRefusedWhereNothingCanCheckIt() async throws {
        try await Accounts.with { bank in
            let agent = try bank.agent([.get(), .set(30)])
            _ = try await agent.run("go")
            _ = try await AgentRuns(bank.runs.client).run(RunRequest(agent: "test", input: "go"), id: "r") { _ in
                agent
            }
            #expect(bank["a"] == 0)
            #expect(try await bank.events().contains { "\($0)".contains("need lock nodes") })
        }
    }

    /// Adds 1 to the balance that it has read last, and reads again after a refusal.
    private final class Adder: Model {
        let requests = Counter()
        let readers = Log<Void>()
        let count: Int

        init(count: Int) { self.count = count }

        func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
            let id = "call-\(requests.increment())"
            guard case .tool(_, let result)? = request.messages.last, !result.contains("Not done") else {
                return ModelResponse(text: nil, calls: [ToolCall(id: id, tool: "get", arguments: #"{"account":"a"}"#)])
            }
            guard let balance = Int(result) else { return ModelResponse(text: "ok") }
            // All have read before the first one writes.
            readers.add(())
            await readers.wait { [count] in $0.count >= count }
            let arguments = #"{"account":"a","to":\#(balance + 1)}"#
            return ModelResponse(text: nil, calls: [ToolCall(id: id, tool: "set", arguments: arguments)])
        }
    }

    @Test(arguments: [0, 2]) func eachOfManyRunsOnOneNameLosesOnce(shards: Int) async throws {
        try await Accounts.with(shards: shards) { bank in
            let model = Adder(count: 30)
            let agent = Agent(model: model, tools: try ToolSet([bank.get, bank.set()]))
            try await withThrowingTaskGroup(of: RunStatus.self) { group in
                for number in 1...30 { group.addTask { try await bank.run(agent, id: "r\(number)") } }
                for try await status in group { #expect(status == .completed) }
            }
            #expect(bank["a"] == 30 && model.requests.value <= 30 * 5)
        }
    }
}
