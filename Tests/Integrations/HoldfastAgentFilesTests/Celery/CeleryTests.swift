import HoldfastJobs
import HoldfastProcess
import HoldfastRedis
import HoldfastValues
import RedisFixture
import TestTags
import TestWorld
import Testing

@testable import HoldfastAgentFiles
@testable import HoldfastAgents
@testable import HoldfastCelery
@testable import HoldfastRunCore
@testable import HoldfastRunStore

/// Agent files beside a real Celery worker.
enum CeleryChecks {
    static func tool(_ name: String, _ more: String = "") -> String {
        """
          - name: \(name)
            description: A task.
            celery: billing.\(name)
            queue: mail
            broker: ${BROKER}
            results: ${RESULTS}
        \(more)
        """
    }

    /// The agent's process is killed after it has sent the task, and many processes repeat the call at the same time.
    static func aTaskIsSentOnce(_ route: CeleryPeer.Route) async throws {
        try await CeleryPeer.with(route) { peer in
            try await AgentFileWorld.run(variables: peer.variables) { world in
                let order = JSONValue.string("7 \"ü\"\n{}")
                let file = try world.agent(
                    tool("send_invoice", "    time_limit: 30s\n    arguments: {order: string}\n"),
                    call: "send_invoice", ["order": order])
                try await world.crash(file, at: CeleryPoint.sent, variables: peer.variables)
                #expect(try await world.outcome(file) == .succeeded(["order": order, "limit": 30]))
                let killed = ToolContext(runID: "r1", step: 1, index: 0)
                #expect(peer.effects == [killed.workName])

                let repeated = ToolContext(runID: "r2", step: 1, index: 0)
                try await withThrowingTaskGroup(of: JSONValue.self) { group in
                    for _ in 0..<6 { group.addTask { try await call(order, repeated, peer, world.store) } }
                    for try await result in group { #expect(result["order"] == order) }
                }
                #expect(peer.effects == [killed.workName, repeated.workName])
                // The key of a call belongs to its arguments.
                await #expect(throws: ToolError.self) { _ = try await Self.call("8", repeated, peer, world.store) }
                #expect(peer.effects.count == 2)
            }
        }
    }

    /// The certificates are signed by an authority that only the URL names.
    static func tasksTravelThroughTLS(_ route: CeleryPeer.Route) async throws {
        try await CeleryPeer.withTLS(route) { peer in
            try await RedisServer.with { server in
                let store = RedisClient(server.configuration)
                let context = ToolContext(runID: "r1", step: 1, index: 0)
                #expect(try await call("7", context, peer, store)["order"] == "7")
                #expect(peer.effects == [context.workName])

                var wrong = [peer.url.replacing(/.ssl_ca_certs=.*/, with: "")]
                // The certificate names the address, but not in this way.
                if route == .rabbitMQ { wrong.append(peer.url.replacing("127.0.0.1", with: "127.1")) }
                for url in wrong {
                    let client = try CeleryClient(broker: url, results: peer.results, store: store)
                    let task = CeleryTask(id: "a", name: "a", queue: "mail", keywords: [:], options: CeleryOptions())
                    let error = await #expect(throws: CeleryError.self) { try await client.send(task) }
                    let reason = error?.description ?? ""
                    #expect(reason.contains("certificate is not trusted"), "\(reason)")
                }
                await store.close()
            }
        }
    }

    /// Calls as a process of its own would, until there is a result.
    private static func call(
        _ order: JSONValue, _ context: ToolContext, _ peer: CeleryPeer, _ store: RedisClient
    ) async throws -> JSONValue {
        let client = try CeleryClient(broker: peer.url, results: peer.results, store: store)
        let tool = AnyTool.celery(
            name: "a", description: "", parameters: .object(), task: "billing.send_invoice", queue: "mail",
            client: client)
        var result = JSONValue.null
        try await eventually {
            do { result = try await tool.call(["order": order], context: context) } catch let wait as ToolWait {
                print("The call waits: \(wait)")
                return false
            }
            return true
        }
        return result
    }
}

@Suite(.timeLimit(.minutes(3)), .lane(.heavy)) struct CeleryThroughRedisTests {
    @Test func aTaskIsSentOnce() async throws { try await CeleryChecks.aTaskIsSentOnce(.redis) }

    @Test func tasksTravelThroughTLS() async throws { try await CeleryChecks.tasksTravelThroughTLS(.redis) }

    /// The versions differ in the keys of results, and in whether a task with `ignore_result` can be made to store one.
    @Test(arguments: [false, true]) func workersWithAKeyPrefixAnswer(isOldest: Bool) async throws {
        try await CeleryPeer.with(keyPrefix: "shop:", isOldest: isOldest) { peer in
            try await AgentFileWorld.run(variables: peer.variables) { world in
                let options = "    global_keyprefix: 'shop:'\n"
                let tools =
                    CeleryChecks.tool(
                        "send_invoice", options + "    link_result: \(isOldest)\n    arguments: {order: string}\n")
                    + CeleryChecks.tool("refuse", options + "    arguments: {cents: integer}\n")
                let calls: [JSONValue] = [
                    ["tool": "send_invoice", "arguments": ["order": "7"]],
                    ["tool": "refuse", "arguments": ["cents": 5]],
                ]
                let (_, events) = try await world.journal(try world.agent(tools, turns: [calls]))
                var outcomes: [Int: CallOutcome] = [:]
                for case .ended(let place, let outcome, _) in events { outcomes[place.index] = outcome }
                #expect(outcomes[0] == .succeeded(["order": "7", "limit": .null]))
                #expect(outcomes[1] == .failed("billing.refuse: the task refused: too much, 5"))
                #expect(peer.effects.count == 1)
            }
        }
    }

    @Test func whatWorkersTell() async throws {
        try await CeleryPeer.with(.redis) { peer in
            try await AgentFileWorld.run(variables: peer.variables) { world in
                let names = ["refuse", "retry", "nobody_knows", "sleep"]
                let tools =
                    CeleryChecks.tool("refuse", "    arguments: {cents: integer}\n") + CeleryChecks.tool("retry")
                    + CeleryChecks.tool("nobody_knows") + CeleryChecks.tool("sleep", "    time_limit: 1s\n")
                let calls = names.map { name -> JSONValue in
                    ["tool": .string(name), "arguments": name == "refuse" ? ["cents": 5] : [:]]
                }
                let (info, events) = try await world.journal(try world.agent(tools, turns: [calls]))
                var outcomes: [Int: CallOutcome] = [:]
                for case .ended(let place, let outcome, _) in events { outcomes[place.index] = outcome }
                #expect(outcomes[0] == .failed("billing.refuse: the task refused: too much, 5"))
                #expect(outcomes[1] == .succeeded("the second time"))
                #expect(
                    outcomes[2]
                        == .failed(
                            "billing.nobody_knows: no task of this name is registered with the worker: "
                                + "billing.nobody_knows"))
                // The worker was in the middle of it, so a person must look.
                #expect(outcomes[3] == nil)
                #expect(info.status == .waiting)
                let question = try #require(try await world.runs.approvals(of: "r1").first).question
                #expect("\(question.reason)".contains("TimeLimitExceeded"), "\(question.reason)")
            }
        }
    }
}

@Suite(.timeLimit(.minutes(3)), RabbitMQTrait(), .lane(.heavy)) struct CeleryThroughRabbitMQTests {
    @Test(arguments: [CeleryPeer.Route.rabbitMQ, .rabbitMQAndRedis])
    func aTaskIsSentOnce(_ route: CeleryPeer.Route) async throws { try await CeleryChecks.aTaskIsSentOnce(route) }

    @Test func tasksTravelThroughTLS() async throws { try await CeleryChecks.tasksTravelThroughTLS(.rabbitMQ) }

    @Test(arguments: [true, false]) func aTaskThatTheStoreHasForgotten(hasWitness: Bool) async throws {
        try await CeleryPeer.with(.rabbitMQAndRedis) { peer in
            try await AgentFileWorld.run(variables: peer.variables) { world in
                let client = try CeleryClient(broker: peer.url, results: peer.results, store: world.store)
                var task = CeleryTask(
                    id: "forgotten-\(hasWitness)", name: "billing.send_invoice", queue: "mail",
                    keywords: ["order": "7"],
                    options: CeleryOptions())
                let witness = MarkedWork(marks: WorkMarks(task.id, lifetime: .seconds(600)), nodes: world.locks)
                if hasWitness { task.witness = witness }
                _ = try await client.send(task)
                try await eventually { peer.effects.count == 1 }
                try await world.store.send(RedisCommand("DEL", CeleryNote.key(task.id, on: world.store)))
                guard hasWitness else {
                    _ = try await client.send(task)
                    return try await eventually { peer.effects.count == 2 }
                }
                var failure: CeleryError?
                do throws(CeleryError) { _ = try await client.send(task) } catch { failure = error }
                #expect(failure == .noResults("the store has forgotten the task"))
            }
        }
    }

    @Test func aTaskThatAFullQueueRejectsIsSentAgain() async throws {
        let broker = try #require(RabbitMQTrait.server)
        @Sendable func python(_ code: String) async throws -> Bool {
            let start =
                "import amqp; c = amqp.Connection('127.0.0.1:\(broker.port)', confirm_publish=True); c.connect()"
            let command = Command(
                CeleryPeer.environment + "/bin/python", ["-c", "\(start); ch = c.channel(); \(code)"])
            return await (try await ChildProcess.start(command)).wait().isSuccess
        }
        try await RedisServer.with { server in
            let store = RedisClient(server.configuration)
            let client = try CeleryClient(broker: broker.url, results: "rpc://", store: store)
            let task = CeleryTask(id: "a", name: "a", queue: "full", keywords: [:], options: CeleryOptions())
            let isFull = try await python(
                "ch.queue_declare('full', durable=True, auto_delete=False, "
                    + "arguments={'x-max-length': 1, 'x-overflow': 'reject-publish'}); "
                    + "ch.basic_publish(amqp.Message('earlier'), routing_key='full')")
            await #expect(throws: CeleryError.self) { try await client.send(task) }
            let isPurged = try await python("ch.queue_purge('full')")
            _ = try await client.send(task)
            let isSent = try await python("assert ch.queue_declare('full', passive=True).message_count == 1")
            #expect(isFull && isPurged && isSent)
            await store.close()
        }
    }
}
