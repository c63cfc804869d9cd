import AgentFaults
import HoldfastJobs
import HoldfastProcess
import HoldfastRedis
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastRunCore
@testable import HoldfastRunStore

@Suite("One owner", .timeLimit(.minutes(2))) struct RunOwnerTests {
    /// A worker is frozen while it asks for the second answer, another one finishes the run, and the first wakes up.
    @Test func nothingOfAFrozenWorkersWorkIsKept() async throws {
        try await PurchaseFixture.with { fixture in
            try await fixture.runs.start(Purchase.name, "Buy it.", id: "r")
            let frozen = try await fixture.worker(at: "agent.append:answered", visit: 2, "stop")
            try await eventually { ProcessStat(pid: frozen.pid)?.isStopped == true }
            #expect(try await fixture.resume("r").status == .completed)
            let entries = try await fixture.runs.entries(of: "r")
            frozen.signal(.resume)
            // It finds nothing to do any more, and ends.
            #expect(await frozen.wait().isSuccess)
            #expect(try await fixture.runs.entries(of: "r") == entries)
            #expect(try fixture.purchase.effects("mail", run: "r") == ["r:3:0": 1])
            #expect(try await fixture.purchase.transfers(run: "r") == ["r:2:0"])
        }
    }

    /// The same step without its guard accepts what a worker writes that has lost the run.
    @Test func withoutTheGuardALateWriteIsKept() async throws {
        try await RunFixture.with { fixture in
            let agent = try Agent.scripted([tool("pay", CallLog(), approval: .always)], .init(calls: [.init("pay")]))
            #expect(try await fixture.run(agent).status == .waiting)
            let record = try #require(try await fixture.runs.store.first.record(of: "r"))
            let given: [RunScripts.Append: RedisArgument] = [
                .id: "r", .queue: "agents", .job: "run-of-another", .execution: "0123",
                .position: RedisArgument(record.owned), .knownControls: "any", .summary: "{}",
            ]
            let entry: [RunScripts.Entry: RedisArgument] = [.kind: "answered", .data: #"{"finish":"stop","heard":0}"#]
            var late: [RedisArgument] = ["rq"]
            late += RunScripts.Append.arguments { given[$0] ?? "" }
            late += RunScripts.Entry.arguments { entry[$0] ?? "" }
            late.append(try fixture.runs.store.first.cipher.sealer().keyIDs)
            let refused = try await fixture.client.run(RunScripts.append, keys: [], arguments: late)
            #expect(refused.array?.first?.text == "lost")
            let source = RunScripts.append.source
            let mutant = source.replacing(RedisScript(ofRuns: "guard", RunScripts.ownerGuard).source, with: "")
            #expect(mutant != source)
            let script = RedisScript(name: "mutant", mutant)
            let accepted = try await fixture.client.run(script, keys: [], arguments: late)
            #expect(accepted.array?.first?.text == "ok")
            #expect(try await fixture.events().last == .answered(ModelResponse(text: nil), heard: 0))
        }
    }
}
