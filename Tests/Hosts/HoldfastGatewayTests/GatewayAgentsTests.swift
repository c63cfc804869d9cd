import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import Synchronization
import Testing

/// Runs of agents that the gateway knows by name.
@Suite(.serialized, .timeLimit(.minutes(2))) struct GatewayAgentsTests {
    private static func clerk(_ version: JSONValue) -> OfferedAgent {
        OfferedAgent(name: "clerk", summary: "Pays.", settings: ["version": version], threadPolicy: .queue)
    }

    /// The agent's settings in the first entry of a run's journal.
    private static func settings(_ client: GatewayClient, _ run: Answer) async throws -> JSONValue? {
        let path = try #require(run.headers["Location"])
        return try await client.get("\(path)/journal").json["entries"]?[0]?["settings"]
    }

    @Test func aRunCarriesWhatTheGatewayKnowsAboutItsAgent() async throws {
        try await GatewayFixture.with { fixture in
            let offer = Mutex(
                AgentOffer(agents: [
                    Self.clerk(1), OfferedAgent(name: "poor", obstacle: "the agent needs the variable KEY"),
                ]))
            try await fixture.serving(agents: { offer.withLock { $0 } }) { (client) async throws in
                let agents = try await client.get("/v1/agents").json["agents"]
                #expect(agents?[0] == ["name": "clerk", "summary": "Pays."])
                #expect(agents?[1]?["obstacle"] == "the agent needs the variable KEY")

                let order: JSONValue = ["agent": "clerk", "input": "Pay.", "thread": "t"]
                let keyed = client.with("Idempotency-Key", "k")
                let first = try await keyed.post("/v1/runs", order)
                #expect(first.status == 201)
                #expect(try await Self.settings(client, first) == ["version": 1])
                // The same request finds its run, although the agent has changed since. A new run gets the new one, and
                // waits for its thread as the agent says.
                offer.withLock { $0 = AgentOffer(agents: [Self.clerk(2)]) }
                #expect(try await keyed.post("/v1/runs", order).json == first.json)
                let second = try await client.post("/v1/runs", order)
                #expect(second.status == 201)
                #expect(try await Self.settings(client, second) == ["version": 2])
                let conflict = try await client.post(
                    "/v1/runs", ["agent": "clerk", "input": "", "thread": "t", "policy": "reject"])
                #expect(conflict.status == 409)

                // A client cannot choose the settings, nor another agent.
                let forged: JSONValue = ["agent": "clerk", "input": "", "settings": ["version": 3]]
                #expect(try await client.post("/v1/runs", forged).status == 422)
                let unknown = try await client.post("/v1/runs", ["agent": "clrk", "input": ""])
                #expect(unknown.status == 422 && unknown.json["detail"]?.string?.contains("there are clerk") == true)
            }
        }
    }

    @Test func anAgentThatLacksSomethingIsNotStarted() async throws {
        try await GatewayFixture.with { fixture in
            let poor = OfferedAgent(name: "poor", obstacle: "the agent needs the variable KEY")
            try await fixture.serving(agents: { AgentOffer(agents: [poor], problem: "poor.yml:1: <b>") }) { client in
                let refused = try await client.post("/v1/runs", ["agent": "poor", "input": ""])
                #expect(refused.status == 503 && refused.json["detail"]?.string?.contains("variable KEY") == true)
                #expect(try await AgentRuns(fixture.store).list().isEmpty)
                let page = String(decoding: try await client.get("/runs").body, as: UTF8.self)
                #expect(page.contains("needs the variable KEY") && page.contains("poor.yml:1: &lt;b&gt;"))
            }
        }
    }

    @Test func aFormThatIsSentTwiceStartsOneRun() async throws {
        try await GatewayFixture.with { fixture in
            try await fixture.serving(agents: { AgentOffer(agents: [Self.clerk(1)]) }) { (client) async throws in
                let page = String(decoding: try await client.get("/runs").body, as: UTF8.self)
                let id = try #require(page.firstMatch(of: /name="id" value="([0-9a-f]+)"/)?.output.1)
                for _ in 0..<2 {
                    let form = "id=\(id)&agent=clerk&input=Pay+%3Cb%3E5%3C%2Fb%3E"
                    let answer = try await client.http.send(
                        HTTPRequest(.post, client.url + "/runs", headers: client.headers, body: Array(form.utf8)))
                    #expect(answer.status == 303 && answer.headers["Location"] == "/runs/\(id)")
                }
                #expect(try await AgentRuns(fixture.store).list().map(\.id) == [String(id)])
            }
        }
    }
}
