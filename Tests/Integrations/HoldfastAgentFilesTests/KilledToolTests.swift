import Foundation
import HoldfastAgentFiles
import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastResources
import LocalHTTPServer
import Synchronization
import Testing

/// The process of an agent is killed (`kill -9`) when a tool has had its effect and nothing is recorded yet. Another
/// process continues the run, and every kind of tool keeps its effect's promise.
@Suite(.timeLimit(.minutes(2))) struct KilledToolTests {
    /// Writes a line for each time that it runs.
    private static let program = """
        #!/bin/sh
        echo "$HOLDFAST_JOB_IDEMPOTENCY_KEY $HOLDFAST_LOCK_TOKEN" >> effects
        """

    private func effects(_ world: AgentFileWorld, of run: String) -> [String] {
        let text = (try? String(contentsOfFile: world.folder + "/effects", encoding: .utf8)) ?? ""
        return text.split(separator: "\n").map { $0.trimmingCharacters(in: .whitespaces) }
            .filter { $0.hasPrefix("\(run):") }
    }

    /// Lets a call's process die, and continues the run.
    private func survive(
        _ run: String, _ world: AgentFileWorld, _ tool: String, _ name: String = "act", _ arguments: JSONValue = [:],
        variables: [String: String] = [:]
    ) async throws -> (status: RunStatus, outcome: CallOutcome?) {
        let file = try world.agent(tool, call: name, arguments)
        try await world.crash(file, id: run, at: AgentPoint.effected, variables: variables)
        let (info, events) = try await world.journal(file, id: run)
        let outcomes = events.compactMap { if case .ended(_, let outcome, _) = $0 { outcome } else { nil } }
        #expect(outcomes.count <= 1, "\(run)")
        return (info.status, outcomes.first)
    }

    private static func act(_ fields: String...) -> String {
        "  - name: act\n    description: Acts.\n" + fields.map { "    \($0)\n" }.joined()
    }

    @Test func programs() async throws {
        try await AgentFileWorld.run { world in
            _ = try world.write("effect.sh", Self.program)
            let act = Self.act("command: ./effect.sh", "effect: idempotent")
            #expect(try await survive("known", world, act).status == .completed)
            #expect(effects(world, of: "known") == ["known:1:0", "known:1:0"])

            #expect(try await survive("once", world, Self.act("command: ./effect.sh")).status == .waiting)
            #expect(effects(world, of: "once") == ["once:1:0"])
            #expect(try await world.runs.approvals(of: "once").count == 1)

            let fenced = Self.act("command: ./effect.sh", "effect: fenced", "lock: page")
            #expect(try await survive("fenced", world, fenced).status == .completed)
            let tokens = effects(world, of: "fenced").compactMap { $0.split(separator: " ").last.flatMap { Int($0) } }
            #expect(tokens.count == 2 && tokens[0] < tokens[1], "\(tokens)")
        }
    }

    @Test func requestsAndMCPServers() async throws {
        let requests = Mutex<[String]>([])
        try await LocalHTTPServer.run { request, responder in
            requests.withLock { $0.append(request["idempotency-key"] ?? "") }
            try await responder.answer(200, [], "1")
        } _: { server in
            let shop = ["SHOP": server.url]
            try await AgentFileWorld.run(variables: shop) { world in
                let known = Self.act("http: POST ${SHOP}/pay", "effect: idempotent")
                #expect(try await survive("known", world, known, variables: shop).status == .completed)
                let once = Self.act("http: POST ${SHOP}/pay")
                #expect(try await survive("once", world, once, variables: shop).status == .waiting)
                let keys = [#""known:1:0""#, #""known:1:0""#, #""once:1:0""#]
                #expect(requests.withLock { $0 } == keys)

                try world.writeServer(of: "act", answer: #"open("effects", "a").write("served:\n") and "done""#)
                #expect(try await survive("served", world, "  - mcp: ./server.py\n").status == .waiting)
                #expect(effects(world, of: "served") == ["served:"])
            }
        }
    }

    @Test func jobsAndOtherAgents() async throws {
        try await AgentFileWorld.run { world in
            let work = try Queue("work", client: world.store)
            let file = try world.agent(Self.act("job: count", "queue: work"), call: "act", [:])
            try await world.crash(file, id: "job", at: AgentPoint.effected)
            let count = Mutex(0)
            var handlers = HandlerRegistry()
            struct Nothing: Decodable {}
            handlers.register("count") { (_: Nothing, _: JobContext) in
                count.withLock { count in
                    count += 1
                    return count
                }
            }
            var configuration = WorkerConfiguration()
            configuration.burst = true
            try await Worker(
                queues: [work.name], client: world.store, handlers: handlers, configuration: configuration
            ).run()
            #expect(try await world.journal(file, id: "job").0.status == .completed)
            #expect(try await work.counts().queued == 0)
            #expect(count.withLock { $0 } == 1)

            _ = try world.write("effect.sh", Self.program)
            let other = try world.agent(Self.act("command: ./effect.sh"), call: "act", [:])
            let text = try String(contentsOfFile: other.path, encoding: .utf8)
            _ = try world.write(
                "other.json", try String(contentsOfFile: world.folder + "/script.json", encoding: .utf8))
            _ = try world.write(
                "other.yml",
                text.replacing("name: agent", with: "name: other").replacing("script.json", with: "other.json"))
            let asking = try world.agent(Self.act("agent: ./other.yml"), call: "act", ["input": "Act."])
            try await world.crash(asking, id: "asks", at: AgentPoint.effected)
            try await world.working(on: asking) {
                let ended = try await world.runs.wait(for: "asks", patience: .seconds(60))
                #expect(ended.status == .completed)
            }
            #expect(try await world.runs.list().filter { $0.parent == "asks" }.map(\.id) == ["asks:1:0"])
            #expect(effects(world, of: "asks").count == 1)
        }
    }

    @Test func ledgersAndValues() async throws {
        try await AgentFileWorld.run { world in
            let ledger = Ledger("main", on: world.store)
            _ = try await ledger.create(["alice": 5, "bob": 0])
            let transfer: JSONValue = ["from": "alice", "to": "bob", "amount": 1]
            #expect(
                try await survive("moves", world, "  - ledger: main\n", "transfer", transfer).status == .completed)
            #expect(try await ledger.journal().map(\.key) == ["moves:1:0"])
            #expect(try await ledger.balances() == ["alice": 4, "bob": 1])

            let note: JSONValue = ["name": "a", "value": "b"]
            let written = try await survive("writes", world, "  - values: notes/\n", "write_value", note)
            #expect(written.outcome == .succeeded(["written": 1]))
        }
    }
}
