import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import TestWorld
import Testing

/// The context of runs, and the erasure of its owners.
@Suite(.timeLimit(.minutes(2))) struct CustomerTests {
    private static let token = "sk-live-0123456789"

    @Test func childrenInheritTheContextAndNoJournalHasItsSecrets() async throws {
        try await RunFixture.with { fixture in
            let (calls, seen) = (CallLog(), CallLog())
            let echo = tool("echo", calls) { _, call in
                seen.add("\(call.values["customer"] ?? "") \(call.values["token"] ?? "")")
                return .string("Bearer \(call.values["token"] ?? "")")
            }
            let ask = AnyTool.agent(name: "ask", description: "Asks.", agent: "child", runs: fixture.runs)
            let parent = try Agent.scripted([ask], .init(calls: [.init("ask", ["input": "x"])]), .init(say: "end"))
            let child = try Agent.scripted(
                [echo], .init(calls: [.init("echo")]), .init(say: "end", expect: "Bearer {context.token}"))
            var request = RunRequest(of: "ann")
            request.context.secrets = ["token": Self.token]
            #expect(!"\(request)".contains(Self.token))
            try await fixture.runs.start(request, id: "r")
            #expect(try await fixture.keys(containing: Self.token) == [])
            try await fixture.serving({ $0.agent == "child" ? child : parent }) { try await fixture.until(.completed) }
            #expect(seen.all == ["ann \(Self.token)"])
            #expect(try await fixture.runs.info("r:1:0")?.status == .completed)
            for id in ["r", "r:1:0"] { #expect(try await fixture.runs.secrets(of: id).isEmpty) }
        }
    }

    @Test func aRenewedSecretReachesTheChildren() async throws {
        try await RunFixture.with { fixture in
            let mail = AnyTool.job(
                name: "mail", description: "Mails.", parameters: .object([]), function: "mail",
                queue: try Queue("mail", client: fixture.client))
            let ask = AnyTool.agent(name: "ask", description: "Asks.", agent: "child", runs: fixture.runs)
            let parent = try Agent.scripted([ask], .init(calls: [.init("ask", ["input": "x"])]))
            let child = try Agent.scripted([mail], .init(calls: [.init("mail")]))
            var request = RunRequest(of: "ann")
            request.context.secrets = ["token": "sk-expired-123"]
            try await fixture.runs.start(request, id: "r")
            try await fixture.serving({ $0.agent == "child" ? child : parent }) {
                try await fixture.until(.waiting, id: "r:1:0")
            }
            request.context.secrets = ["token": Self.token]
            try await fixture.runs.start(request, id: "r")
            for id in ["r", "r:1:0"] { #expect(try await fixture.runs.secrets(of: id) == ["token": Self.token]) }
        }
    }

    @Test func anIDDoesNotLeadToAnotherCustomersRun() async throws {
        try await RunFixture.with { fixture in
            try await fixture.runs.start(RunRequest(of: "ann"), id: "r")
            await #expect(throws: RunError.otherRequest(run: "r")) {
                try await fixture.runs.start(RunRequest(of: "bob"), id: "r")
            }
        }
    }

    @Test(arguments: [RunOwner.thread("talk-ann"), .context(name: "customer", value: "ann")])
    func erasureLeavesNoTextOfItsOwnerAndAllOfOthers(_ owner: RunOwner) async throws {
        try await RunFixture.with { fixture in
            let queue = try Queue("mail", client: fixture.client)
            let directory: AgentRuns.Directory = { request in
                let name = request.context["customer"] ?? ""
                let mail = AnyTool.job(
                    name: "mail", description: "Mails.", parameters: .object([.required("text", .string())]),
                    function: "mail", queue: queue)
                let ask = AnyTool.agent(name: "ask", description: "Asks.", agent: "child", runs: fixture.runs)
                if request.input.hasPrefix("hello") { return try .scripted([], .init(say: "iban-\(name)")) }
                guard request.agent == "child" else {
                    let call = ScriptedModel.Turn(calls: [.init("ask", ["input": .string("iban-\(name)")])])
                    return try .scripted([ask], call, call)
                }
                return try .scripted([mail], .init(calls: [.init("mail", ["text": .string("iban-\(name)")])]))
            }
            try await fixture.serving(directory) {
                for name in ["ann", "bob"] {
                    var first = RunRequest("test", "hello iban-\(name)", of: name, thread: "talk-\(name)")
                    first.attachments = [try ModelAttachment(Array("%PDF-iban-\(name)".utf8))]
                    try await fixture.runs.start(first, id: "\(name)-1", webhook: "http://127.0.0.1:9/hook")
                    let second = RunRequest("test", "pay iban-\(name)", of: name, thread: "talk-\(name)")
                    try await fixture.runs.start(second, id: "\(name)-2", policy: .queue)
                    try await fixture.runs.schedule(name, try CronSchedule("@daily", zone: "UTC"), second)
                    try await fixture.until(.waiting, id: "\(name)-2:1:0")
                }
                let others = try await fixture.keys(containing: "iban-bob").filter { !$0.contains(":index") }
                let erasure = try await fixture.runs.erase(owner, patience: .seconds(100))
                #expect((erasure.runs, erasure.threads, erasure.schedules, erasure.active) == (3, 1, 1, []))
                #expect(erasure.jobs == 2, "the mail and the webhook")
                #expect(try await fixture.keys(containing: "iban-ann") == [])
                #expect(try await fixture.keys(containing: "iban-bob").filter { !$0.contains(":index") } == others)
                #expect(try await fixture.runs.erase(owner) == Erasure())
            }
        }
    }

    @Test func erasureSaysWhichRunsHaveNotEnded() async throws {
        try await RunFixture.with { fixture in
            try await fixture.runs.start(RunRequest(of: "ann"), id: "r")
            let erasure = try await fixture.runs.erase(.context(name: "customer", value: "ann"), patience: .zero)
            #expect(erasure.active == ["r"] && erasure.runs == 0)
        }
    }

    @Test func aThreadForgetsADeletedRunAndKeepsTheOthers() async throws {
        try await RunFixture.with { fixture in
            let asked = Log<[Message]>()
            let agent = Agent(
                model: ClosureModel { request in
                    asked.add(request.messages)
                    return ModelResponse(text: "answer \(asked.all.count)")
                })
            for id in ["a", "b", "c"] { try await fixture.run(agent, "same", id: id, thread: "t") }
            try await fixture.runs.delete("b")
            try await fixture.run(agent, "last", id: "d", thread: "t")
            let said: [Message] = [1, 3].flatMap { [.user("same"), .assistant(text: "answer \($0)", calls: [])] }
            #expect(asked.all.last == said + [.user("last")])
        }
    }
}
