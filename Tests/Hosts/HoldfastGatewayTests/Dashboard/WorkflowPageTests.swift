import HoldfastAgents
import HoldfastHTTP
import HoldfastJobs
import HoldfastWorkflows
import TestTags
import Testing

@Suite("Pages and programs talk to workflows", .timeLimit(.minutes(3))) struct WorkflowPageTests {
    private static func order(step: String = "status") -> Workflow<String, JSONValue> {
        Workflow("order") { (run, _: String) in
            try await run.publish(step, "<b>open</b>")
            while let event = try await run.nextEvent(["paid", "price"], timeout: .seconds(3600)) {
                if event.name == "paid" { return event.data }
                if event.data == .null { try await run.refuse(event, because: "of what?") }
                if event.data != .null { try await run.reply(to: event, with: 900) }
            }
            return .null
        }
    }

    private static func working(
        _ fixture: GatewayFixture, _ workflow: Workflow<String, JSONValue> = order(),
        _ body: @escaping @Sendable () async throws -> Void
    ) async throws {
        var (handlers, runs) = (HandlerRegistry(), AgentRuns(fixture.store))
        runs.locks = fixture.locks
        runs.serve(in: &handlers, workflows: workflow)
        try await Worker(queues: [runs.queue], client: fixture.store, handlers: handlers).run(while: body)
    }

    @Test func aProgramReadsValuesAndSendsRequests() async throws {
        try await GatewayFixture.with { fixture in
            try await AgentRuns(fixture.store).start(Self.order(), "7", id: "r")
            try await fixture.serving { client in
                #expect(try await client.get("/v1/runs/r/published/status").status == 204)
                let early = try await client.post("/v1/runs/r/requests/price?wait=0", "lamp")
                let key = try #require(early.json["key"]?.string)
                #expect(early.status == 202)
                try await Self.working(fixture) {
                    let value = try await client.get("/v1/runs/r/published/status?wait=60")
                    #expect(value.json["value"] == "<b>open</b>")
                    let again = try await client.with("Idempotency-Key", key).post("/v1/runs/r/requests/price", "lamp")
                    #expect(again.json == ["key": .string(key), "answer": 900])
                    let refused = try await client.post("/v1/runs/r/requests/price", JSONValue.null)
                    #expect(refused.json["refusal"] == "of what?")
                }
                #expect(try await client.get("/v1/runs/r/published").json["values"] == ["status": "<b>open</b>"])
                #expect(try await client.get("/v1/runs/other/published").status == 404)
                #expect(try await client.get("/v1/run-count?agent=order").json["count"] == 1)
            }
        }
    }

    @Test func pagesAndMetricsNameTheRunsThatWaitForCode() async throws {
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            try await runs.start(Self.order(), "7", id: "r")
            try await Self.working(fixture) { _ = try await runs.value("status", of: "r", patience: .seconds(60)) }
            try await runs.send("paid", to: "r")
            try await Self.working(fixture, Self.order(step: "state")) {
                while try await runs.misfit(of: "r") == nil { try await Task.sleep(for: .milliseconds(10)) }
            }
            try await fixture.serving { client in
                for page in ["/runs", "/runs/r"] {
                    let answer = try await client.get(page)
                    #expect(answer.text.contains("was publish status, and is publish state now"))
                }
                let metrics = try await client.get("/metrics")
                #expect(metrics.text.contains("holdfast_runs_unfit{agent=\"order\"} 1"))
            }
        }
    }

    @Test(.lane(.slow), .enabled(if: Browser.isInstalled, "install chromium and chromium-driver"))
    func aPersonSendsTheEventAndControlsTheSchedule() async throws {
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            try await runs.schedule("nightly", CronSchedule("0 3 1 1 *"), RunRequest(agent: "order", input: "7"))
            try await Self.working(fixture) {
                try await fixture.serving { client in
                    try await Browser.with(fixture.http) { browser in
                        try await browser.signIn(at: client)
                        func click(_ selector: String) async throws {
                            try await browser.mouse(at: try await browser.point(selector), clicks: 1...1)
                            try await browser.mouse(at: (0, 0))
                        }
                        try await browser.open(client.url + "/schedules")
                        try await click("form[action$=pause] button")
                        try await browser.wait(forText: "1 paused", in: "h1")
                        try await click("form.inline[action$=runs] button")
                        while try await runs.list([.waiting]).isEmpty { try await Task.sleep(for: .milliseconds(10)) }
                        let run = try await runs.list()[0].id

                        try await browser.open(client.url + "/runs/\(run)")
                        try await browser.wait(forText: "<b>open</b>", in: "#published")
                        try await browser.wait(forText: "The event paid, until", in: "#awaited")
                        #expect(try await browser.value("/token|agent|turns/i.test(document.body.innerText)") == false)
                        _ = try await browser.value("document.querySelector('#event-0 [name=data]').value = '[5]'")
                        try await click("#event-0 button")
                        try await browser.wait(forText: "has completed", in: "h1")
                        #expect(try await runs.end(of: run)?.text == "[5]")
                    }
                }
            }
        }
    }

    @Test func aProgramControlsASchedule() async throws {
        try await GatewayFixture.with { fixture in
            try await AgentRuns(fixture.store).schedule("d", CronSchedule("@daily"), RunRequest(agent: "a", input: ""))
            try await fixture.serving { client in
                for (verb, isPaused) in [("pause", true), ("resume", false)] {
                    #expect(try await client.post("/v1/schedules/d/\(verb)", nil).status == 204)
                    #expect(try await client.get("/v1/schedules").json["schedules"]?[0]?["paused"]?.bool == isPaused)
                    #expect(try await client.post("/v1/schedules/other/\(verb)", nil).status == 404)
                }
                let filled = try await client.post(
                    "/v1/schedules/d/runs", ["since": "2020-01-01", "until": "2020-01-03"])
                #expect(filled.json["runs"] == ["d-1577836800", "d-1577923200"])
                #expect(try await client.post("/v1/schedules/d/runs").json["runs"]?.array?.count == 1)
            }
        }
    }
}
