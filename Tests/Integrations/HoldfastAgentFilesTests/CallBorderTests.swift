import HoldfastAgentFiles
import HoldfastAgents
import HoldfastJobs
import HoldfastPrograms
import LocalHTTPServer
import TestWorld
import Testing

/// Tools whose effect happens in another program or on another server.
@Suite(.timeLimit(.minutes(1))) struct CallBorderTests {
    /// The kept connection breaks after the payment has begun, and the copy that libcurl sends by itself is refused.
    @Test func aRefusalOfARequestThatLibcurlSentAgainProvesNothing() async throws {
        let keys = Log<String>()
        try await LocalHTTPServer.run { request, responder in
            if request.method == "GET" { return try await responder.answer(200, [], "{}") }
            keys.add(request["idempotency-key"] ?? "")
            if keys.all.count == 1 { return try await responder.cut() }
            try await responder.answer(keys.all.count == 2 ? 409 : 200, [], #""paid""#)
        } _: { server in
            try await AgentFileWorld.run(variables: ["SHOP": server.url]) { world in
                let file = try world.agent(
                    """
                      - {name: look, description: Looks., http: "GET ${SHOP}/order", effect: pure}
                      - {name: pay, description: Pays., http: "POST ${SHOP}/pay", effect: idempotent}
                    """, turns: [[["tool": "look"]], [["tool": "pay"]]])
                let events = try await world.journal(file).1
                #expect(events.contains(.ended(CallPlace(step: 2, index: 0), .succeeded("paid"), spent: TokenUsage())))
                #expect(keys.all.count == 3 && Set(keys.all).count == 1)
            }
        }
    }

    /// The server is busy, and refuses the repeated request.
    @Test(arguments: [(429, RunStatus.completed), (503, .waiting)])
    func onlyTooManyRequestsProvesThatNothingHappened(first: Int, status: RunStatus) async throws {
        let requests = Log<Int>()
        try await LocalHTTPServer.run { _, responder in
            requests.add(first)
            try await responder.answer(requests.all.count == 1 ? first : 404, [("Retry-After", "1")])
        } _: { server in
            try await AgentFileWorld.run(variables: ["SHOP": server.url]) { world in
                let file = try world.agent(
                    #"  - {name: pay, description: Pays., http: "POST ${SHOP}/pay", effect: idempotent, attempts: 3}"#,
                    call: "pay",
                    [:])
                let info = try await world.journal(file).0
                #expect(info.status == status)
            }
        }
    }

    @Test(arguments: [
        ("echo no >&2; exit 65", "", RunStatus.completed), ("exit 65", "", .completed), ("kill -9 $$", "", .waiting),
        ("echo not JSON", "", .waiting), ("kill -9 $$", ", on_unknown: fail", .failed),
        ("kill -9 $$", ", effect: pure", .completed), ("sleep 60", ", time_limit: 1s", .waiting),
    ])
    func theEndOfAJobsProgram(script: String, fields: String, status: RunStatus) async throws {
        try await AgentFileWorld.run { world in
            let file = try world.agent(
                "  - {name: pay, description: Pays., job: pay, queue: jobs\(fields)}", call: "pay", [:])
            var handlers = HandlerRegistry()
            let program = try ProgramHandler(try world.write("pay.sh", "#!/bin/sh\n\(script)\n"))
            ProgramHandlers().register(program, for: "pay", in: &handlers)
            let worker = try Worker(queues: [try QueueName("jobs")], client: world.store, handlers: handlers)
            let info = try await worker.run { try await world.journal(file).0 }
            #expect(info.status == status)
        }
    }

    @Test func theRulesOfASetHoldForItsTools() async throws {
        try await AgentFileWorld.run { world in
            try world.writeServer(of: "look", "pay", answer: #""done""#)
            _ = try world.write(
                "shop.json",
                #"{"openapi": "3.1.0", "paths": {"/notes": {"post": {"operationId": "note", "summary": "Notes."}}}}"#)
            let file = try world.agent(
                """
                  - {mcp: ./server.py, effects: {look: pure}, on_unknown: fail, on_repeat: ask,
                     time_limit: 5m, lock: bank}
                  - {openapi: shop.json, server: "http://shop.example", effect: idempotent, key_lifetime: 6h}
                """, call: "pay", [:])
            let tools = try await world.workshop.agent(file.description).tools
            #expect(tools["look"]?.effect == .pure && tools["look"]?.onRepeat == .allow)
            #expect(tools["pay"]?.effect == .unprotected(onUnknown: .fail) && tools["pay"]?.onRepeat == .askHuman)
            #expect(tools["pay"]?.timeLimit == .seconds(300))
            #expect(tools["note"]?.effect == .idempotent && tools["note"]?.keyLifetime == .seconds(6 * 3600))
            #expect(try await world.outcome(file) == .succeeded("done"))
        }
    }
}
