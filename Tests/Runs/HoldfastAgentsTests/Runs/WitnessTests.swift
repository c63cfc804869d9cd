import Foundation
import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime
import HoldfastTesting
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastModels
@testable import HoldfastRunCore
@testable import HoldfastRunStore

@Suite(.timeLimit(.minutes(3))) struct WitnessTests {
    /// Serves the run `r` until it ends or waits. Its model looks first, or refunds at once.
    private func serve(
        _ runs: AgentRuns, _ servers: TestCluster, looksFirst: Bool, keys: Log<String>, looksUp: Bool = false
    ) async throws -> RunStatus? {
        var refund = AnyTool(name: "refund", description: "Refunds.", effect: .idempotent) { _, context in
            keys.add(context.idempotencyKey)
            return "refunded"
        }
        if looksUp {
            refund.lookUp = LookUp { _, call in keys.all.contains(call.idempotencyKey) ? .found("refunded") : .notFound
            }
        }
        let look = AnyTool(name: "look", description: "Looks.", effect: .pure) { _, _ in "seen" }
        let turns: [ScriptedModel.Turn] = [
            .init(calls: [.init("look")]), .init(calls: [.init("refund")]), .init(say: "ok"),
        ]
        let agent = Agent(
            model: ScriptedModel(turns: Array(turns.dropFirst(looksFirst ? 0 : 1))), tools: try ToolSet([look, refund]))
        var handlers = HandlerRegistry(locks: servers.locks)
        runs.serve(in: &handlers) { _ in agent }
        var configuration = WorkerConfiguration()
        configuration.burst = true
        try await Worker(queues: [runs.queue], client: runs.client, handlers: handlers, configuration: configuration)
            .run()
        return try await runs.info("r")?.status
    }

    /// Backup and restore are made as docs/operate/backup-and-restore.md says.
    @Test(arguments: [(true, false), (false, false), (true, true)])
    func aRunThatWentOnAfterTheBackup(hasWitness: Bool, looksUp: Bool) async throws {
        try await TestCluster.with { servers in
            var runs = AgentRuns(servers.store)
            if !hasWitness { runs.witness = nil }
            let (store, keys) = (servers.processes.stores[0], Log<String>())
            let backup = servers.processes.directory + "/backup.rdb"
            try await runs.start("clerk", "Refund.", id: "r")
            try await servers.store.send(RedisCommand("CONFIG", "SET", "repl-diskless-sync-delay", 0))
            var command = Command("redis-cli", ["-u", store.url, "--rdb", backup])
            (command.output, command.error) = (.null, .null)
            #expect(try await ChildProcess.start(command).wait() == .exited(0))
            #expect(try await serve(runs, servers, looksFirst: false, keys: keys) == .completed)

            await store.stop()
            try FileManager.default.removeItem(atPath: store.dataDirectory)
            try FileManager.default.createDirectory(atPath: store.dataDirectory, withIntermediateDirectories: true)
            try FileManager.default.copyItem(atPath: backup, toPath: store.dataDirectory + "/appendonly.aof")
            try await store.restart()
            #expect(try await runs.info("r")?.status == .queued)

            let status = try await serve(runs, servers, looksFirst: true, keys: keys, looksUp: looksUp)
            if looksUp {
                #expect(status == .completed && keys.all == ["r:1:0"], "the call is found under its lost key")
                return
            }
            guard hasWitness else {
                #expect(status == .completed && Set(keys.all).count == 2, "the harm that the witness prevents")
                return
            }
            #expect(status == .waiting && keys.all.count == 1)
            let approval = try #require(try await runs.approvals().first)
            #expect("\(approval.question.reason)".contains("had begun refund (call 1:0)"))
            try await runs.decide(approval.id, RunDecision(.approve(arguments: nil), by: "test"))
            #expect(try await serve(runs, servers, looksFirst: true, keys: keys) == .completed)
            #expect(keys.all.count == 2)
        }
    }

    @Test func noEffectBeginsWithoutAMajorityOfLockNodes() async throws {
        try await TestCluster.with { servers in
            let (runs, keys) = (AgentRuns(servers.store), Log<String>())
            for node in servers.processes.nodes.prefix(2) { await node.kill() }
            try await runs.start("clerk", "Refund.", id: "r")
            #expect(try await serve(runs, servers, looksFirst: true, keys: keys) == .waiting)
            #expect(try await runs.approvals().isEmpty && keys.all.isEmpty)
            #expect(try await runs.entries(of: "r").contains { "\($0.event)".contains("lock nodes cannot record") })
        }
    }

    private func mark(_ activation: Int64, _ step: Int, _ tool: String, _ arguments: JSONValue = 1) -> CallMark {
        CallMark(
            writer: "w\(activation)", activation: WallTime(microseconds: activation),
            place: CallPlace(step: step, index: 0), attempt: 1, arguments: CallMark.digest(arguments), tool: tool)
    }

    @Test func onlyTheActivationThatMadeACallAccountsForItsMark() {
        let events: [RunEvent] = [.begun(worker: "w", opening: nil), .called(CallPlace(step: 1, index: 0), attempt: 1)]
        var calls = LostCalls(events.map { RunEntry(number: 1, at: WallTime(microseconds: 2), event: $0) })
        calls.add(mark(2, 1, "pay"))
        let quiet = calls.question(before: mark(3, 2, "pay"))
        calls.add(mark(1, 1, "pay"))
        let question = calls.question(before: mark(3, 3, "pay"))
        #expect(quiet == nil && question != nil)
        #expect(CallMark(mark(1, 1, "a tool").text) == mark(1, 1, "a tool"))
    }

    @Test func aLookUpClosesOnlyALostCallWhoseKeyNoOtherHad() throws {
        var calls = LostCalls([])
        for lost in [mark(1, 1, "pay", "A"), mark(1, 2, "pay", "B"), mark(2, 2, "pay", "C")] { calls.add(lost) }
        #expect(calls.twin(of: mark(3, 5, "pay", "B")) == nil)
        var reused = calls
        reused.addKept(mark(3, 1, "mail"))
        #expect(reused.twin(of: mark(3, 5, "pay", "A")) == nil)
        let twin = try #require(calls.twin(of: mark(3, 5, "pay", "A")))
        calls.close(twin.found)
        #expect(twin.mark.place.step == 1 && calls.twin(of: mark(3, 6, "pay", "A")) == nil)
        let question = calls.question(before: mark(3, 6, "mail"))
        #expect(question?.message.contains("(call 2:0)") == true && question?.message.contains("(call 1:0)") == false)
    }

    @Test func eachLostCallIsAskedAboutUntilAnEqualCallWasDecided() {
        var calls = LostCalls([])
        for lost in [mark(1, 1, "pay", "A"), mark(1, 2, "pay", "B"), mark(1, 3, "mail")] { calls.add(lost) }
        let later: [(String, JSONValue)] = [
            ("log", 1), ("log", 2), ("pay", "C"), ("pay", "B"), ("pay", "A"), ("pay", "A"), ("mail", 1), ("mail", 1),
        ]
        let asked = later.enumerated().map { step, call in
            let own = mark(2, step + 1, call.0, call.1)
            let (first, second) = (calls.question(before: own), calls.question(before: own))
            #expect(second == nil, "a person has allowed it")
            return first != nil
        }
        #expect(asked == [true, false, true, true, true, false, true, false])
    }
}
