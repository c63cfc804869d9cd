import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import HoldfastJobs
import HoldfastLocks
import TestWorld
import Testing

/// Text that would be markup, script or another address, at every place where people, models and jobs can write.
@Suite(.serialized, .timeLimit(.minutes(2))) struct DashboardEscapingTests {
    /// Would end a text, an attribute, an address and a path.
    private static let text = "../a?b#c%2F\"'><script>evil()</script>"

    /// Asks a person, is called, and fails. Then the model answers.
    private static func agent() throws -> Agent {
        var pay = AnyTool(
            name: "pay", description: "Pays.", parameters: .object([.required("to", .string())]), effect: .pure
        ) { _, _ in throw ToolError.refused(text) }
        pay.approval = .always
        let call = ScriptedModel.Turn(say: text, calls: [.init("pay", ["to": .string(text)])])
        return Agent(model: ScriptedModel(turns: [call, call, .init(say: text)]), tools: try ToolSet([pay]))
    }

    /// Opens every page that a link leads to, beginning with the first.
    /// - Returns: the pages by their addresses.
    private static func crawl(_ client: GatewayClient) async throws -> [String: String] {
        var pages: [String: String] = [:]
        var next = ["/"]
        while let path = next.popLast() {
            guard pages[path] == nil else { continue }
            let answer = try await client.get(path)
            let page = String(decoding: answer.body, as: UTF8.self)
            pages[path] = page
            #expect(answer.status == 200, "\(path)")
            expectNoMarkup(page, path)
            for link in page.matches(of: /<a [^>]*href="([^"]+)"/) where link.output.1 != "#main" {
                next.append(String(link.output.1).replacing("&amp;", with: "&"))
            }
            // Each form leads to a route that takes it.
            for form in page.matches(of: /method="post" action="([^"]+)"/) {
                let refusal = try await client.send(.patch, String(form.output.1))
                #expect(refusal.headers["Allow"]?.contains("POST") == true, "\(form.output.1) on \(path)")
            }
        }
        return pages
    }

    private static func expectNoMarkup(_ page: String, _ path: String) {
        #expect(!page.contains("<script>") && !page.contains("\"'"), "\(path)")
    }

    @Test func foreignTextIsTextOnEveryPage() async throws {
        try await GatewayFixture.with { fixture in
            let text = Self.text
            let offer = AgentOffer(
                agents: [OfferedAgent(name: text, summary: text, obstacle: text)], problem: text)
            let runs = AgentRuns(fixture.store)
            let lease = try await fixture.locks.acquire(try LockName(text), ttl: .seconds(50))
            let waiter = Task { try await Election(text, on: fixture.locks).lead(as: "waits " + text) { _ in } }
            try await eventually { await !fixture.locks.holders(of: lease.name).waiters.isEmpty }
            try await fixture.working(try Self.agent()) {
                try await fixture.serving(agents: { offer }) { (client) async throws in
                    // So long that a link leads to the whole of it.
                    let task = text + String(repeating: "a", count: 1000)
                    try await runs.start("clerk", task, id: text, thread: text, by: text)
                    try await runs.start(text, text, id: "other")
                    try await runs.follow(text) { if case .asked = $0.event { false } else { true } }
                    try await runs.say(text, to: text, by: text)
                    try await runs.decide(
                        "\(text):1:0", RunDecision(.approve(arguments: ["to": .string(text)]), by: text + "2"))
                    var questions = 0
                    try await runs.follow(text) { entry in
                        if case .asked = entry.event { questions += 1 }
                        return questions < 2
                    }
                    let job: JSONValue = ["function": .string(text), "arguments": [.string(text)], "id": "failed"]
                    #expect(try await client.post("/v1/jobs", job).status == 201)
                    #expect(try await client.get("/v1/jobs/failed?wait=60").json["status"] == "failed")
                    let waiting: JSONValue = ["function": .string(text), "queue": .string(text)]
                    #expect(try await client.post("/v1/jobs", waiting).status == 201)

                    let pages = try await Self.crawl(client)
                    let run = "/runs/..%2Fa%3Fb%23c%252F%22%27%3E%3Cscript%3Eevil%28%29%3C%2Fscript%3E"
                    let queue = run.replacing("/runs/", with: "/queues/")
                    for path in ["/", "/runs", run, "\(run)/entries/1", "/jobs", "/jobs/failed", queue, "/locks"] {
                        #expect(pages[path]?.contains("evil()") == true, "\(path)")
                    }
                    #expect(pages["/locks"]?.contains("waits ../a?b") == true)

                    // Pages that say why something is not done, and the one that asks for a token.
                    let browser = client.with("Accept", "text/html")
                    for path in [run + "x", queue + "/x", "/runs?show=%22%27%3E%3Cscript%3E"] {
                        let page = try await browser.get(path)
                        #expect((400...404).contains(page.status))
                        Self.expectNoMarkup(String(decoding: page.body, as: UTF8.self), path)
                    }
                    #expect(try await runs.cancel(text, reason: text, by: text))
                    #expect(try await runs.wait(for: text, patience: .seconds(60)).status == .cancelled)
                    let end = String(decoding: try await client.get(run).body, as: UTF8.self)
                    #expect(end.contains("did not complete its task: cancelled: ../a?b"))
                    Self.expectNoMarkup(end, "the end of the run")
                }
            }
            await fixture.locks.release(lease)
            try await waiter.value
        }
    }
}
