import HoldfastAgents
import HoldfastHTTP
import Testing

@testable import HoldfastGateway

@Suite(.serialized, .timeLimit(.minutes(2))) struct GatewayStreamTests {
    @Test func aClientRejoinsOverEventsAndOverASocket() async throws {
        var pay = AnyTool(name: "pay", description: "Pays.", effect: .idempotent) { _, call in
            call.emit(text: "Paid\n\nid: 99")
            return .null
        }
        pay.approval = .always
        let model = ScriptedModel(turns: [.init(calls: [.init("pay")]), .init(say: "Done.")])
        let agent = Agent(model: model, tools: try ToolSet([pay]))
        try await GatewayFixture.with { fixture in
            try await AgentRuns(fixture.store).start("clerk", "Pay.", id: "r")
            try await fixture.working(agent) {
                try await fixture.serving { (client) async throws in
                    var seen: [JSONValue] = []
                    // Each connection takes one event, as if the page were reloaded after it.
                    func next() async throws -> Int {
                        let cursor = seen.last?["cursor"]?.string ?? ""
                        return try await client.with("Last-Event-ID", cursor).events("/v1/runs/r/stream") { event in
                            seen.append(try JSONValue(text: event.data))
                            #expect(event.id == seen.last?["cursor"]?.string)
                            return false
                        }
                    }
                    _ = try await next()
                    let path = "/v1/runs/r/stream?view=brief&after=\(seen[0]["cursor"]?.string ?? "")"
                    try await SocketClient.with(client, path) { (socket) async throws in
                        try await socket.send(["command": "approve", "approval": "r:1:0"])
                        var events: [JSONValue] = []
                        while let event = try await socket.next({ $0["kind"]?.string != nil }) { events.append(event) }
                        #expect(events.map { $0["kind"]?.string } == ["decision", "text", "end"])
                        #expect(events.allSatisfy { $0["by"]?.string == nil && $0["reason"]?.string == nil })
                    }
                    for status in [200, 200, 200, 204] { #expect(try await next() == status) }
                    #expect(seen.map { $0["kind"]?.string } == ["question", "decision", "text", "end"])
                    #expect(seen.compactMap { $0["text"]?.string } == ["Paid\n\nid: 99", "Done."])
                    #expect(try await client.get("/v1/runs/r/stream?after=7").text.contains("not a cursor"))
                    #expect(try await client.get("/v1/runs/none/stream").status == 404)
                }
            }
        }
    }

    @Test func aWebhookThatIsDeliveredAgainCountsOnce() async throws {
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            try await runs.start("clerk", "Pay.", id: "r")
            try await fixture.serving { (client) async throws in
                let path = "/v1/runs/r/events/paid"
                #expect(try await client.with("Idempotency-Key", "a").post(path, [5]).json == ["new": true])
                #expect(try await client.with("webhook-id", "a").post(path, [5]).json == ["new": false])
                #expect(try await client.post(path + "?key=a", [5]).json == ["new": false])
                #expect(try await client.with("Content-Type", "text/plain").post(path, [6]).status == 415)
                #expect(try await client.post("/v1/runs/none/events/paid").status == 404)
                try await SocketClient.with(client, "/v1/runs/r/stream") { (socket) async throws in
                    try await socket.send(["command": "send", "name": "paid", "data": 7, "key": "b"])
                    #expect(try await socket.next()?["done"] == true)
                }
            }
            #expect(try await runs.entries(of: "r", after: 1).map { $0.data["data"]?.text } == ["[5]", "7"])
        }
    }
}
