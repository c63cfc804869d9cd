import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import Synchronization
import Testing

@Suite(.serialized, .timeLimit(.minutes(2))) struct GatewayRunsTests {
    private static let order: JSONValue = ["agent": "clerk", "input": "Pay 5 cents."]

    @Test func aRunIsStartedOnceApprovedOnceAndReadToItsEnd() async throws {
        try await GatewayFixture.with { fixture in
            try await fixture.working(try .clerk()) { () async throws in
                try await fixture.serving { (client) async throws in
                    let ordering = client.with("Idempotency-Key", "\"order 7\"")
                    let first = try await ordering.post("/v1/runs", Self.order)
                    let second = try await ordering.post("/v1/runs", Self.order)
                    #expect(first.status == 201 && second.status == 200 && first.json == second.json)
                    let other = try await ordering.post("/v1/runs", ["agent": "clerk", "input": "Pay more."])
                    #expect(other.status == 422)
                    let path = try #require(first.headers["Location"])

                    // The stream tells when a person is needed, and the person's answer lets it go on.
                    let numbers = Mutex<[Int]>([])
                    let status = try await client.events("\(path)/events") { event in
                        let entry = try JSONValue(text: event.data)
                        #expect(entry["number"]?.integer.map(String.init) == event.id)
                        numbers.withLock { $0.append(Int(entry["number"]?.integer ?? 0)) }
                        guard entry["event"] == "asked" else { return true }
                        let open = try await client.get("/v1/approvals").json["approvals"]?[0]
                        #expect(open?["tool"] == "pay" && open?["arguments"] == ["cents": 5])
                        let approval = "/v1/approvals/\(open?["id"]?.string ?? "")"
                        let other: JSONValue = ["decision": "approve", "asked": "2026-01-01T00:00:00.000000Z"]
                        #expect(try await client.post(approval, other).status == 409, "it is not this question")
                        let asked = try #require(open?["asked"])
                        let edited: JSONValue = ["decision": "approve", "arguments": ["cents": 4], "asked": asked]
                        #expect(try await client.post(approval, edited).status == 204)
                        #expect(try await client.post(approval, edited).status == 204)
                        #expect(try await client.post(approval, ["decision": "deny"]).status == 409)
                        return true
                    }
                    #expect(status == 200)
                    let seen = numbers.withLock { $0 }
                    #expect(seen == Array(1...seen.count), "each entry once, in order")

                    let run = try await client.get("\(path)?wait=30")
                    #expect(run.json["status"] == "completed")
                    #expect(run.json["text"] == "<b>Paid</b>\n\nid: 99\ndata: x")
                    let tag = try #require(run.headers["ETag"])
                    #expect(try await client.with("If-None-Match", tag).get(path).status == 304)
                    #expect(try await client.get("\(path)/events?after=\(seen.count)").status == 204)
                    #expect(try await client.post("\(path)/messages", ["text": "late"]).status == 409)
                    #expect(try await client.post("\(path)/cancel").json == ["active": false])
                    let fork = try await client.post("\(path)/fork", ["turns": 0, "id": "second"])
                    #expect(fork.status == 201)
                    #expect(try await client.post("/v1/runs/second/cancel").json == ["active": true])
                }
            }
        }
    }

    @Test func aClientContinuesAtAnotherGateway() async throws {
        try await GatewayFixture.with { fixture in
            let last = Mutex("")
            try await fixture.serving { (client) async throws in
                var run = Self.order
                if case .object(var members) = run {
                    members["id"] = "a/b c"
                    run = .object(members)
                }
                let started = try await client.post("/v1/runs", run)
                #expect(started.headers["Location"] == "/v1/runs/a%2Fb%20c")
                _ = try await client.events("/v1/runs/a%2Fb%20c/events") { event in
                    last.withLock { $0 = event.id ?? "" }
                    return false
                }
            }
            // What happens while no gateway runs is not lost.
            try await AgentRuns(fixture.store).say("Hurry.", to: "a/b c")
            try await fixture.serving { (client) async throws in
                let seen = last.withLock { $0 }
                #expect(seen == "1")
                _ = try await client.with("Last-Event-ID", seen).events("/v1/runs/a%2Fb%20c/events") { event in
                    #expect(event.id == "2" && event.data.contains("Hurry."))
                    return false
                }
                let page = try await client.get("/v1/runs/a%2Fb%20c/journal?after=\(seen)").json
                #expect(page["next"] == 2 && page["over"] == false)
                #expect(page["entries"]?[0]?["text"] == "Hurry.")
                // A request that waits gets an entry that comes later.
                async let later = client.get("/v1/runs/a%2Fb%20c/journal?after=2&wait=30")
                #expect(try await client.post("/v1/runs/a%2Fb%20c/messages", ["text": "Now."]).status == 204)
                #expect(try await later.json["entries"]?[0]?["by"] == "local")
            }
        }
    }

    @Test func aPageOfTheJournalIsBoundedInBytes() async throws {
        var configuration = GatewayConfiguration()
        configuration.limits.journalBytes = 1500
        try await GatewayFixture.with { [configuration] fixture in
            let runs = AgentRuns(fixture.store)
            try await runs.start("clerk", "go", id: "r")
            for _ in 0..<20 { try await runs.say(String(repeating: "a", count: 1000), to: "r") }
            try await fixture.serving(configuration) { (client) async throws in
                var (numbers, next): ([JSONValue], JSONValue) = ([], 0)
                while numbers.count < 21 {
                    let page = try await client.get("/v1/runs/r/journal?after=\(next)")
                    #expect(page.body.count < 3000)
                    numbers += (page.json["entries"]?.array ?? []).compactMap { $0["number"] }
                    next = page.json["next"] ?? 0
                }
                #expect(numbers == (1...21).map { JSONValue.integer($0) })
                // A stream gets the rest of a journal that has more than one page.
                let seen = Mutex<[String]>([])
                _ = try await client.events("/v1/runs/r/events") { event in
                    seen.withLock { $0.append(event.id ?? "") }
                    return event.id != "21"
                }
                #expect(seen.withLock { $0 } == (1...21).map(String.init))
            }
        }
    }

    @Test func runsAreListedPageByPage() async throws {
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            for number in 0..<7 { try await runs.start(number == 3 ? "other" : "clerk", "go", id: "r\(number)") }
            try await runs.cancel("r5")
            try await fixture.serving { (client) async throws in
                var ids: [String] = []
                var query = "agent=clerk&limit=2"
                while true {
                    let page = try await client.get("/v1/runs?\(query)").json
                    ids += (page["runs"]?.array ?? []).compactMap { $0["id"]?.string }
                    guard let next = page["next"]?.string else { break }
                    query = "agent=clerk&limit=2&before=\(next)"
                }
                #expect(ids.sorted() == ["r0", "r1", "r2", "r4", "r5", "r6"] && Set(ids).count == ids.count)
                #expect(try await client.get("/v1/runs?before=x").status == 400)
            }
        }
    }
}
