import Foundation
import HoldfastAgents
import HoldfastDocuments
import HoldfastJobs
import HoldfastRuntime
import LocalHTTPServer
import TestWorld
import Testing

@testable import HoldfastAgentFiles

/// Customers of one agent file stay apart.
@Suite(.timeLimit(.minutes(2))) struct CustomerFileTests {
    private static let declared = "\ncontext: [customer]\nsecrets: [token]"

    private static func context(_ customer: String) -> RunContext {
        RunContext(["customer": customer], secrets: ["token": "token-of-\(customer)"])
    }

    private static func results(_ events: [RunEvent]) -> [JSONValue] {
        events.compactMap { if case .ended(_, .succeeded(let value), _) = $0 { value } else { nil } }
    }

    @Test(arguments: [
        ("{memory: 'customers/{thread}'}", "{thread} is not filled in"),
        ("{memory: 'customers/{context.custmer}'}", "did you mean"),
        ("{memory: 'customers/{context.token}'}", "would be recorded"),
        ("{values: 'shop/{context.customer}'}", "end the prefix with /"),
        ("{name: a, description: a, command: 'echo {context.customer}'}", "HOLDFAST_CONTEXT"),
        ("{name: a, description: a, http: 'GET https://{context.customer}.example/'}", "not in the host"),
        ("{name: a, description: a, job: f, queue: q, fixed: {key: '{context.token}'}}", "would be recorded"),
        ("{name: a, description: a, job: f, queue: q, fixed: {b: x}, arguments: {b: string}}", "list it once"),
    ])
    func aPlaceholderIsFilledInOrRefused(tool: String, words: String) throws {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        let path = folder.path + "/a.yml"
        try "name: a\nmodel: openai:m\ntools: [\(tool)]\(Self.declared)".write(
            toFile: path, atomically: false, encoding: .utf8)
        let error = #expect(throws: AgentFileError.self) { try AgentFile(path: path) }
        #expect(error?.description.contains(words) == true, "\(String(describing: error))")
    }

    @Test func requestsAndProgramsGetTheContextAndTheModelCannotSetIt() async throws {
        let requests = Log<String>()
        try await LocalHTTPServer.run { request, responder in
            requests.add("\(request.path) \(request["authorization"] ?? "") \(request.text)")
            try await responder.answer(200, [], request["authorization"] ?? "")
        } _: { server in
            try await AgentFileWorld.run { world in
                let tools = """
                      - name: pay
                        description: Pays.
                        http: POST \(server.url)/customers/{context.customer}/payments
                        headers: {Authorization: "Bearer {context.token}"}
                        fixed: {payer: "{context.customer}"}
                        lock: "customer/{context.customer}"
                      - name: who
                        description: Says who.
                        command: printenv HOLDFAST_CONTEXT_CUSTOMER
                    """
                let turns: [[JSONValue]] = [
                    [["tool": "pay", "arguments": ["payer": "bob"]]], [["tool": "pay"]], [["tool": "who"]],
                ]
                let file = try world.agent(tools + Self.declared, turns: turns)
                let (_, events) = try await world.journal(file, context: Self.context("a/n"))
                #expect(requests.all == [#"/customers/a%2Fn/payments Bearer token-of-a/n {"payer":"a/n"}"#])
                #expect(Self.results(events) == ["Bearer {context.token}", "a/n\n"])
                #expect(try await world.journal(file, id: "without").0.status == .failed)
            }
        }
    }

    @Test func factsBelongToACustomerAndAreErasedWithThem() async throws {
        try await AgentFileWorld.run { world in
            let tools = "  - {memory: 'customers/{context.customer}', library: library}" + Self.declared
            for name in ["ann", "bob"] {
                let fact: JSONValue = ["name": "iban", "text": .string("The IBAN is zq\(name)zq")]
                let turns: [[JSONValue]] = [
                    [["tool": "recall", "arguments": ["about": "IBAN"]]], [["tool": "remember", "arguments": fact]],
                ]
                let (_, events) = try await world.journal(
                    try world.agent(tools, turns: turns), id: name, context: Self.context(name))
                #expect(Self.results(events).first == [] && Self.results(events).count == 2)
            }
            let erasure = try await world.runs.erase(.context(name: "customer", value: "ann"), libraries: [])
            #expect((erasure.runs, erasure.facts) == (1, 1))
            let facts = MemoryStore(world.store)
            #expect(try await facts.namespaces() == ["customers/bob"])
            #expect(try await facts.namespace("customers/bob").get("iban")?.text == "The IBAN is zqbobzq")
        }
    }

    @Test(arguments: [false, true]) func anMCPSessionBelongsToAThreadOrARun(isShared: Bool) async throws {
        try await AgentFileWorld.run { world in
            try world.writeServer(of: "pid", answer: "str(os.getpid())")
            let file = try world.agent("  - {mcp: ./server.py, shared: \(isShared)}", call: "pid", [:])
            var servers: [JSONValue] = []
            for (id, thread) in [("a", nil), ("b", nil), ("c", "t"), ("d", "u"), ("e", "t")] {
                var turns: [[JSONValue]] = [[["tool": "pid"]]]
                // The script counts the answers that the thread remembers.
                if id == "e" { turns += turns + turns }
                let own =
                    id == "e" ? try world.agent("  - {mcp: ./server.py, shared: \(isShared)}", turns: turns) : file
                servers += Self.results(try await world.journal(own, id: id, thread: thread).1)
            }
            #expect(servers.count == 5 && servers[2] == servers[4] && Set(servers).count == (isShared ? 1 : 4))
        }
    }

    /// Each customer's headers need a session of their own.
    @Test func sharedSessionsOfCustomersAreClosed() async throws {
        let (opened, closed) = (Log<String>(), Log<String>())
        try await LocalHTTPServer.run { request, responder in
            let customer = request["x-customer"] ?? ""
            if request.method == "DELETE" { closed.add(customer) }
            guard let call = try? JSONValue(text: request.text), let id = call["id"] else {
                return try await responder.answer(202)
            }
            var answer: [String: JSONValue] = ["jsonrpc": "2.0", "id": id]
            switch call["method"]?.string {
            case "initialize":
                opened.add(customer)
                answer["result"] = ["protocolVersion": "2025-06-18", "capabilities": ["tools": [:]]]
            case "tools/list": answer["result"] = ["tools": [["name": "who", "inputSchema": ["type": "object"]]]]
            case "tools/call": answer["result"] = ["content": [["type": "text", "text": .string(customer)]]]
            default: answer["error"] = ["code": -32601, "message": "no such method"]
            }
            let headers = [("Content-Type", "application/json"), ("Mcp-Session-Id", customer)]
            try await responder.answer(200, headers, JSONValue.object(answer).text)
        } _: { server in
            let tool = ToolDescription(headers: ["X-Customer": "{context.customer}"], shared: true, mcp: [server.url])
            let servers = ToolServers(sessions: ToolSessions(limit: 2))
            for (index, customer) in ["ann", "ann", "bob", "ann", "cid", "dan"].enumerated() {
                let tools = try await servers.tools(tool, in: "/", Self.context(customer), LiveRuntime()) { _ in nil }
                let call = ToolContext(runID: "r\(index)", step: 1, index: 0)
                #expect(try await tools[0].call([:], context: call) == .string(customer))
            }
            #expect(opened.all == ["ann", "bob", "cid", "dan"])
            #expect(closed.all == ["bob", "ann"])
        }
    }

    @Test func sessionsAreBounded() async throws {
        let sessions = ToolSessions(limit: 1)
        let address = ToolSessions.Address(words: ["true"], variables: [:], headers: [:], directory: "/")
        let first = try await sessions.withClient(address, of: .run("a"), LiveRuntime()) { client in
            await #expect(throws: ToolSessions.Full.self) {
                try await sessions.withClient(address, of: .run("b"), LiveRuntime()) { _ in }
            }
            return client
        }
        #expect(try await sessions.withClient(address, of: .run("b"), LiveRuntime()) { $0 !== first })
        #expect(try await sessions.withClient(address, of: .run("a"), LiveRuntime()) { $0 !== first })
    }
}
