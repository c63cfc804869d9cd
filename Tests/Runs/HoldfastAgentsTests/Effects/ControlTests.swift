import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import HoldfastRunStore
import HoldfastRuntime
import LockFaults
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastRunCore

/// Switches and caps for Swift's agents. The tests of the Python package have the other kinds of runs.
@Suite(.serialized, .timeLimit(.minutes(2))) struct ControlTests {
    private static let payments = EffectCap(
        "payments", on: EffectScope(tool: "pay"), .sum(of: "amount", within: .seconds(3600)), most: 10)

    private static func payer(_ log: CallLog, _ amounts: Int64...) throws -> Agent {
        let pay = tool("pay", log) { arguments, _ in
            if arguments["amount"] == 9 { throw ToolError.refused("closed") }
            return "paid"
        }
        let turns = amounts.map { ScriptedModel.Turn(calls: [.init("pay", ["amount": .integer($0)])]) }
        return Agent(model: ScriptedModel(turns: turns + [.init(say: "ok")]), tools: try ToolSet([pay]))
    }

    /// Runs `body` with a client on whose way to the store a line of a script is removed.
    private static func with(
        _ change: (RedisScript, String, String)?, _ body: @escaping @Sendable (RunFixture) async throws -> Void
    ) async throws {
        try await RunFixture.with { plain in
            let transport = FaultyTransport()
            if let (script, line, replacement) = change {
                try #require(script.source.contains(line))
                func load(_ source: String) async throws -> String {
                    try await plain.client.send(RedisCommand("SCRIPT", "LOAD", RedisArgument(source))).text ?? ""
                }
                let (old, new) = try await (load(script.source), load(script.source.replacing(line, with: replacement)))
                transport.link(to: plain.server.configuration.address).replace(old, with: new)
            }
            let client = RedisClient(plain.server.configuration, transport: transport)
            try await body(RunFixture(server: plain.server, client: client, runs: AgentRuns(client)))
            await client.close()
        }
    }

    @Test(arguments: [false, true]) func noEffectBeginsAfterTheSwitch(isMutant: Bool) async throws {
        let line = RedisScript(ofRuns: "guard", ControlScripts.guardLua).source
        try await Self.with(isMutant ? (RunScripts.append, line, "") : nil) { fixture in
            let log = CallLog()
            let think = tool("think", log, .pure) { _, _ in
                try await fixture.runs.effects.set(.refuse, for: EffectScope(agent: "test"))
                return "done"
            }
            try await fixture.run(
                .scripted(
                    [think, tool("pay", log)], .init(calls: [.init("think")]), .init(calls: [.init("pay")]),
                    .init(say: "ok")))
            #expect(log.all.count == (isMutant ? 2 : 1))
        }
    }

    @Test(arguments: [false, true]) func runsSideBySideStayWithinACap(isMutant: Bool) async throws {
        try await Self.with(isMutant ? (CapLedgers.reserve, "if most and units", "if false and units") : nil) {
            fixture in
            let log = CallLog()
            try await fixture.runs.effects.set(Self.payments)
            try await withThrowingDiscardingTaskGroup { group in
                for number in 1...8 { group.addTask { try await fixture.run(Self.payer(log, 3), id: "r\(number)") } }
            }
            #expect(log.all.count == (isMutant ? 8 : 3))
            #expect(try await fixture.runs.approvals().count(where: \.question.isForOperator) == 8 - log.all.count)
        }
    }

    @Test(arguments: [false, true]) func aRefusedCallGivesItsShareBack(isMutant: Bool) async throws {
        try await Self.with(isMutant ? (CapLedgers.giveBack, "add(ledger, -share(ledger, id))", "") : nil) { fixture in
            try await fixture.runs.effects.set(Self.payments)
            let info = try await fixture.run(Self.payer(CallLog(), 9, 10))
            #expect(info.status == (isMutant ? .waiting : .completed))
        }
    }

    @Test func aWorkerThatHasLostItsRunReservesNothingAfterTheShareWasGivenBack() async throws {
        try await RunFixture.with { fixture in
            try await fixture.runs.effects.set(Self.payments)
            let ledgers = CapLedgers(fixture.runs.store)
            let claim = try Self.payments.claim(["amount": 7], RunContext())
            _ = try await ledgers.reserve([claim], as: "call")
            try await ledgers.giveBack(CapReservation(id: "call", ledgers: [claim.ledger]))
            _ = try await ledgers.reserve([claim], as: "call")
            #expect(try await fixture.runs.effects.status().totals == ["payments": 0])
        }
    }

    @Test func aShareLeavesTheWindow() async throws {
        try await RunFixture.with { fixture in
            try await fixture.runs.effects.set(Self.payments)
            try await fixture.run(Self.payer(CallLog(), 4, 6))
            let key = RedisArgument("rq:hf:cap-times:\(Self.payments.ledger(of: ""))")
            let first = try await fixture.client.send(RedisCommand("ZRANGE", key, 0, 0)).array?.first?.text ?? ""
            try await fixture.client.send(RedisCommand("ZINCRBY", key, -3_600_001, RedisArgument(first)))
            #expect([4, 6].contains(try await fixture.runs.effects.status().totals["payments"]))
        }
    }

    @Test func aSwitchReachesARunThatAToolHasStartedAndEachPartition() async throws {
        try await Accounts.with(shards: 3) { accounts in
            let runs = accounts.runs
            let starts = tool("start", CallLog()) { _, _ in
                for number in 1...8 { try await runs.start("other", "go", id: "started-\(number)") }
                return "started"
            }
            try await accounts.run(accounts.agent([.init(calls: [.init("start")])], tools: [starts]))
            try await runs.effects.set(.ask, for: EffectScope(agent: "test"))
            let other = try accounts.agent([.set(1)])
            for number in 1...8 {
                #expect(try await runs.resume("started-\(number)") { _ in other }.status == .waiting)
            }
            #expect(try await runs.effects.list().effects.map(\.startedRuns.count) == [8])
        }
    }

    @Test func aWorkerUndoesTheEffectsOfItsAgentUnlessTheirDataHasChanged() async throws {
        try await Accounts.with { accounts in
            var set = accounts.set()
            set.undo = ToolUndo(effect: .idempotent) { arguments, _, _ in
                accounts[arguments["account"]?.string ?? ""] = -1
            }
            let agent = try accounts.agent([.set("a", 1), .set("b", 1), .set("b", 2)], tools: [set])
            try await accounts.run(agent)
            let plan = try await accounts.runs.effects.planUndo(of: EffectFilter(EffectScope(agent: "test")))
            try await accounts.otherWrites("a", 50)()
            let undo = try await accounts.serving({ _ in agent }) {
                try await accounts.runs.wait(for: accounts.runs.effects.undo(plan), patience: .seconds(60))
            }
            let report = try JSONValue(text: try await accounts.runs.end(of: undo.id)?.text ?? "")
            #expect(report["undone"] == ["r:3:0", "r:2:0"])
            #expect(report["skipped"]?[0]?["reason"] == "its data has changed since")
            #expect((accounts["a"], accounts["b"]) == (50, -1))
        }
    }
}

extension Accounts {
    fileprivate func serving<Value: Sendable>(
        _ agent: @escaping AgentRuns.Directory, _ body: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers, agent: agent)
        return try await Worker(queues: [runs.queue], client: runs.client, handlers: handlers).run(while: body)
    }
}
